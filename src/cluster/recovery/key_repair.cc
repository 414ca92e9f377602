// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/key_repair.h"

#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/api_session.h"
#include "cluster/cluster_files.h"
#include "cluster/join/server_join.h"
#include "cluster/recovery/member_file.h"
#include "pki/digest.h"
#include "pki/envelope.h"
#include "pki/integrity.h"
#include "pki/token.h"
#include "store/disk/damage.h"

namespace coracle::cluster {

namespace {

// After a power cut the other servers may still be booting.
constexpr Duration kKeyRepairTimeout = seconds(30);
constexpr Duration kKeyRepairPause = seconds(1);
constexpr size_t kProofsMax = 3;

struct KeyFetch {
  std::vector<std::string> signing_keys;
  std::string envelope_key;
  std::string public_key;
  http::Request request;
};

std::string answer_claims(std::string_view public_key, std::string_view envelope) {
  return join({R"({"keysAnswer":")", hex(pki::sha256(join({public_key, envelope}))), R"("})"});
}

std::vector<std::string> intact_signing_keys(Host host, const std::string& directory) {
  std::vector<std::string> keys;
  for (const char* name : {"/ca.key", "/peer-ca.key"}) {
    const Result<std::string> key = host.disk().read_file(directory + name);
    if (key && pki::check_key(*key, host.random())) keys.push_back(*key);
  }
  return keys;
}

Result<KeyFetch> prepare_fetch(std::vector<std::string> signing_keys,
                               const MemberFile& self,
                               port::Random& random) {
  if (signing_keys.empty())
    return fail(Code::kCorrupt, "neither ca.key nor peer-ca.key is left to identify this server");
  KeyFetch fetch;
  fetch.signing_keys = std::move(signing_keys);
  fetch.envelope_key = TRY(pki::make_key(random));
  fetch.public_key = TRY(pki::public_key_pem(fetch.envelope_key, random));
  json::Tree claims_tree;
  const json::Node claims = claims_tree.make_object();
  claims.set("keysFor", fetch.public_key);
  claims.set("cluster", std::to_string(self.cluster));
  claims.set("member", std::to_string(self.member));
  json::Tree tree;
  const json::Node body = tree.make_object();
  for (const std::string& key : fetch.signing_keys) {
    const std::string proof = TRY(pki::sign_token(json::write(claims), key, random));
    body.array("proofs").append(std::string_view(proof));
  }
  fetch.request.method = "POST";
  fetch.request.path = kKeysPath;
  fetch.request.headers = {{"accept", "application/json"}, {"content-type", "application/json"}};
  fetch.request.body = json::write(body);
  return fetch;
}

Result<Welcome> open_answer(const KeyFetch& fetch, std::string_view text, port::Random& random) {
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(text));
  const std::string_view envelope = answer["envelope"].string();
  for (const std::string& key : fetch.signing_keys) {
    const Result<std::string> claims = pki::verify_token(answer["proof"].string(), key);
    if (!claims || *claims != answer_claims(fetch.public_key, envelope)) continue;
    const std::string plain = TRY(pki::decrypt_with(fetch.envelope_key, envelope, random));
    json::Tree welcome_tree;
    const json::Node welcome = TRY(welcome_tree.parse(plain));
    return read_welcome(welcome);
  }
  return fail(Code::kUnauthorized, "the answer is not signed by a server of this cluster");
}

// Asks in turn until one server answers, all have refused, or the time is over.
Result<Welcome> fetch_keys_from(Host host,
                                const std::vector<port::Endpoint>& servers,
                                const KeyFetch& fetch) {
  http::TlsClientOptions tls;
  tls.server_name = "kubernetes";
  tls.unverified = true;
  const Mono deadline = host.clock().now() + kKeyRepairTimeout;
  for (;;) {
    Result<Welcome> welcome = fail(Code::kUnavailable, "there is no other server");
    bool all_refused = true;
    for (const port::Endpoint& server : servers) {
      const auto session = TRY(ApiSession::open(host, server, tls));
      const Result<std::string> text = session->ask(fetch.request);
      welcome = text ? open_answer(fetch, *text, host.random()) : Result<Welcome>(text.error());
      if (welcome) return welcome;
      all_refused = all_refused && session->status() != 0 && session->status() < 429;
    }
    if (all_refused || host.clock().now() >= deadline) return welcome;
    pause(host, kKeyRepairPause);
  }
}

// Only the files that differ are written.
Result<> replace_key_files(Host host,
                           const Config& config,
                           const MemberFile& self,
                           const Result<SharedKeys>& present) {
  const std::string directory = config.data_dir + "/pki";
  std::vector<std::string> signing_keys = intact_signing_keys(host, directory);
  if (present && present->rotation) signing_keys.push_back(present->rotation->to.ca.key_pem);
  const KeyFetch fetch = TRY(prepare_fetch(std::move(signing_keys), self, host.random()));
  const Welcome welcome = TRY(fetch_keys_from(host, self.others, fetch));
  if (!present) return save_shared_keys(directory, welcome.keys, host.disk());
  return replace_secrets_keys(host.disk(), config.data_dir, welcome.secrets_keys);
}

Result<> repair_once(Host host,
                     const Config& config,
                     const MemberFile& self,
                     const Error& damage,
                     const Result<SharedKeys>& present) {
  LOG(kWarn, "cluster: asking the other servers for a key file", kv("error", damage.message));
  const Result<> replaced = replace_key_files(host, config, self, present);
  if (!replaced) {
    return fail(damage.code, join({damage.message,
                                   ". No other server supplied it: ", replaced.error().message}));
  }
  LOG(kInfo, "cluster: the key file was replaced by that of another server");
  return {};
}

Error changed_secrets_key(const Config& config) {
  return fail(Code::kCorrupt,
              join({config.data_dir, kSecretsKeyFile,
                    " is missing or damaged; copy it from another server, or put your copy back"}));
}

}  // namespace

