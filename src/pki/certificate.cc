// SPDX-License-Identifier: GPL-2.0-or-later
#include "pki/certificate.h"

#include <bit>
#include <cstdio>

#include "base/bytes.h"
#include "pki/der.h"
#include "pki/digest.h"
#include "pki/passed_checks.h"
#include "pki/primitives.h"
#include "pki/signing_request.h"

namespace coracle::pki {
namespace {

using namespace std::string_view_literals;

// Object identifiers, encoded (RFC 5280, RFC 5758).
constexpr auto kEcdsaWithSha256 = "\x2a\x86\x48\xce\x3d\x04\x03\x02"sv;
constexpr auto kCommonName = "\x55\x04\x03"sv;
constexpr auto kOrganization = "\x55\x04\x0a"sv;
constexpr auto kSubjectKeyIdentifier = "\x55\x1d\x0e"sv;
constexpr auto kKeyUsage = "\x55\x1d\x0f"sv;
constexpr auto kSubjectAltName = "\x55\x1d\x11"sv;
constexpr auto kBasicConstraints = "\x55\x1d\x13"sv;
constexpr auto kAuthorityKeyIdentifier = "\x55\x1d\x23"sv;
constexpr auto kExtendedKeyUsage = "\x55\x1d\x25"sv;
constexpr auto kServerAuth = "\x2b\x06\x01\x05\x05\x07\x03\x01"sv;
constexpr auto kClientAuth = "\x2b\x06\x01\x05\x05\x07\x03\x02"sv;

constexpr uint8_t kSanDns = der::context(2);
constexpr uint8_t kSanAddress = der::context(7);

struct Issuer {
  std::string name;            // DER, byte for byte
  std::string key_identifier;  // empty: the authority states none
  Key key;
};

std::string oid(std::string_view encoded) {
  return der::element(der::kOid, encoded);
}

std::string attribute(std::string_view type, std::string_view value) {
  return der::element(der::kSet, der::sequence({oid(type), der::element(der::kUtf8String, value)}));
}

// Organizations first, as Go writes them; each its own RDN, so that all are kept.
std::string distinguished_name(const CertificateOptions& options) {
  if (!options.subject.empty()) return options.subject;
  std::string names;
  for (const std::string& each : options.organizations)
    names += attribute(kOrganization, each);
  names += attribute(kCommonName, options.common_name);
  return der::element(der::kSequence, names);
}

enum class Criticality : uint8_t { kOptional, kCritical };

std::string extension(std::string_view type, Criticality criticality, std::string_view value) {
  const bool critical = criticality == Criticality::kCritical;
  return der::sequence({oid(type), critical ? der::element(der::kBoolean, "\xff") : std::string(),
                        der::element(der::kOctetString, value)});
}

std::string alternative_names(const CertificateOptions& options) {
  if (!options.alternative_names.empty()) return options.alternative_names;
  std::string names;
  for (const std::string& each : options.dns_names)
    names += der::element(kSanDns, each);
  for (const Ip& each : options.addresses)
    names += der::element(kSanAddress, each.bytes());
  return names.empty() ? names : der::element(der::kSequence, names);
}

// One BIT STRING of one byte; none for no usage at all.
std::string key_usage(uint8_t bits) {
  if (bits == 0) return {};
  const char value[] = {static_cast<char>(std::countr_zero(bits)), static_cast<char>(bits)};
  return extension(kKeyUsage, Criticality::kCritical,
                   der::element(der::kBitString, {value, sizeof value}));
}

std::string usage_extensions(const CertificateOptions& options) {
  const Usage usage = options.usage;
  if (usage == Usage::kAuthority) {
    const std::string is_authority = der::sequence({der::element(der::kBoolean, "\xff")});
    constexpr uint8_t kSignCertificatesAndLists = 0x06;
    return extension(kBasicConstraints, Criticality::kCritical, is_authority) +
           key_usage(kSignCertificatesAndLists);
  }
  std::string purposes;
  if (usage != Usage::kClient) purposes += oid(kServerAuth);
  if (usage != Usage::kServer) purposes += oid(kClientAuth);
  return extension(kBasicConstraints, Criticality::kCritical, der::sequence({})) +
         key_usage(options.key_usage) +
         extension(kExtendedKeyUsage, Criticality::kOptional,
                   der::element(der::kSequence, purposes));
}

// RFC 7093 section 2, method 1.
std::string key_identifier(std::string_view public_key) {
  return sha256(public_key).substr(0, 20);
}

std::string extensions(const CertificateOptions& options,
                       std::string_view own_identifier,
                       std::string_view authority_identifier) {
  std::string all = usage_extensions(options);
  all += extension(kSubjectKeyIdentifier, Criticality::kOptional,
                   der::element(der::kOctetString, own_identifier));
  if (!authority_identifier.empty()) {
    all += extension(kAuthorityKeyIdentifier, Criticality::kOptional,
                     der::sequence({der::element(der::context(0), authority_identifier)}));
  }
  const std::string names = alternative_names(options);
  if (!names.empty()) all += extension(kSubjectAltName, Criticality::kOptional, names);
  return der::element(der::constructed(3), der::element(der::kSequence, all));
}

Result<> check(const CertificateOptions& options) {
  constexpr size_t kNameBytesMax = 253;
  const auto fits = [](std::string_view name) {
    return !name.empty() && name.size() <= kNameBytesMax && name.find('\0') == name.npos;
  };
  bool sound = fits(options.common_name) && options.not_before < options.not_after;
  for (const std::string& each : options.organizations)
    sound = sound && fits(each);
  for (const std::string& each : options.dns_names)
    sound = sound && fits(each);
  if (!sound)
    return fail(Code::kBadRequest,
                "cannot issue the certificate: a name is empty or too long, or the validity period "
                "is negative");
  return {};
}

Result<std::string> write_certificate(const CertificateOptions& options,
                                      std::string_view public_key,
                                      Issuer& issuer,
                                      port::Random& random) {
  char serial[16];
  random.fill(serial, sizeof serial);
  serial[0] = static_cast<char>((serial[0] & 0x3f) | 0x40);  // positive, never shorter
  const std::string algorithm = der::sequence({oid(kEcdsaWithSha256)});
  const std::string body = der::sequence({
      der::element(der::constructed(0), der::integer("\x02")),  // X.509 v3
      der::integer({serial, sizeof serial}),
      algorithm,
      issuer.name,
      der::sequence({der::time(options.not_before), der::time(options.not_after)}),
      distinguished_name(options),
      public_key,
      extensions(options, key_identifier(public_key), issuer.key_identifier),
  });
  const std::string signature = TRY(sign(issuer.key, body, random));
  return pem("CERTIFICATE", der::sequence({body, algorithm, der::bit_string(signature)}));
}

// The key identifier that a certificate states about itself; empty if it states none. Its
// extensions were already checked by mbedTLS, so the element after the identifier is the OCTET
// STRING.
std::string stated_key_identifier(const mbedtls_x509_crt& crt) {
  const std::string_view all = view(crt.v3_ext);
  const std::string wanted = oid(kSubjectKeyIdentifier);
  const size_t at = all.find(wanted);
  if (at == all.npos) return {};
  const std::string_view rest = all.substr(at + wanted.size());
  if (rest.size() < 4 || rest[0] != der::kOctetString || rest[2] != der::kOctetString) return {};
  const size_t length = static_cast<uint8_t>(rest[3]);
  if (length >= 0x80 || rest.size() < 4 + length) return {};
  return std::string(rest.substr(4, length));
}

Wall wall(const mbedtls_x509_time& at) {
  char text[32];
  std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02dZ", at.year, at.mon, at.day,
                at.hour, at.min, at.sec);
  return parse_rfc3339(text).value_or(Wall{});
}

void read_names(const mbedtls_x509_crt& crt, std::vector<std::string>& names) {
  for (const auto* each = &crt.subject_alt_names; each != nullptr; each = each->next) {
    const std::string_view value = view(each->buf);
    if (each->buf.tag == kSanDns) names.emplace_back(value);
    const std::optional<Ip> address = Ip::of(value);
    if (each->buf.tag == kSanAddress && address) names.push_back(address->text());
  }
}

}  // namespace

