// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/signing_request.h"

#include <mbedtls/md.h>

#include "base/bytes.h"
#include "pki/der.h"
#include "pki/primitives.h"

namespace coracle::pki {
namespace {

using namespace std::string_view_literals;

constexpr auto kCommonName = "\x55\x04\x03"sv;
constexpr auto kOrganization = "\x55\x04\x0a"sv;
constexpr auto kSubjectAltName = "\x55\x1d\x11"sv;
constexpr auto kExtensionRequest = "\x2a\x86\x48\x86\xf7\x0d\x01\x09\x0e"sv;
// ...WithSHA256, 384 and 512 are neighbours.
constexpr auto kEcdsaWithSha = "\x2a\x86\x48\xce\x3d\x04\x03"sv;
constexpr auto kRsaWithSha = "\x2a\x86\x48\x86\xf7\x0d\x01\x01"sv;
constexpr auto kEd25519 = "\x2b\x65\x70"sv;
constexpr auto kEd448 = "\x2b\x65\x71"sv;
constexpr mbedtls_md_type_t kDigests[] = {MBEDTLS_MD_SHA256, MBEDTLS_MD_SHA384, MBEDTLS_MD_SHA512};
constexpr size_t kRsaBitsMin = 2048;  // TLS refuses shorter ones

Error malformed(std::string_view why) {
  return fail(Code::kBadRequest, join({"malformed certificate request: ", why}));
}

Result<std::string> der_of(std::string_view pem) {
  constexpr auto kBegin = "-----BEGIN CERTIFICATE REQUEST-----"sv;
  const size_t begin = pem.find(kBegin);
  const size_t end = pem.find("-----END CERTIFICATE REQUEST-----");
  if (begin == pem.npos || end == pem.npos || end < begin)
    return fail(Code::kBadRequest, "PEM block type must be CERTIFICATE REQUEST");
  std::string text;
  for (const char c : pem.substr(begin + kBegin.size(), end - begin - kBegin.size())) {
    if (c != '\n' && c != '\r' && c != ' ' && c != '\t') text += c;
  }
  std::optional<std::string> der = from_base64(text);
  if (!der) return malformed("not base64");
  return std::move(*der);
}

std::optional<mbedtls_md_type_t> digest_of(std::string_view algorithm) {
  const bool ecdsa = algorithm.starts_with(kEcdsaWithSha);
  const std::string_view family = ecdsa ? kEcdsaWithSha : kRsaWithSha;
  const char first = ecdsa ? 2 : 11;
  if (!algorithm.starts_with(family) || algorithm.size() != family.size() + 1) return std::nullopt;
  const int at = algorithm.back() - first;
  if (at < 0 || at >= static_cast<int>(std::size(kDigests))) return std::nullopt;
  return kDigests[at];
}

Result<> check_signature(std::string_view message,
                         std::string_view algorithm,
                         std::string_view signature,
                         std::string_view public_key) {
  const std::optional<mbedtls_md_type_t> digest = digest_of(algorithm);
  if (algorithm == kEd25519 || algorithm == kEd448)
    return fail(Code::kBadRequest,
                "Ed25519 and Ed448 keys are not supported by mbedTLS; use an ECDSA or RSA key");
  if (!digest) return malformed("unsupported signature algorithm");
  Key key;
  if (mbedtls_pk_parse_public_key(&key.pk, raw(public_key), public_key.size()) != 0)
    return malformed("unsupported public key type");
  if (is_rsa_key(key.pk) && mbedtls_pk_get_bitlen(&key.pk) < kRsaBitsMin)
    return malformed("RSA keys must have at least 2048 bits");
  unsigned char hash[MBEDTLS_MD_MAX_SIZE];
  const mbedtls_md_info_t* info = mbedtls_md_info_from_type(*digest);
  if (info == nullptr || mbedtls_md(info, raw(message), message.size(), hash) != 0)
    return malformed("unsupported signature algorithm");
  const int code = mbedtls_pk_verify(&key.pk, *digest, hash, mbedtls_md_get_size(info),
                                     raw(signature), signature.size());
  if (code != 0) return malformed("invalid signature");
  return {};
}

void read_subject(std::string_view name, SigningRequest& request) {
  for (der::Reader sets(name); !sets.at_end();) {
    for (der::Reader pairs(sets.next().content); !pairs.at_end();) {
      der::Reader pair(pairs.next().content);
      const std::string_view type = pair.next().content;
      const std::string_view value = pair.next().content;
      if (type == kCommonName) request.common_name = value;
      if (type == kOrganization) request.organizations.emplace_back(value);
    }
  }
}

// Only names of kinds that certificates of clusters have are taken over.
void read_names(std::string_view general_names, SigningRequest& request) {
  constexpr uint32_t kKnown = 1u << 1 | 1u << 2 | 1u << 6 | 1u << 7;
  std::string names;
  for (der::Reader all(der::Reader(general_names).next().content); !all.at_end();) {
    const der::Element name = all.next();
    const uint32_t kind = (name.tag & 0xe0) == 0x80 ? 1u << (name.tag & 0x1f) : 0;
    if ((kind & kKnown) == 0) continue;
    request.name_kinds |= kind;
    names += name.whole;
  }
  if (!names.empty()) request.alternative_names = der::element(der::kSequence, names);
}

// Attributes: SET OF { type, SET { Extensions } }.
void read_attributes(std::string_view attributes, SigningRequest& request) {
  for (der::Reader all(attributes); !all.at_end();) {
    der::Reader attribute(all.next().content);
    if (attribute.next().content != kExtensionRequest) continue;
    const std::string_view wanted = der::Reader(attribute.next().content).next().content;
    for (der::Reader extensions(wanted); !extensions.at_end();) {
      der::Reader extension(extensions.next().content);
      if (extension.next().content != kSubjectAltName) continue;
      der::Element value = extension.next();
      if (value.tag == der::kBoolean) value = extension.next();  // critical
      read_names(value.content, request);
    }
  }
}

}  // namespace

Result<SigningRequest> read_signing_request(std::string_view pem) {
  const std::string bytes = TRY(der_of(pem));
  der::Reader whole(der::Reader(bytes).next().content);
  const der::Element info = whole.next();
  const std::string_view algorithm = der::Reader(whole.next().content).next().content;
  const std::string_view signature = whole.next().content;
  der::Reader parts(info.content);
  parts.next();  // version
  const der::Element subject = parts.next();
  const der::Element public_key = parts.next();
  if (public_key.tag != der::kSequence || signature.size() < 2) return malformed("not PKCS #10");
  TRY(check_signature(info.whole, algorithm, signature.substr(1), public_key.whole));
  SigningRequest request;
  request.subject = subject.whole;
  request.public_key = public_key.whole;
  read_subject(subject.content, request);
  read_attributes(parts.next().content, request);
  return request;
}

}  // namespace coracle::pki