Result<> repair_key_files(Host host, const Config& config) {
  port::Disk& disk = host.disk();
  std::optional<MemberFile> self = read_member_file(disk, config.data_dir);
  const bool lost_secrets_key =
      self && !has_secrets_key(disk, config.data_dir, self->secrets_key_digest);
  if (self && self->others.empty()) {
    // The store refuses to open if it holds a Secret that needs the key.
    if (lost_secrets_key)
      LOG(kWarn, "cluster: a key changed; if the server starts, copy the file again for backups",
          kv("error", changed_secrets_key(config).message));
    return {};
  }
  const auto load = [&] {
    return load_shared_keys(config.data_dir + "/pki", Creation::kNothing, disk, host.random(),
                            host.clock().trusted());
  };
  Result<SharedKeys> keys = load();
  if (!keys && !self) {
    const Result<store::Joining> remains = store::read_remains(config.data_dir + "/store", disk);
    if (remains) self = member_file_of(*remains);
  }
  if (!self || self->others.empty()) return {};
  if (!keys) {
    const Result<> repaired = repair_once(host, config, *self, keys.error(), keys);
    if (!repaired) return config.new_ca ? Result<>() : repaired;
    keys = load();
  }
  if (!lost_secrets_key || !keys) return {};
  return repair_once(host, config, *self, changed_secrets_key(config), keys);
}

Result<KeyRequest> read_key_request(json::Node body, const Identity& identity) {
  const KeySet newest = identity.rotation ? identity.rotation->to : identity.shared().current;
  size_t tried = 0;
  for (const json::Node proof : body["proofs"]) {
    if (++tried > kProofsMax) break;
    for (const std::string* key : {&newest.ca.key_pem, &newest.peer_ca.key_pem}) {
      const Result<std::string> text = pki::verify_token(proof.string(), *key);
      if (!text) continue;
      json::Tree tree;
      const json::Node claims = TRY(tree.parse(*text));
      if (claims["keysFor"].string().empty()) continue;
      return KeyRequest{parse_unsigned(claims["cluster"].string()).value_or(0),
                        parse_unsigned(claims["member"].string()).value_or(0),
                        std::string(claims["keysFor"].string()), *key};
    }
  }
  return fail(Code::kUnauthorized, "the request is not signed with a key of this cluster's CAs");
}

Result<std::string> key_answer(const KeyRequest& request,
                               std::string_view welcome,
                               port::Random& random) {
  const std::string envelope = TRY(pki::encrypt_to(request.public_key, welcome, random));
  const std::string proof = TRY(
      pki::sign_token(answer_claims(request.public_key, envelope), request.signing_key, random));
  json::Tree tree;
  const json::Node answer = tree.make_object();
  answer.set("envelope", envelope);
  answer.set("proof", proof);
  return json::write(answer);
}

}  // namespace coracle::cluster
