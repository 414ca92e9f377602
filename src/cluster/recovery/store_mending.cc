// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/store_mending.h"

#include "api/conditions.h"
#include "api/kind.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/member_file.h"
#include "config/release.h"
#include "port/save.h"
#include "store/backup/fence.h"
#include "store/disk/damage.h"

namespace coracle::cluster {

namespace {

constexpr Duration kTellAfter = seconds(1);
constexpr Duration kLookAgain = minutes(10);
constexpr size_t kDamagedMax = 256;
constexpr std::string_view kCondition = "StoreDamaged";

// On the only server.
std::string_view remedy_for(const std::string& key) {
  const api::Kind* kind = api::parse_storage_key(key).kind;
  if (kind == &api::kPersistentVolumeClaim)
    return "`coracle restore` a backup, or set the reclaim policy of the claim's volume to Retain "
           "and then delete and recreate the claim";
  return "`coracle restore` a backup, or delete and recreate the object, which also deletes what "
         "it owns";
}

}  // namespace

StoreMending::StoreMending(Parts parts)
    : parts_(std::move(parts)),
      timer_(parts_.machine.clock().timer(*this)),
      recorder_(parts_.client,
                parts_.machine.clock(),
                parts_.machine.random(),
                {"coracle", parts_.node_name}) {
  subscription_ +=
      parts_.store.membership().subscribe_to_standing({this, &StoreMending::on_standing});
  subscription_ +=
      parts_.store.membership().subscribe_to_damaged_rows({this, &StoreMending::on_row_damaged});
  const Result<std::string> written = parts_.machine.disk().read_file(data_dir() + kMemberFile);
  if (written) member_text_ = *written;
  secrets_key_digest_ = newest_secrets_key_digest(parts_.machine.disk(), data_dir());
  write_member_file();
  replaced_ = store::is_aside(parts_.directory, parts_.machine.disk());
  rebuilt_ = parts_.store.figures().rebuilt;
  const api::ObjectRef node = parts_.store.get(api::kNode, {}, parts_.node_name);
  json::Tree tree;
  const bool told = node && api::is_condition_true(node->parse(tree)["status"], kCondition);
  const bool has_news = replaced_ || rebuilt_;
  if (has_news || told)
    timer_->arm(parts_.machine.clock().now() + (has_news ? kTellAfter : kLookAgain));
}

void StoreMending::on_standing() {
  const store::Standing standing = parts_.store.membership().standing();
  if (standing.removed) {
    fence_check_.cancel();
    const auto read = [&disk = parts_.machine.disk(), directory = parts_.directory] {
      return store::check_not_fenced(directory, disk);
    };
    const auto end_if_fenced = [this](const Result<>& fenced) {
      if (!fenced) report_unusable(fenced.error());
    };
    // The store writes its fence on this queue.
    return parts_.machine.queue(port::QueueName::kDatabase)
        .submit(fence_check_, port::make_job(port::IfCancelled::kSkip, read, end_if_fenced));
  }
  if (standing.failed && !standing.damaged) return;  // daemon/server/store_failure_watch.h
  if (!standing.damaged) return write_member_file();
  report_unusable(fail(Code::kCorrupt, "the store is damaged; restart this server to repair it"));
}

void StoreMending::report_unusable(Error error) {
  if (parts_.on_unusable.is_pending()) parts_.on_unusable.complete(std::move(error));
}

std::string StoreMending::data_dir() const {
  return parts_.directory.substr(0, parts_.directory.rfind('/'));
}

void StoreMending::write_member_file() {
  const store::Membership& membership = parts_.store.membership();
  MemberFile file =
      member_file_of({membership.cluster(), membership.standing().self, membership.members()});
  file.secrets_key_digest = secrets_key_digest_;
  file.build = build_name();
  std::string text = file.text();
  if (text == member_text_) return;
  member_text_ = std::move(text);
  const auto report = [](const Result<>& saved) {
    if (!saved)
      LOG(kWarn, "cluster: cannot record the other members", kv("error", saved.error().message));
  };
  parts_.machine.queue(port::QueueName::kNodeState)
      .submit(port::make_save_job(parts_.machine.disk(), data_dir() + kMemberFile, member_text_,
                                  report));
}

void StoreMending::on_row_damaged(const std::string& key) {
  const api::ObjectRef node = parts_.store.get(api::kNode, {}, parts_.node_name);
  if (!node || damaged_.size() >= kDamagedMax || !damaged_.insert(key).second) return;
  const bool alone = parts_.store.membership().members().size() == 1;
  const std::string_view remedy =
      alone ? remedy_for(key) : "it will be restored from the other servers";
  if (alone)
    LOG(kError, "cluster: an object is damaged", kv("path", parts_.directory + "/state.db"),
        kv("key", key), kv("remedy", remedy));
  tell(*node, kCondition,
       join({"This server's database has a damaged copy of ", key, ": ", remedy}));
}

void StoreMending::on_alarm(port::Timer&) {
  if (replaced_) {
    replaced_ = !tell_replaced();
    if (replaced_) timer_->arm(parts_.machine.clock().now() + kTellAfter);
    return;
  }
  if (rebuilt_) return report_rebuild();
  std::erase_if(damaged_, [this](const std::string& key) { return can_read(key); });
  if (damaged_.empty())
    return set_condition("False", "StoreIntact", "All objects are readable again");
  timer_->arm(parts_.machine.clock().now() + kLookAgain);
}

void StoreMending::report_rebuild() {
  const api::ObjectRef node = parts_.store.get(api::kNode, {}, parts_.node_name);
  if (!node || parts_.store.membership().standing().leader == raft::kNobody)
    return timer_->arm(parts_.machine.clock().now() + kTellAfter);
  rebuilt_ = false;
  if (!damaged_.empty()) return timer_->arm(parts_.machine.clock().now() + kLookAgain);
  tell(*node, "StoreRebuilt",
       "The database of this server was damaged, and was rebuilt from its rows; check the disk");
}

bool StoreMending::can_read(const std::string& key) const {
  const api::StoredName name = api::parse_storage_key(key);
  return name.kind == nullptr || parts_.store.find(*name.kind, name.ns, name.name);
}

void StoreMending::tell(const api::Object& node, std::string_view reason, const std::string& what) {
  recorder_.warning(node, reason, what);
  set_condition("True", reason, what);
  timer_->arm(parts_.machine.clock().now() + kLookAgain);
}

void StoreMending::set_condition(std::string_view status,
                                 std::string_view reason,
                                 std::string_view message) {
  json::Tree tree;
  const json::Node patch = tree.make_object();
  api::set_condition(patch.object("status"), {kCondition, status, reason, std::string(message)},
                     parts_.machine.clock().wall());
  api::Call call;
  call.verb = api::CallVerb::kStrategicMergePatch;
  call.key = {&api::kNode, {}, parts_.node_name};
  call.subresource = api::Subresource::kStatus;
  call.body = json::write(patch);
  condition_ = std::move(call);
  writer_.schedule_now();
}

// The Node of a server without an agent does not exist.
void StoreMending::write_condition() {
  if (!condition_) return;
  writer_.submit(
      *condition_, [this, sent = condition_->body](const Result<api::ObjectRef>& answer) {
        if ((answer || answer.error().code == Code::kNotFound) && condition_->body == sent)
          condition_.reset();
      });
}

bool StoreMending::tell_replaced() {
  const store::Membership& membership = parts_.store.membership();
  const store::Standing standing = membership.standing();
  const api::ObjectRef node = parts_.store.get(api::kNode, {}, parts_.node_name);
  if (!node || standing.leader == raft::kNobody) return false;
  for (const store::Member& member : membership.members()) {
    if (member.id != standing.self || member.role != store::MemberRole::kVoter) continue;
    tell(*node, "StoreReplaced",
         join({"The store of this server was damaged; it rejoined as member ",
               std::to_string(standing.self), " and was rebuilt from the other servers"}));
    const auto remove = [&disk = parts_.machine.disk(), directory = parts_.directory] {
      return store::forget_aside(directory, disk);
    };
    parts_.machine.queue(port::QueueName::kNodeState)
        .submit(port::make_job(port::IfCancelled::kRun, remove, [](const Result<>&) {}));
    return true;
  }
  return false;
}

}  // namespace coracle::cluster
