// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/node_handler.h"

#include "api/certificate_signers.h"
#include "archive/ancestors.h"
#include "backup/api/backup.h"
#include "backup/api/claim_settings.h"
#include "backup/api/mounts.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "cluster/status_answer.h"
#include "port/may_exist.h"

namespace coracle::backup {
namespace {

constexpr size_t kExportsPerVolumeMax = 4;
constexpr Duration kAdoptionTime = seconds(3);  // Hooks need the sandboxes of the earlier daemon.

std::string_view action_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

}  // namespace

NodeHandler::NodeHandler(const nodeapi::VolumeHost& host,
                         const node::PodTable& pods,
                         port::Freezer& freezer)
    : host_(host),
      context_{host_, pods, freezer, *this},
      timer_(host.node.ports.clock.timer(*this)) {
  subscription_ += host_.node.client.subscribe({this, &NodeHandler::on_change});
  std::vector<ClaimUser> users = PodPause::take_interrupted(host_.node, freezer);
  if (users.empty()) return;
  interrupted_ =
      std::make_unique<PodPause>(host_.node, pods, std::move(users),
                                 [this](const Result<>& outcome) { on_hooks_done(outcome); });
  timer_->arm(host_.now() + kAdoptionTime);
}

bool NodeHandler::takes(std::string_view path) const {
  const std::string_view action = action_of(path);
  return action == kBackupRequest || action == kArchiveRequest || action == kExportErrorRequest ||
         action == kMountDepthRequest;
}

void NodeHandler::on_request(http::Request&& request, http::Response& response) {
  if (const Result<> begun = route(request, response); !begun)
    cluster::answer_status(response, with_reason(begun.error(), kBackupFailed));
}

Result<> NodeHandler::route(const http::Request& request, http::Response& response) {
  if (!request.peer.verified || request.peer.common_name != api::kServersAsClient)
    return fail(Code::kForbidden,
                "forbidden: only servers and the target of a move may access a claim");
  const std::vector<std::string_view> parts = split(request.path, '/');
  const std::string_view action = parts.back();
  if (parts.size() != 4 || request.method != (action == kBackupRequest ? "POST" : "GET"))
    return fail(Code::kNotFound, "path not found");
  // A share of their own, because they last long, and the servers ask for metrics under that name
  // too.
  TRY(response.vouch(budget::reserved_owner(request.peer.common_name + "/backups")));
  const std::string volume(parts[2]);
  if (action == kExportErrorRequest) {
    response.answer(200, "text/plain", export_error_.first == volume ? export_error_.second : "");
    return {};
  }
  if (action == kMountDepthRequest) {
    answer_mount_depth(volume, response);
    return {};
  }
  if (action == kArchiveRequest) return begin_export(volume, request.query, response);
  HttpReply& reply = replies_.emplace_back(*this, response);
  Result<Handle> step = submit(request.body, {&reply, &HttpReply::on_reply});
  if (!step) {
    replies_.pop_back();
    return step.error();
  }
  reply.step = std::move(*step);
  return {};
}

// The answer is the mount depth, a space, and the number of names in the resolved path.
void NodeHandler::answer_mount_depth(const std::string& volume, http::Response& response) {
  const api::ObjectRef object = host_.view(volume).object;
  json::Tree tree;
  const auto check = [&disk = host_.node.ports.disk,
                      path = object ? named_directory(object->parse(tree)) : ""] {
    std::string existing = path;  // A new disk does not have the claim's directory yet.
    while (!existing.empty() && !port::may_exist(disk, existing))
      existing.resize(std::min(existing.rfind('/'), existing.size() - 1));
    const Result<uint64_t> depth = mount_depth(disk, existing + "/");
    const auto ancestors = node::ancestors_of(disk, existing + "/");
    const auto missing = static_cast<size_t>(std::ranges::count(path.substr(existing.size()), '/'));
    return join({std::to_string(depth ? *depth : 0), " ",
                 std::to_string(ancestors ? ancestors->size() - 1 + missing : kMountDepthMax)});
  };
  HttpReply& reply = replies_.emplace_back(*this, response);
  host_.node.ports.volume_queue().submit(
      reply.job, port::make_job(port::IfCancelled::kSkip, check,
                                [&reply](std::string text) { reply.on_reply(std::move(text)); }));
}

void NodeHandler::HttpReply::on_reply(Result<std::string>&& reply) {
  http::Response& to = response;
  owner_.replies_.remove_if([this](const HttpReply& each) { return &each == this; });
  if (reply)
    to.answer(200, "application/octet-stream", *reply);
  else
    cluster::answer_status(to, with_reason(reply.error(), kBackupFailed));
}

// One server at a time writes backups, and one after another. So a new session replaces the others.
Result<Handle> NodeHandler::submit(std::string_view request, StepReply reply) {
  nodeapi::FieldReader fields(request);
  const uint64_t id = fields.number();
  const uint64_t sequence = fields.number();
  auto session = std::ranges::find(backups_, id, &BackupSession::id);
  if (session == backups_.end() && sequence == 0) {
    for (BackupSession& other : backups_)
      other.cancel();
    session = backups_.emplace(backups_.end(), context_, id);
  }
  if (session == backups_.end() || session->capture().is_cancelled())
    return fail(Code::kUnavailable, "the node has restarted or begun another backup");
  return session->submit(sequence, fields, std::move(reply));
}

Result<> NodeHandler::begin_export(const std::string& volume,
                                   std::string id,
                                   http::Response& response) {
  size_t count = 0;
  for (ExportSession& each : exports_) {
    if (each.capture().is_cancelled() || each.volume() != volume) continue;
    if (!id.empty() && each.id() == id) return each.attach(response);
    ++count;
  }
  if (count >= kExportsPerVolumeMax)
    return fail(Code::kTooManyRequests, "too many clients are reading this claim; try again later");
  export_error_ = {};
  return exports_.emplace_back(context_, volume, std::move(id)).begin(response);
}

void NodeHandler::on_drained(http::Response& response) {
  for (ExportSession& session : exports_)
    session.on_drained(response);
}

void NodeHandler::on_gone(http::Response& response) {
  for (ExportSession& session : exports_)
    session.on_gone(response);
  const auto reply = std::ranges::find_if(
      replies_, [&](const HttpReply& each) { return &each.response == &response; });
  if (reply != replies_.end()) replies_.erase(reply);
}

void NodeHandler::on_session_ended() {
  if (!timer_->armed()) timer_->arm(host_.now());
}

void NodeHandler::on_export_failed(const std::string& volume, const Error& error) {
  LOG(kWarn, "backup: cannot export a volume", kv("volume", volume), kv("error", error.message));
  export_error_ = {volume, error.message};
}

bool NodeHandler::is_pod_paused(const std::string& uid) const {
  const auto has_paused = [&](const auto& session) { return session.capture().has_paused(uid); };
  return interrupted_ != nullptr || std::ranges::any_of(backups_, has_paused) ||
         std::ranges::any_of(exports_, has_paused);
}

void NodeHandler::on_hooks_done(const Result<>&) {
  are_hooks_done_ = true;
  on_session_ended();
}

void NodeHandler::on_alarm(port::Timer&) {
  if (are_hooks_done_) interrupted_.reset();
  if (interrupted_ != nullptr && !std::exchange(has_resumed_, true))
    interrupted_->run_hooks(HookPhase::kPost);
  const auto is_finished = [](const auto& session) { return session.capture().is_finished(); };
  backups_.remove_if(is_finished);
  exports_.remove_if(is_finished);
}

void NodeHandler::on_change(const api::Change& change) {
  if (change.type != api::ChangeType::kDeleted || &change.after->kind() != &api::kPersistentVolume)
    return;
  auto remove = [&disk = host_.node.ports.disk,
                 path = join({manifest_directory(host_.node.options.data_directory), "/",
                              change.after->name()})] { return disk.remove(path); };
  host_.node.ports.volume_queue().submit(
      port::make_job(port::IfCancelled::kRun, std::move(remove), [](const Result<>&) {}));
}

}  // namespace coracle::backup
