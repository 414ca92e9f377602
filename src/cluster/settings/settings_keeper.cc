// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/settings/settings_keeper.h"

#include <algorithm>
#include <utility>

#include "api/credential_records.h"
#include "api/network/node_addresses.h"
#include "base/bytes.h"

namespace coracle::cluster {

namespace {

constexpr Duration kRestartSpacing = seconds(5);

// Such a mistake on one server must not replace the address that works.
bool names_node_as_vip(const SettingValues& given, const api::State& state) {
  const auto vip = given.find("api-vip");
  if (vip == given.end() || vip->second.empty()) return false;
  const std::optional<Ip> address = parse_ip(vip->second[0]);
  return address && api::is_node_address(state, *address);
}

// Not by name: a reflashed server's options are no change of its predecessor's.
SettingsRecord with_own_options(SettingsRecord record, SettingValues given, store::Store& store) {
  if (names_node_as_vip(given, store)) given.erase("api-vip");
  const store::Membership& membership = store.membership();
  const auto key = [&](raft::NodeId id) {
    return join({std::to_string(id), "/", std::to_string(membership.cluster())});
  };
  std::vector<std::string> members;
  members.reserve(membership.members().size());
  for (const store::Member& member : membership.members())
    members.push_back(key(member.id));
  const std::string self = key(membership.standing().self);
  if (std::ranges::count(members, self) == 0) members.push_back(self);
  return with_options(std::move(record), given, self, members);
}

}  // namespace

SettingValues cluster_settings(store::Store& store, const SettingValues& given) {
  return with_own_options(stored_settings(store), given, store).values;
}

SettingsKeeper::SettingsKeeper(const RecordContext& context,
                               api::Client& client,
                               SettingValues given,
                               Callback<const SettingValues&> on_settings)
    : context_(context),
      client_(client),
      given_(std::move(given)),
      on_settings_(std::move(on_settings)),
      update_(context, *this),

      notify_(context.clock.timer(*this)) {
  subscription_ += context_.store.subscribe({this, &SettingsKeeper::on_change});
  writer_.schedule();
  notify_later();
}

void SettingsKeeper::notify_later() {
  const store::Membership& membership = context_.store.membership();
  const int64_t before = std::ranges::count_if(
      membership.members(),
      [&](const store::Member& each) { return each.id < membership.standing().self; });
  if (!notify_->armed()) notify_->arm(context_.clock.now() + seconds(1) + kRestartSpacing * before);
}

void SettingsKeeper::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_record = &object.kind() == &api::kConfigMap && object.name() == record_name_;
  if (is_record) notify_later();
  if (is_record || (&object.kind() == &api::kService && object.name() == "kubernetes"))
    writer_.schedule();
}

// If it is damaged here, its repair is a change.
bool SettingsKeeper::is_record_readable() const {
  return context_.store.find(api::kConfigMap, api::kRecordNamespace, record_name_).has_value();
}

void SettingsKeeper::on_alarm(port::Timer&) {
  if (is_record_readable()) on_settings_(cluster_settings(context_.store, given_));
}

void SettingsKeeper::reconcile() {
  if (!is_record_readable()) return;
  const SettingsRecord stored = stored_settings(context_.store);
  const SettingsRecord wanted = with_own_options(stored, given_, context_.store);

  if (wanted == stored) return publish_for_agents(stored.values);
  if (!update_.is_running()) update_.start(record_name_);
}

Result<std::string> SettingsKeeper::revise(json::Node record) {
  if (!context_.store.get(api::kNamespace, {}, api::kRecordNamespace))
    return fail(Code::kUnavailable, "kube-system does not exist yet");
  const SettingsRecord stored = read_settings_record(record);
  const SettingsRecord wanted = with_own_options(stored, given_, context_.store);
  return wanted == stored ? std::string() : wanted.text();
}

void SettingsKeeper::on_updated(Result<> outcome) {
  writer_.continue_after(outcome);
}

void SettingsKeeper::publish_for_agents(const SettingValues& values) {
  const auto port = values.find(kVxlanPort);
  const api::ObjectRef service = context_.store.get(api::kService, "default", "kubernetes");
  if (port == values.end() || port->second.empty() || !service ||
      agent_settings(context_.store) == SettingValues{*port})
    return;
  json::Tree tree;
  tree.make_object()
      .object("metadata")
      .object("annotations")
      .set(kVxlanPortAnnotation, port->second[0]);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kService, "default", "kubernetes"};
  call.body = json::write(tree.root());
  call.expected_version = service->version();  // A server that lags must not undo a change.
  writer_.submit(std::move(call));
}

}  // namespace coracle::cluster
