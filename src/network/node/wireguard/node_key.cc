// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/node_key.h"

#include "api/credential_records.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "json/checksum.h"
#include "pki/digest.h"
#include "port/save.h"

namespace coracle::node {
namespace {

constexpr Duration kCheckKeyAgeEvery = minutes(60);

// A device that joins again after a revocation has another identity, and so gets another key.
std::string rotation_request(const api::Object& node) {
  const auto annotation = [&](std::string_view key) {
    return api::skim_value(node.text(), {"metadata", "annotations", key});
  };
  return hex(pki::sha256(join({annotation(api::kIdentityAnnotation),
                               annotation(api::kRotateKeyAnnotation)}))
                 .substr(0, 8));
}

}  // namespace

NodeKey::NodeKey(const Context& context,
                 std::string node_name,
                 const std::string& data_dir,
                 Callback<> on_change)
    : context_(context),
      on_change_(std::move(on_change)),
      node_name_(std::move(node_name)),
      path_(data_dir + "/wireguard.json") {
  subscription_ += context_.client.subscribe({this, &NodeKey::on_change});
  load();
}

std::optional<pki::X25519Key> NodeKey::private_key() const {
  if (keys_.empty()) return {};
  return keys_.front().secret;
}

void NodeKey::publish(const api::WireGuardRecord& record) {
  if (std::exchange(record_, record) != record) writer_.schedule_now();
}

void NodeKey::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kNode && change.after->name() == node_name_)
    writer_.schedule_now();
}

void NodeKey::continue_after(const Result<>& outcome) {
  writer_.continue_after(outcome);
  set_problem(outcome);
}

void NodeKey::set_problem(const Result<>& outcome) {
  problem_ = outcome ? "" : outcome.error().message;
  on_change_();
}

void NodeKey::load() {
  const auto on_read = [this](const Result<std::string>& text) {
    if (!text && text.error().code != Code::kNotFound) return continue_after(text.error());
    if (const Result<> parsed = text ? parse(*text) : Result<>(); !parsed)
      LOG(kWarn, "node: the WireGuard key is damaged; a new one replaces it", kv("file", path_),
          kv("error", parsed.error().message));
    is_loaded_ = true;
    continue_after({});
  };
  context_.queue.submit(
      job_, port::make_job(
                port::IfCancelled::kSkip,
                [&disk = context_.disk, path = path_] { return disk.read_file(path); }, on_read));
}

Result<> NodeKey::parse(std::string_view text) {
  json::Tree tree;
  for (const json::Node each : TRY(json::parse_checked(tree, text))["keys"]) {
    Key key{{}, {}, each["created"].integer(), std::string(each["request"].string())};
    from_base64(each["private"].string()).value_or("").copy(key.secret.data(), key.secret.size());
    key.public_key = TRY(pki::x25519_public_key(key.secret, context_.random));
    keys_.push_back(std::move(key));
  }
  return {};
}

void NodeKey::save(std::vector<Key> keys) {
  json::Tree tree;
  const json::Node list = tree.make_object().array("keys");
  for (const Key& key : keys) {
    const json::Node each = list.append_object();
    each.set("private", base64({key.secret.data(), key.secret.size()}));
    each.set("created", key.created);
    each.set("request", key.request);
  }
  auto on_saved = [this, saved = std::move(keys)](Result<> outcome) mutable {
    if (outcome) keys_ = std::move(saved);
    continue_after(std::move(outcome).with("cannot save the key"));
  };
  context_.queue.submit(job_,
                        port::make_save_job(context_.disk, path_, json::write_checked(tree.root()),
                                            std::move(on_saved)));
}

void NodeKey::add_key(std::string request) {
  const pki::X25519Key secret = pki::generate_x25519_key(context_.random);
  const Result<pki::X25519Key> public_key = pki::x25519_public_key(secret, context_.random);
  if (!public_key) return continue_after(public_key.error());
  std::vector<Key> keys = keys_;
  keys.push_back({secret, *public_key, context_.clock.trusted().seconds(), std::move(request)});
  save(std::move(keys));
}

void NodeKey::reconcile() {
  if (job_.is_pending()) return;
  if (!is_loaded_) return load();
  const api::ObjectRef node = context_.client.state().get(api::kNode, {}, node_name_);
  if (!node) return;
  const api::WireGuardRecord published =
      api::wireguard_record(*node).value_or(api::WireGuardRecord());
  if (keys_.size() > 1 && published.public_key == keys_.back().public_key) {
    keys_.erase(keys_.begin(), keys_.end() - 1);
    on_change_();
    return save(keys_);
  }
  std::string request = rotation_request(*node);
  const bool is_old =
      keys_.size() == 1 && context_.clock.trusted().seconds() - keys_[0].created > kLife.seconds();
  if (keys_.empty() || is_old || keys_.back().request != request)
    return add_key(std::move(request));
  writer_.schedule(kCheckKeyAgeEvery);
  if (!record_) return;
  api::WireGuardRecord wanted = *record_;
  wanted.public_key = keys_.back().public_key;
  if (wanted.instance == 0) wanted.instance = published.instance;
  if (wanted != published) write_record(wanted);
}

void NodeKey::write_record(const api::WireGuardRecord& record) {
  json::Tree tree;
  tree.make_object()
      .object("metadata")
      .object("annotations")
      .set(api::kWireGuardAnnotation, record.text());
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, node_name_};
  call.body = json::write(tree.root());

  writer_.submit(std::move(call), {this, &NodeKey::on_answer});
}

// A server that is out of reach is reported elsewhere.
void NodeKey::on_answer(Result<api::ObjectRef> answer) {
  if (answer) return set_problem({});
  const Code code = answer.error().code;
  if (code == Code::kUnavailable || code == Code::kTimeout || code == Code::kConflict) return;
  set_problem(std::move(answer).error().with("cannot publish the key"));
}

}  // namespace coracle::node
