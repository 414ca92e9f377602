// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/reboot_handler.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "cluster/agentless.h"
#include "control/health.h"
#include "json/tree.h"

namespace coracle::control {

namespace {

constexpr Duration kReleaseRetry = seconds(1);
constexpr std::string_view kUnlocked = R"({"server":""})";

}  // namespace

class RebootHandler::Command final : cluster::RecordUpdate::Editor {
 public:
  enum class Action : uint8_t { kLock, kUnlock, kReleaseAfterBoot };

  // Without a token nobody waits for the answer.
  Command(RebootHandler& owner, std::optional<uint64_t> token, Action action, std::string server)
      : owner_(owner),
        token_(token),
        action_(action),
        server_(std::move(server)),
        update_(owner.context_, *this) {
    update_.start(owner.record_name_);
  }

 private:
  Result<std::string> revise(json::Node record) override {
    const std::string_view holder = record["server"].string();
    if (action_ == Action::kReleaseAfterBoot)
      return std::string(owner_.is_of_previous_boot(record) ? kUnlocked : "");
    if (holder != server_ && owner_.is_held(record))
      return fail(Code::kConflict,
                  join({"server \"", holder,
                        "\" is rebooting; wait until it is healthy again, or run `coracle node "
                        "cancel-reboot ",
                        holder, "`"}));
    if (action_ == Action::kUnlock) return std::string(holder.empty() ? "" : kUnlocked);
    json::Tree tree;
    const json::Node lock = tree.make_object();
    lock.set("server", std::string_view(server_));
    lock.set("bootID", std::string_view(owner_.self_.boot_id));
    return json::write(lock);
  }

  void on_updated(Result<> outcome) override {
    if (token_)
      owner_.replies_.answer(*token_,
                             outcome ? Result<std::string>(std::string()) : outcome.error());
    owner_.commands_.remove_if([this](const Command& each) { return &each == this; });
  }

  RebootHandler& owner_;
  const std::optional<uint64_t> token_;
  const Action action_;
  const std::string server_;
  cluster::RecordUpdate update_;
};

RebootHandler::RebootHandler(const cluster::CredentialContext& context,
                             ControlReplies& replies,
                             Self self)
    : context_(context),
      replies_(replies),
      self_(std::move(self)),
      record_name_(api::record_name("lock", "reboot")),
      timer_(context.clock.timer(*this)) {
  subscription_ += context_.store.subscribe({this, &RebootHandler::on_change});
  timer_->arm(context_.clock.now());
}

RebootHandler::~RebootHandler() = default;

bool RebootHandler::take(uint64_t token, const std::vector<std::string>& words) {
  if (words.size() < 2 || words[0] != "reboot") return false;
  if (words[1] == "servers") {
    replies_.answer(token, other_servers_json());
  } else if (words[1] == "lock") {
    commands_.emplace_back(*this, token, Command::Action::kLock, self_.name);
  } else if (words[1] == "unlock") {
    commands_.emplace_back(*this, token, Command::Action::kUnlock,
                           words.size() > 2 ? words[2] : self_.name);
  } else {
    return false;
  }
  return true;
}

std::string RebootHandler::other_servers_json() const {
  json::Tree tree;
  const json::Node answer = tree.make_object();
  answer.set("ca", std::string_view(context_.identity.ca_bundle));
  const json::Node servers = answer.array("servers");
  const store::Membership& membership = context_.store.membership();
  for (const store::Member& member : membership.members()) {
    if (member.id == membership.standing().self) continue;
    const json::Node server = servers.append_object();
    server.set("name", std::string_view(member.name));
    server.set("address", std::string_view(member.api_address));
  }
  return json::write(answer);
}

// A server that fell back to a release without this lock does not release it, so its Node counts.
bool RebootHandler::is_held(json::Node record) const {
  const std::string_view holder = record["server"].string();
  const std::vector<store::Member>& members = context_.store.membership().members();
  if (std::ranges::find(members, holder, &store::Member::name) == members.end()) return false;
  const api::ObjectRef node = context_.store.get(api::kNode, {}, holder);
  if (!node || cluster::is_agentless(context_.store, holder)) return true;
  json::Tree tree;
  const std::string_view boot_id = node->parse(tree)["status"]["nodeInfo"]["bootID"].string();
  return boot_id == record["bootID"].string() ||
         !check_node_health(context_.store, holder, boot_id);
}

bool RebootHandler::is_of_previous_boot(json::Node record) const {
  return record["server"].string() == self_.name && record["bootID"].string() != self_.boot_id;
}

void RebootHandler::on_change(const api::Change& change) {
  if (change.after->name() == record_name_) timer_->arm(context_.clock.now());
}

void RebootHandler::on_alarm(port::Timer&) {
  json::Tree tree;
  const api::ObjectRef stored =
      context_.store.get(api::kConfigMap, api::kRecordNamespace, record_name_);
  if (!is_of_previous_boot(api::parse_record(stored, tree))) return;
  timer_->arm(context_.clock.now() + kReleaseRetry);
  if (!commands_.empty()) return;
  if (self_.has_agent && !check_node_health(context_.store, self_.name, self_.boot_id)) return;
  commands_.emplace_back(*this, std::nullopt, Command::Action::kReleaseAfterBoot, self_.name);
}

}  // namespace coracle::control
