// SPDX-License-Identifier: GPL-2.0-or-later
// The input chooses a chain of up to three CAs, their name constraints and path lengths, forged
// signatures, and the order in which a server sends them. Our TLS client must accept it exactly if
// OpenSSL does.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <fuzzer/FuzzedDataProvider.h>

#include "http/tls/critical_extensions.h"
#include "http/tls/tls_session.h"
#include "port/sim/dice.h"
#include "tests/fuzz/openssl_certificates.h"

namespace coracle {
namespace {

using namespace std::string_view_literals;

constexpr int64_t kNow = 1'800'000'000;
constexpr const char* kSubjects[] = {"root", "first", "second", "third"};
constexpr std::string_view kDomains[] = {
    "", "com", "example.com", ".example.com", "EXAMPLE.com", "a.example.com", "ample.com", "gw1"};
constexpr std::string_view kNetworks[] = {
    "\0\0\0\0\0\0\0\0"sv, "\xc0\0\2\0\xff\xff\xff\0"sv, "\x0a\1\2\2\xff\xff\xff\xfe"sv,
    "\x20\x01\x0d\xb8\0\0\0\0\0\0\0\0\0\0\0\0\xff\xff\xff\xff\0\0\0\0\0\0\0\0\0\0\0\0"sv};

EVP_PKEY* key(size_t level) {
  static const std::array<EVP_PKEY*, 4> kKeys = {EVP_EC_gen("P-256"), EVP_EC_gen("P-256"),
                                                 EVP_EC_gen("P-256"), EVP_EC_gen("P-256")};
  return kKeys[level];
}

bool is_rare(FuzzedDataProvider& input) {
  return input.ConsumeIntegralInRange(0, 15) == 7;
}

std::string subtrees(FuzzedDataProvider& input, int tag) {
  std::string list;
  for (int left = input.ConsumeIntegralInRange(0, 3); left > 0; --left) {
    const int form = input.PickValueInArray({0x82, 0x87, 0x81});  // DNS name, address, e-mail
    list += der(0x30, der(form, form == 0x87 ? input.PickValueInArray(kNetworks)
                                             : input.PickValueInArray(kDomains)));
  }
  return list.empty() ? list : der(tag, list);
}

void make_ca(X509& ca, FuzzedDataProvider& input, bool is_root) {
  std::string basic = der(0x01, "\xff");
  if (is_rare(input)) basic += der(0x02, input.ConsumeBool() ? "\1"sv : "\0"sv);
  if (!is_root && is_rare(input)) basic.clear();
  add_extension(ca, NID_basic_constraints, true, der(0x30, basic));
  std::string lists = subtrees(input, 0xa0);
  lists += subtrees(input, 0xa1);
  if (!lists.empty())
    add_extension(ca, NID_name_constraints, input.ConsumeBool(), der(0x30, lists));
}

// The root comes first.
std::vector<Certificate> make_chain(FuzzedDataProvider& input, const char* name) {
  std::vector<Certificate> chain;
  const auto leaf = input.ConsumeIntegralInRange<size_t>(1, 3);
  for (size_t level = 0; level <= leaf; ++level) {
    const size_t issuer = std::max<size_t>(level, 1) - 1;
    X509& made =
        *chain.emplace_back(make_certificate(kSubjects[level], kSubjects[issuer], key(level)));
    if (level == leaf)
      add_server_name(made, is_rare(input) ? input.PickValueInArray(kServerNames) : name);
    else
      make_ca(made, input, level == 0);
    if (is_rare(input)) ASN1_TIME_set(X509_getm_notAfter(&made), kNow - 60);
    ASSERT(X509_sign(&made, key(is_rare(input) ? level : issuer), EVP_sha256()) > 0);
  }
  return chain;
}

template <class Write>
std::string written(Write write) {
  const Owned<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
  write(out.get());
  char* text = nullptr;
  const long length = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<size_t>(length)};
}

std::string pem(const Certificate& certificate) {
  return written([&](BIO* out) { PEM_write_bio_X509(out, certificate.get()); });
}

bool openssl_accepts(const std::vector<Certificate>& chain, const char* name) {
  const Owned<X509_STORE, X509_STORE_free> roots(X509_STORE_new());
  X509_STORE_add_cert(roots.get(), chain.front().get());
  auto* sent = sk_X509_new_null();
  for (const Certificate& each : chain)
    sk_X509_push(sent, each.get());
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
  X509_STORE_CTX_init(context.get(), roots.get(), chain.back().get(), sent);
  X509_VERIFY_PARAM* wanted = X509_STORE_CTX_get0_param(context.get());
  X509_VERIFY_PARAM_set_time(wanted, kNow);
  ASSERT((parse_ip(name) ? X509_VERIFY_PARAM_set1_ip_asc(wanted, name)
                         : X509_VERIFY_PARAM_set1_host(wanted, name, 0)) == 1);
  const bool accepts = X509_verify_cert(context.get()) == 1;
  sk_X509_free(sent);
  return accepts;
}

void deliver(http::TlsSession& from, http::TlsSession& to) {
  const std::string bytes = from.take_output();
  to.receive(bytes);
  to.handshake();
  to.keep_rest();
}

// Our own servers never have critical name constraints, and would not load them.
auto make_server(const http::TlsServerOptions& options, port::Random& random) {
  const http::TolerantHandshake tolerant(true);
  return *http::make_tls_server(options, random);
}

bool we_accept(const std::vector<Certificate>& chain, const char* name, FuzzedDataProvider& input) {
  static port_sim::Dice random(1);
  std::string issuers;
  for (size_t level = input.ConsumeBool() ? 0 : 1; level + 1 < chain.size(); ++level)
    issuers.insert(input.ConsumeBool() ? issuers.size() : 0, pem(chain[level]));
  http::TlsServerOptions serving;
  serving.certificate_pem = pem(chain.back()) + issuers;
  serving.key_pem = written([&](BIO* out) {
    PEM_write_bio_PrivateKey(out, key(chain.size() - 1), nullptr, nullptr, 0, nullptr, nullptr);
  });
  http::TlsClientOptions asking;
  asking.ca_pem = pem(chain.front());
  asking.server_name = name;
  const http::TlsTicket ticket;
  http::TlsSession server(make_server(serving, random), unix_time(kNow));
  http::TlsSession client(*http::make_tls_client(asking, random), unix_time(kNow), ticket);
  for (int round = 0; client.state() == http::TlsSession::State::kHandshaking; ++round) {
    ASSERT(round < 8);
    deliver(client, server);
    deliver(server, client);
  }
  return client.state() == http::TlsSession::State::kOpen;
}

void check(FuzzedDataProvider input) {
  const char* name = input.PickValueInArray(kServerNames);
  const std::vector<Certificate> chain = make_chain(input, name);
  const bool is_valid = openssl_accepts(chain, name);
  if (is_valid) ASSERT(we_accept(chain, name, input));
  if (!is_valid) ASSERT(!we_accept(chain, name, input));
}

}  // namespace
}  // namespace coracle

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  coracle::check({data, size});
  return 0;
}
