// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/rotation/ca_rotation.h"

#include <algorithm>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/separated.h"
#include "cluster/instance_book.h"
#include "pki/envelope.h"

namespace coracle::cluster {

namespace {

using Phase = RotationPhase;

constexpr Duration kPoll = milliseconds(500);
constexpr Duration kRetryAfter = seconds(2);
constexpr Duration kSecretsKeyPatience = seconds(10);
constexpr size_t kAnnotatingMax = 16;

std::string pin_of(const KeySet& keys) {
  return bundle_pins(keys.ca.certificate_pem);
}

}  // namespace

CaRotation::CaRotation(const CredentialContext& context)
    : context_(context),
      timer_(context.clock.timer(*this)),
      update_(context, *this),
      token_secrets_(context.client, context.clock) {
  subscription_ += context_.store.subscribe({this, &CaRotation::on_change});
  subscription_ +=
      context_.store.membership().subscribe_to_standing({this, &CaRotation::on_standing});
  wake(Duration{});
}

// --- The operator

Result<> CaRotation::begin(RotationRecord& record, RecordUpdate& update) {
  const store::Membership& membership = context_.store.membership();
  // It starts over if the only server that had the new keys was removed.
  const bool lost = record.phase == Phase::kDistributing &&
                    record.behind(membership.members(), Phase::kDistributing).size() ==
                        membership.members().size();
  if (record.is_active() && !lost) return {};
  TRY(context_.updater.wait_until_idle(update));
  SharedKeys keys = context_.identity.shared();
  if (!keys.rotation || keys.rotation->switched || pin_of(keys.rotation->to) != made_pin_) {
    keys.rotation = TRY(make_rotation_keys(keys, context_.random, context_.clock.trusted()));
    made_pin_ = pin_of(keys.rotation->to);
    return context_.updater.update({std::move(keys)}, update);
  }
  if (record.phase == Phase::kComplete) record.former_pins.push_back(record.old_pin);
  record = {Phase::kDistributing,
            pin_of(keys.current),
            pin_of(keys.rotation->to),
            record.former_pins,
            {},
            {}};
  record.servers[membership.standing().self].reached = Phase::kDistributing;
  LOG(kInfo, "cluster: CA rotation started", kv("ca", record.new_pin));
  return {};
}

Result<> CaRotation::finish(RotationRecord& record, bool force) const {
  if (record.phase >= Phase::kFinishing) return {};
  if (record.phase == Phase::kNone)
    return fail(Code::kConflict,
                "no rotation is in progress; start one with `coracle certificate rotate-ca`");
  const auto& members = context_.store.membership().members();
  std::vector<std::string> behind = record.behind(members, record.phase);
  if (record.phase != Phase::kOverlap)
    return fail(Code::kConflict,
                join({"the overlap has not begun: waiting for server ", separated(behind, ", "),
                      "; start it, upgrade it, or remove it with `coracle member remove`"}));
  for (const api::ObjectRef& node : nodes_behind(record))
    behind.emplace_back(node->name());
  if (!api::for_each(context_.store, api::kNode, {}, [](const api::ObjectRef&) {}))
    behind.emplace_back("a Node that cannot be read");
  if (!behind.empty() && !force)
    return fail(Code::kConflict, join({"not renewed yet: ", separated(behind, ", "),
                                       "; wait for them, or add --force: agents among them must "
                                       "then join again with a new token"}));
  record.phase = Phase::kFinishing;
  record.secrets_keys_digest = newest_key_digest(context_.vault.text());
  return {};
}

std::vector<api::ObjectRef> CaRotation::nodes_behind(const RotationRecord& record) const {
  std::vector<api::ObjectRef> nodes;
  const std::string wanted = record.wanted_pins();
  if (wanted.empty()) return nodes;
  const auto& members = context_.store.membership().members();
  api::for_each(context_.store, api::kNode, {}, [&](const api::ObjectRef& node) {
    if (node_annotation(*node, kInstalledCaAnnotation) == wanted) return;
    if (std::ranges::any_of(members,
                            [&](const store::Member& each) { return each.name == node->name(); }))
      return;
    const Result<api::NodeRecord> joined = api::find_node_record(context_.store, node->name());
    if (joined && (joined->is_revoked() || joined->identity == api::kServerIdentity)) return;
    // Removed servers and Nodes that somebody created by hand have no agent certificate.
    const bool is_agent = (joined && !joined->identity.empty()) ||
                          !node_annotation(*node, api::kIdentityAnnotation).empty() ||
                          !node_annotation(*node, kInstanceAnnotation).empty();
    if (is_agent) nodes.push_back(node);
  });
  return nodes;
}

// --- When to look

void CaRotation::wake(Duration after) {
  const Mono at = context_.clock.now() + after;
  if (timer_->armed() && wake_at_ <= at) return;
  wake_at_ = at;
  timer_->arm(at);
}

void CaRotation::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kConfigMap && object.name() == kRotationRecord)
    return wake(Duration{});
  const bool new_node = &object.kind() == &api::kNode && change.type == api::ChangeType::kAdded;
  if (new_node && !wanted_pins_.empty()) wake(kPoll);
}

