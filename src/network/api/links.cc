// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/links.h"

#include <algorithm>

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::node {

namespace {

enum LinkForm : uint8_t { kVethForm, kConnmanForm };

// Five bits for each character, since "veth" leaves too little room for hexadecimal digits.
std::string short_digest(std::string_view text, size_t length) {
  constexpr std::string_view kAlphabet = "0123456789abcdefghijklmnopqrstuv";
  std::string digest = pki::sha256(text).substr(0, length);
  for (char& c : digest)
    c = kAlphabet[static_cast<uint8_t>(c) % kAlphabet.size()];
  return digest;
}

std::string link_suffix(std::string_view uid) {
  return short_digest(uid, 7);
}

}  // namespace

std::vector<std::string> pod_link_prefixes(std::string_view bridge) {
  const std::string digest = short_digest(bridge, 3);
  return {join({"veth", digest, "-"}), join({"vb-", digest, "-"})};
}

bool has_any_prefix(std::string_view link, const std::vector<std::string>& prefixes) {
  return std::ranges::any_of(prefixes, [link](const auto& each) { return link.starts_with(each); });
}

Result<std::vector<std::string>> list_pod_links(port::Links& links, std::string_view bridge) {
  std::vector<std::string> names = TRY(links.links_with_prefix("v"));
  const std::vector<std::string> prefixes = pod_link_prefixes(bridge);
  std::erase_if(names, [&](const std::string& name) { return !has_any_prefix(name, prefixes); });
  return names;
}

PodLinkNames::PodLinkNames(std::string_view bridge, bool is_for_connman)
    : prefixes_(pod_link_prefixes(bridge)),
      form_(is_for_connman ? kConnmanForm : kVethForm) {}

void PodLinkNames::adopt(std::vector<std::string> existing) {
  inherited_ = std::move(existing);
  std::erase_if(inherited_, [&](const auto& name) { return name.starts_with(prefixes_[form_]); });
}

std::string PodLinkNames::name_of(std::string_view uid) const {
  for (size_t form = 0; form < prefixes_.size() && !inherited_.empty(); ++form) {
    std::string name = prefixes_[form] + link_suffix(uid);
    if (std::ranges::find(inherited_, name) != inherited_.end()) return name;
  }
  return prefixes_[form_] + link_suffix(uid);
}

std::string PodLinkNames::release(std::string_view uid) {
  std::string name = name_of(uid);
  std::erase(inherited_, name);
  return name;
}

}  // namespace coracle::node
