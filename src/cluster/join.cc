// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join.h"

#include "base/bytes.h"
#include "cluster/key_set.h"
#include "cluster/node_identity.h"
#include "config/release.h"
#include "pki/digest.h"
#include "pki/integrity.h"
#include "pki/join_token.h"
#include "port/erase.h"

namespace coracle::cluster {

namespace {

// The name that only certificates of API servers carry, whatever their addresses are today.
constexpr std::string_view kServerName = "kubernetes";

Result<std::string> request_body(const Application& application) {
  json::Tree tree;
  const json::Node body = tree.make_object();
  body.set("release", std::string_view(kRelease.version));
  body.set("role", std::string_view(application.role));
  body.set("nodeName", std::string_view(application.node_name));
  body.set("publicKey", std::string_view(application.public_key));
  if (!application.hardware.empty()) body.set("hardware", application.hardware);
  if (!application.fallback_name.empty()) body.set("fallbackName", application.fallback_name);
  json::Tree taints;
  if (const Result<json::Node> parsed = taints.parse(application.taints))
    body.set("taints", *parsed);
  if (!application.more.empty()) {
    json::Tree more_tree;
    const json::Node more = TRY(more_tree.parse(application.more));
    for (const json::Node member : more)
      body.set(member.key(), member);
  }
  return json::write(body);
}

std::string joining_key_path(const Config& config) {
  return config.data_dir + kJoiningKeyFile;
}

}  // namespace

Result<http::Request> join_request(const Application& application) {
  http::Request request;
  request.method = "POST";
  request.path = "/coracle/v1/join";
  request.headers = {{"accept", "application/json"}, {"content-type", "application/json"}};
  request.body = TRY(request_body(application));
  return request;
}

http::TlsClientOptions api_server_tls(std::string ca_bundle, const pki::KeyAndCertificate& own) {
  http::TlsClientOptions tls;
  tls.server_name = kServerName;
  tls.server_subject = kApiServerSubject;
  tls.ca_pem = std::move(ca_bundle);
  tls.certificate_pem = own.certificate_pem;
  tls.key_pem = own.key_pem;
  tls.ignore_dates = true;
  return tls;
}

http::TlsClientOptions unverified_api_server_tls() {
  http::TlsClientOptions tls;
  tls.server_name = kServerName;
  tls.unverified = true;
  return tls;
}

Result<std::string> joining_key(Host machine, const Config& config, const std::string& node_name) {
  const std::string path = joining_key_path(config);
  const std::string head = node_name + "\n";
  const Result<std::string> kept = machine.disk().read_file(path);
  std::string key = kept && kept->starts_with(head) ? kept->substr(head.size()) : "";
  if (pki::check_key(key, machine.random())) return key;
  key = TRY(pki::make_key(machine.random()));
  TRY(machine.disk().replace_file(path, head + key, 0600));
  return key;
}

Result<> forget_joining_key(port::Disk& disk, const Config& config) {
  return port::erase_file(disk, joining_key_path(config));
}

std::string server_proof_claims(std::string_view request_body) {
  return join({R"({"rejoin":")", hex(pki::sha256(request_body)), R"("})"});
}

bool is_token_of(const Config& config, std::string_view ca_bundle) {
  const Result<pki::JoinToken> token = pki::parse_join_token(config.token);
  if (config.join.empty() || !token || token->pin.empty()) return true;
  return has_word(bundle_pins(ca_bundle), ',', token->pin);
}

}  // namespace coracle::cluster