void CaRotation::on_alarm(port::Timer&) {
  const RotationRecord record = find_rotation_record(context_.store);
  annotate_nodes(record);
  // A server that joined just before the end has the old keys without being waited for.
  const bool left_over = record.phase == Phase::kComplete && holds_keys(record);
  if (!record.is_active() && !left_over) return;
  again_ = update_.is_running();
  if (!again_) update_.start(std::string(kRotationRecord));
}

void CaRotation::on_updated(Result<> outcome) {
  if (again_) wake(Duration{});
  if (outcome) return last_error_.clear();
  if (std::exchange(last_error_, outcome.error().message) != outcome.error().message)
    LOG(kWarn, "cluster: CA rotation cannot proceed yet", kv("error", last_error_));
  wake(kRetryAfter);
}

// --- This server's steps. The record is confirmed: one that is replayed after a restart must not
// take the files back to an earlier phase.

Result<std::string> CaRotation::revise(json::Node stored) {
  TRY(context_.updater.wait_until_idle(update_));
  RotationRecord record = read_rotation_record(stored);
  if (holds_keys(record)) envelope_key_.clear();
  const store::Membership& membership = context_.store.membership();
  if (record.phase == Phase::kComplete && holds_keys(record)) TRY(catch_up(record));
  if (!record.is_active()) return std::string();
  const bool is_done = record.phase == Phase::kFinishing &&
                       pin_of(context_.identity.shared().current) == record.new_pin;
  if (!holds_keys(record) && !is_done) TRY(fetch_keys(record));
  if (holds_keys(record)) TRY(send_keys(record));
  if (holds_keys(record) || is_done)
    record.servers[membership.standing().self] = {TRY(catch_up(record)), {}, {}};
  if (record.phase == Phase::kOverlap || !record.behind(membership.members(), record.phase).empty())
    return record.text();
  if (record.phase == Phase::kFinishing && !has_new_secrets_key(record)) return record.text();
  record.phase = static_cast<Phase>(static_cast<int>(record.phase) + 1);
  return record.text();
}

bool CaRotation::holds_keys(const RotationRecord& record) const {
  const std::optional<RotationKeys>& keys = context_.identity.rotation;
  return keys && pin_of(keys->to) == record.new_pin;
}

Result<> CaRotation::fetch_keys(RotationRecord& record) {
  if (envelope_key_.empty()) envelope_key_ = TRY(pki::make_key(context_.random));
  const std::string public_key = TRY(pki::public_key_pem(envelope_key_, context_.random));
  RotationRecord::Server& own = record.servers[context_.store.membership().standing().self];
  if (own.public_key != public_key) own = {Phase::kNone, public_key, {}};
  if (own.envelope.empty()) return {};
  const std::string text = TRY(pki::decrypt_with(envelope_key_, own.envelope, context_.random));
  SharedKeys keys = context_.identity.shared();
  keys.rotation = TRY(parse_rotation_keys(text, "the envelope"));
  if (pin_of(keys.rotation->to) != record.new_pin)
    return fail(Code::kCorrupt, "the received keys are from a different CA rotation");
  keys.rotation->switched = pin_of(keys.current) == record.new_pin;
  return context_.updater.update({std::move(keys)}, update_);
}

