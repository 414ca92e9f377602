// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/tls/name_constraints.h"

#include <optional>
#include <string>

#include <mbedtls/asn1.h>

#include "base/bytes.h"
#include "base/ip.h"
#include "http/tls/tls_mbed.h"

namespace coracle::http {
namespace {

constexpr std::string_view kNameConstraintsOid = "\x55\x1d\x1e";
constexpr int kSequenceTag = MBEDTLS_ASN1_CONSTRUCTED | MBEDTLS_ASN1_SEQUENCE;
constexpr int kPermittedSubtreesTag = 0xa0;
constexpr int kExcludedSubtreesTag = 0xa1;
// Forms of GeneralName.
constexpr int kEmailTag = 0x81;
constexpr int kDnsNameTag = 0x82;
constexpr int kUriTag = 0x86;
constexpr int kIpAddressTag = 0x87;

// Removes the first DER element from `input` and returns its content, if it has this tag.
std::optional<std::string_view> take_element(std::string_view& input, int tag) {
  auto* at = const_cast<unsigned char*>(raw(input));  // only the pointer is changed
  size_t length = 0;
  if (mbedtls_asn1_get_tag(&at, at + input.size(), &length, tag) != 0) return std::nullopt;
  const auto header = static_cast<size_t>(at - raw(input));
  const std::string_view content = input.substr(header, length);
  input.remove_prefix(header + length);
  return content;
}

// "example.com" covers itself and its subdomains, ".example.com" only the latter.
bool domain_covers(std::string_view constraint, std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  const std::string domain = lower_case(constraint);
  const std::string host = lower_case(name);
  if (domain.empty() || host == domain) return true;
  return host.ends_with(domain.starts_with('.') ? domain : join({".", domain}));
}

// The constraint is an address followed by its mask.
bool network_covers(std::string_view constraint, std::string_view address) {
  if (constraint.size() != 2 * address.size()) return false;
  for (size_t i = 0; i < address.size(); ++i) {
    if (((constraint[i] ^ address[i]) & constraint[address.size() + i]) != 0) return false;
  }
  return true;
}

enum class SubtreeMatch : uint8_t { kNoneOfThisForm, kOutside, kInside, kUnsupported };

SubtreeMatch match_subtrees(std::string_view subtrees, std::string_view name, bool critical) {
  const std::optional<Ip> address = parse_ip(name);
  const int own_form = address ? kIpAddressTag : kDnsNameTag;
  SubtreeMatch match = SubtreeMatch::kNoneOfThisForm;
  while (!subtrees.empty()) {
    std::optional<std::string_view> subtree = take_element(subtrees, kSequenceTag);
    if (!subtree || subtree->empty()) return SubtreeMatch::kUnsupported;
    const int form = static_cast<unsigned char>(subtree->front());
    const std::optional<std::string_view> base = take_element(*subtree, form);
    const bool known =
        form == kEmailTag || form == kDnsNameTag || form == kUriTag || form == kIpAddressTag;
    if (!base || (critical && !known)) return SubtreeMatch::kUnsupported;
    if (form != own_form || match == SubtreeMatch::kInside) continue;
    const bool inside =
        address ? network_covers(*base, address->bytes()) : domain_covers(*base, name);
    match = inside ? SubtreeMatch::kInside : SubtreeMatch::kOutside;
  }
  return match;
}

bool constraints_permit(std::string_view value, std::string_view name, bool critical) {
  std::optional<std::string_view> lists = take_element(value, kSequenceTag);
  if (!lists) return false;
  const SubtreeMatch permitted =
      match_subtrees(take_element(*lists, kPermittedSubtreesTag).value_or(""), name, critical);
  const SubtreeMatch excluded =
      match_subtrees(take_element(*lists, kExcludedSubtreesTag).value_or(""), name, critical);
  return lists->empty() &&
         (permitted == SubtreeMatch::kNoneOfThisForm || permitted == SubtreeMatch::kInside) &&
         (excluded == SubtreeMatch::kNoneOfThisForm || excluded == SubtreeMatch::kOutside);
}

}  // namespace

bool is_name_constraints(const mbedtls_x509_buf& oid) {
  return view(oid) == kNameConstraintsOid;
}

bool permits_server_name(const mbedtls_x509_crt& ca, std::string_view name) {
  if (ca.v3_ext.p == nullptr) return true;
  std::string_view field = view(ca.v3_ext);
  std::optional<std::string_view> extensions = take_element(field, kSequenceTag);
  while (extensions && !extensions->empty()) {
    std::optional<std::string_view> extension = take_element(*extensions, kSequenceTag);
    if (!extension) return false;
    if (take_element(*extension, MBEDTLS_ASN1_OID) != kNameConstraintsOid) continue;
    const std::optional<std::string_view> flag = take_element(*extension, MBEDTLS_ASN1_BOOLEAN);
    const bool critical = flag && !flag->empty() && flag->front() != 0;
    const auto value = take_element(*extension, MBEDTLS_ASN1_OCTET_STRING);
    if (!value || !constraints_permit(*value, name, critical)) return false;
  }
  return extensions.has_value();
}

}  // namespace coracle::http