Result<std::string> make_key(port::Random& random) {
  Key key;
  int code = generate_p256_key(key.pk, random);
  if (code != 0) return mbedtls_error("cannot generate a key", code);
  unsigned char text[512];
  code = mbedtls_pk_write_key_pem(&key.pk, text, sizeof text);
  if (code != 0) return mbedtls_error("cannot encode the private key", code);
  std::string key_pem(reinterpret_cast<const char*>(text));
  CostlyCheck(CostlyCheck::Kind::kKey, key_pem).record_pass();
  return key_pem;
}

Result<KeyAndCertificate> self_signed(const CertificateOptions& options, port::Random& random) {
  TRY(check(options));
  std::string key_pem = TRY(make_key(random));
  Issuer itself;
  TRY(parse_private_key(itself.key, key_pem, random));
  const std::string public_key = TRY(public_key_der(itself.key));
  itself.name = distinguished_name(options);
  itself.key_identifier = key_identifier(public_key);
  std::string certificate = TRY(write_certificate(options, public_key, itself, random));
  CostlyCheck(CostlyCheck::Kind::kSignature, certificate, certificate).record_pass();
  return KeyAndCertificate{std::move(key_pem), std::move(certificate)};
}

Result<KeyAndCertificate> issue(const CertificateOptions& options,
                                const KeyAndCertificate& issuer,
                                port::Random& random) {
  std::string key_pem = TRY(make_key(random));
  const std::string public_half = TRY(public_key_pem(key_pem, random));
  std::string certificate = TRY(certify(options, public_half, issuer, random));
  CostlyCheck(CostlyCheck::Kind::kIssuer, certificate, issuer.certificate_pem).record_pass();
  return KeyAndCertificate{std::move(key_pem), std::move(certificate)};
}

