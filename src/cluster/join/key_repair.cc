// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/key_repair.h"

#include <optional>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/cluster_files.h"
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

Error changed_secrets_key(const Config& config) {
  return fail(Code::kCorrupt,
              join({config.data_dir, kSecretsKeyFile,
                    " is missing or damaged; copy it from another server, or put your copy back"}));
}

}  // namespace

void KeyRepair::start(Callback<Result<>> done) {
  done_ = std::move(done);
  port::Disk& disk = host_.disk();
  std::optional<MemberFile> self = read_member_file(disk, config_.data_dir);
  lacks_secrets_key_ = self && !has_secrets_key(disk, config_.data_dir, self->secrets_key_digest);
  if (self && self->others.empty()) {
    // The store refuses to open if it holds a Secret that needs the key.
    if (lacks_secrets_key_)
      LOG(kWarn, "cluster: a key changed; if the server starts, copy the file again for backups",
          kv("error", changed_secrets_key(config_).message));
    return done_.complete({});
  }
  load_keys();
  if (!keys_ && !self) {
    const Result<store::Joining> remains = store::read_remains(config_.data_dir + "/store", disk);
    if (remains) self = member_file_of(*remains);
  }
  if (!self || self->others.empty() || (keys_ && !lacks_secrets_key_)) return done_.complete({});
  self_ = std::move(*self);
  fetch();
}

void KeyRepair::load_keys() {
  keys_ = load_shared_keys(config_.data_dir + "/pki", Creation::kNothing, host_.disk(),
                           host_.random(), host_.clock().trusted());
}

// The shared keys are repaired first, and then the Secrets key.
Error KeyRepair::damage() const {
  return keys_ ? changed_secrets_key(config_) : keys_.error();
}

void KeyRepair::fetch() {
  LOG(kWarn, "cluster: asking the other servers for a key file", kv("error", damage().message));
  std::vector<std::string> signing_keys = intact_signing_keys(host_, config_.data_dir + "/pki");
  if (keys_ && keys_->rotation) signing_keys.push_back(keys_->rotation->to.ca.key_pem);
  Result<KeyFetch> prepared = prepare_fetch(std::move(signing_keys), self_, host_.random());
  if (!prepared) return give_up(prepared.error());
  fetch_ = std::move(*prepared);
  deadline_ = host_.clock().now() + kKeyRepairTimeout;
  ask(0, 0);
}

// Asks in turn until one server answers, all have refused, or the time is over.
void KeyRepair::ask(size_t server, size_t earlier_refusals) {
  const auto on_response = [this, server, earlier_refusals](const ApiResponse& response) {
    const Result<Welcome> welcome =
        response.body ? open_answer(fetch_, *response.body, host_.random()) : response.body.error();
    if (welcome) return install(*welcome);
    const size_t refusals = earlier_refusals + (response.is_final() ? 1 : 0);
    if (server + 1 < self_.others.size()) return ask(server + 1, refusals);
    if (refusals == self_.others.size() || host_.clock().now() >= deadline_)
      return give_up(welcome.error());
    call_.wait(kKeyRepairPause, [this] { ask(0, 0); });
  };
  call_.send_to(self_.others[server], unverified_api_server_tls(), fetch_.request, on_response);
}

// Only the files that differ are written.
void KeyRepair::install(const Welcome& welcome) {
  const Result<> saved =
      keys_ ? replace_secrets_keys(host_.disk(), config_.data_dir, welcome.secrets_keys)
            : save_shared_keys(config_.data_dir + "/pki", welcome.keys, host_.disk());
  if (!saved) return give_up(saved.error());
  LOG(kInfo, "cluster: the key file was replaced by that of another server");
  if (!keys_ && lacks_secrets_key_) {
    load_keys();
    if (keys_) return fetch();
  }
  done_.complete({});
}

void KeyRepair::give_up(const Error& cause) {
  if (!keys_ && config_.new_ca) return done_.complete({});
  const Error found = damage();
  done_.complete(
      fail(found.code, join({found.message, ". No other server supplied it: ", cause.message})));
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