Result<> CaRotation::send_keys(RotationRecord& record) const {
  const store::Membership& membership = context_.store.membership();
  for (const store::Member& member : membership.members()) {
    const auto found = record.servers.find(member.id);
    if (found == record.servers.end() || member.id == membership.standing().self) continue;
    RotationRecord::Server& other = found->second;
    if (other.public_key.empty() || !other.envelope.empty()) continue;
    other.envelope =
        TRY(pki::encrypt_to(other.public_key, context_.identity.rotation->text(), context_.random));
  }
  return {};
}

// Returns the phase that this server has reached.
Result<Phase> CaRotation::catch_up(const RotationRecord& record) {
  if (record.phase == Phase::kDistributing) return record.phase;
  SharedKeys keys = context_.identity.shared();
  if (keys.rotation && !keys.rotation->switched) {
    // After the switch, a Secrets key that is only in the log could not be unwrapped.
    TRY(context_.vault.check_kept());
    keys.rotation->switched = true;
    return context_.updater.update({.keys = std::move(keys),
                                    .message = "cluster: signing with the new CA",
                                    .ca = record.new_pin},
                                   update_);
  }
  if (record.phase == Phase::kSwitching) return record.phase;
  if (std::exchange(tokens_renewed_for_, record.new_pin) != record.new_pin) {
    context_.user.renew_pod_tokens();
    token_secrets_.start(keys.rotation ? keys.rotation->to.service_account_key
                                       : keys.current.service_account_key);
  }
  if (record.phase == Phase::kOverlap) {
    const auto own = record.servers.find(context_.store.membership().standing().self);
    if (own != record.servers.end() && own->second.reached == Phase::kOverlap) return record.phase;
    if (!context_.user.is_renewing_pod_tokens() && !token_secrets_.is_running())
      return record.phase;
    wake(kPoll);
    return Phase::kSwitching;
  }
  if (keys.rotation) {
    keys.rotation.reset();
    return context_.updater.update({.keys = std::move(keys),
                                    .message = "cluster: the old CA is no longer trusted",
                                    .ca = record.old_pin},
                                   update_);
  }
  return Phase::kFinishing;
}

// A removed server has the key that Secrets are encrypted with, too. Its successor travels wrapped
// with the ServiceAccount key, so it is made only when all servers use the new one.
bool CaRotation::has_new_secrets_key(const RotationRecord& record) {
  if (context_.vault.lacks_keys()) return true;
  if (newest_key_digest(context_.vault.text()) != record.secrets_keys_digest) {
    if (context_.vault.check_kept()) return true;
    wake(kPoll);
    return false;
  }
  if (!context_.store.membership().standing().leading) return false;
  if (context_.clock.now() >= secrets_key_due_ && context_.vault.renew())
    secrets_key_due_ = context_.clock.now() + kSecretsKeyPatience;
  wake(kPoll);
  return false;
}

// --- The leader tells the agents

void CaRotation::annotate_nodes(const RotationRecord& record) {
  wanted_pins_ = context_.store.membership().standing().leading ? record.wanted_pins() : "";
  if (wanted_pins_.empty() || writer_.is_busy()) return;
  size_t count = 0;
  for (const api::ObjectRef& node : nodes_behind(record)) {
    if (node_annotation(*node, kWantedCaAnnotation) == wanted_pins_) continue;
    writer_.submit(annotate_node(node->name(), kWantedCaAnnotation, wanted_pins_));
    if (++count == kAnnotatingMax) return;
  }
}

}  // namespace coracle::cluster