Result<> check_public_key(std::string_view public_key) {
  Key key;
  return parse_public_key(key, public_key);
}

Result<std::string> certify(const CertificateOptions& options,
                            std::string_view public_key,
                            const KeyAndCertificate& issuer,
                            port::Random& random) {
  Key key;
  TRY(parse_public_key(key, public_key));
  return certify_der(options, TRY(public_key_der(key)), issuer, random);
}

Result<std::string> certify_der(const CertificateOptions& options,
                                std::string_view public_key,
                                const KeyAndCertificate& issuer,
                                port::Random& random) {
  TRY(check(options));
  Issuer authority;
  TRY(parse_private_key(authority.key, issuer.key_pem, random).with("issuer"));
  Chain chain;
  TRY(parse_certificates(chain, issuer.certificate_pem).with("issuer"));
  authority.name = view(chain.crt.subject_raw);
  authority.key_identifier = stated_key_identifier(chain.crt);
  return write_certificate(options, public_key, authority, random);
}

Result<std::string> public_key_pem(std::string_view key_pem, port::Random& random) {
  Key key;
  TRY(parse_private_key(key, key_pem, random));
  return pem("PUBLIC KEY", TRY(public_key_der(key)));
}

Result<std::string> certificate_public_key(std::string_view certificate_pem) {
  Chain chain;
  TRY(parse_certificates(chain, certificate_pem));
  unsigned char out[256];
  const int length = mbedtls_pk_write_pubkey_der(&chain.crt.pk, out, sizeof out);
  if (length < 0) return mbedtls_error("cannot encode the public key", length);
  const size_t bytes = static_cast<size_t>(length);
  return pem("PUBLIC KEY", {reinterpret_cast<const char*>(out) + sizeof out - bytes, bytes});
}

Result<> check_issued_by(std::string_view certificate_pem, std::string_view authority_pem) {
  const CostlyCheck costly(CostlyCheck::Kind::kIssuer, certificate_pem, authority_pem);
  if (costly.passed_before()) return {};
  Chain chain;
  Chain authority;
  TRY(parse_certificates(chain, certificate_pem));
  TRY(parse_certificates(authority, authority_pem));
  uint32_t problems = 0;
  mbedtls_x509_crt_verify(&chain.crt, &authority.crt, nullptr, nullptr, &problems, nullptr,
                          nullptr);
  problems &= ~static_cast<uint32_t>(MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE);
  if (problems != 0)
    return fail(Code::kUnauthorized, "the certificate was not issued by this cluster");
  costly.record_pass();
  return {};
}

Result<CertificateFacts> read_certificate(std::string_view pem) {
  Chain chain;
  TRY(parse_certificates(chain, pem));
  CertificateFacts facts;
  for (const auto* each = &chain.crt.subject; each != nullptr; each = each->next) {
    const std::string_view type = view(each->oid);
    if (type == kCommonName) facts.common_name = view(each->val);
    if (type == kOrganization) facts.organizations.emplace_back(view(each->val));
  }
  facts.not_before = wall(chain.crt.valid_from);
  facts.not_after = wall(chain.crt.valid_to);
  read_names(chain.crt, facts.names);
  return facts;
}

Result<std::string> make_signing_request(const CertificateOptions& options,
                                         std::string_view key_pem,
                                         port::Random& random) {
  constexpr auto kExtensionRequestOid = "\x2a\x86\x48\x86\xf7\x0d\x01\x09\x0e"sv;
  Key key;
  TRY(parse_private_key(key, key_pem, random));
  const std::string public_key = TRY(public_key_der(key));
  std::string attributes;
  if (const std::string names = alternative_names(options); !names.empty()) {
    const std::string wanted =
        der::sequence({extension(kSubjectAltName, Criticality::kOptional, names)});
    attributes = der::sequence({oid(kExtensionRequestOid), der::element(der::kSet, wanted)});
  }
  const std::string body =
      der::sequence({der::element(der::kInteger, "\0"sv), distinguished_name(options), public_key,
                     der::element(der::constructed(0), attributes)});
  const std::string signature = TRY(sign(key, body, random));
  return pem("CERTIFICATE REQUEST", der::sequence({body, der::sequence({oid(kEcdsaWithSha256)}),
                                                   der::bit_string(signature)}));
}

}  // namespace coracle::pki
