// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/volume_handler.h"

#include "api/certificate_signers.h"
#include "api/credential_records.h"
#include "base/bytes.h"
#include "base/search.h"
#include "cluster/status_answer.h"
#include "storage/api/replication.h"
#include "storage/handler/staging.h"
#include "storage/handler/volume_receiver.h"
#include "storage/handler/volume_sender.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kTransferTick = milliseconds(500);
constexpr Duration kSenderLinger = seconds(5);  // The command asks why its export has failed.
constexpr size_t kSyncRequestBytesMax = 8192;

std::string query_value(const http::Request& request, std::string_view wanted) {
  for (const auto& [name, value] : http::parse_query(request.query)) {
    if (name == wanted) return value;
  }
  return {};
}

Error volume_error(Code code, const char* message) {
  return fail(code, message);
}

Error not_entitled() {
  return volume_error(Code::kForbidden,
                      "forbidden: only servers and the target of a move may access a claim");
}

}  // namespace

VolumeHandler::VolumeHandler(const VolumeHost& host)
    : host_(host),
      timer_(host.node.ports.clock.timer(*this)) {
  subscription_ += host_.node.client.subscribe({this, &VolumeHandler::on_change});
  api::for_each(host_.node.client.state(), api::kPersistentVolume, {},
                [this](const api::ObjectRef& volume) {
                  on_change({api::ChangeType::kAdded, 0, {}, volume});
                  clean_up_failed_import(*volume);
                });
  timer_->arm(host_.now());
}

VolumeHandler::~VolumeHandler() = default;

void VolumeHandler::on_request(http::Request&& request, http::Response& response) {
  if (const Result<> begun = route(request, response); !begun)
    cluster::answer_status(response, begun.error());
}

Result<> VolumeHandler::route(http::Request& request, http::Response& response) {
  const std::vector<std::string_view> parts = split(request.path, '/');
  const std::string_view action = parts.size() == 4 ? parts[3] : "";
  const bool is_sync = action == kEntriesRequest || action == kBlocksRequest;
  const std::string& client = request.peer.common_name;
  if (!request.peer.verified ||
      (client != api::kServersAsClient && (!is_sync || api::certified_node(client).empty())))
    return not_entitled();
  const bool is_get = has_word("status,contents,kept", ',', action);
  if ((!is_get && !is_sync && action != "upload" && action != "discard") ||
      request.method != (is_get ? "GET" : "POST"))
    return volume_error(Code::kNotFound, "path not found");
  const std::string name(parts[2]);
  const VolumeView view = host_.view(name);
  if (is_sync) TRY(admit_target(request, view));
  TRY(response.vouch(budget::reserved_owner(client)));
  if (action == "kept") return inventory_.list_kept(query_value(request, "continue"), response);
  if (action == "discard") return inventory_.discard(name, response);
  if (action == "contents") return inventory_.describe(name, response);
  Volume& volume = activate(name);
  if (action == "status") {
    json::Tree tree;
    const json::Node status = tree.make_object();
    if (volume.receiver != nullptr) volume.receiver->write_status(status);
    response.answer(200, "application/json", json::write(status));
    return {};
  }
  if (action == "upload") {
    if (volume.receiver == nullptr || request.header("upgrade") != api::kUploadProtocol)
      return volume_error(Code::kConflict, "no import waits for an archive");
    return volume.receiver->begin_upload(query_value(request, "id"), response);
  }
  if (!view.unsupported_type.empty())
    return fail(Code::kBadRequest, join({view.unsupported_type, " volumes are not supported"}));
  if (!view.is_served_here || view.is_released)
    return volume_error(Code::kNotFound, "the volume is not on this node");
  if (view.transfer.phase == api::TransferPhase::kInstalling || !host_.node.is_confirmed)
    return volume_error(Code::kUnavailable, "the claim is not ready on its node; try again later");
  if (volume.sender == nullptr) volume.sender = std::make_unique<VolumeSender>(host_, name);
  volume.sender_used = host_.now();
  return volume.sender->begin(action, std::move(request.body), response);
}

// With the target's version of the volume, this node has seen the same lock, and not an earlier
// one.
Result<> VolumeHandler::admit_target(const http::Request& request, const VolumeView& view) {
  const api::VolumeTransfer& move = view.transfer;
  if (!view.object ||
      view.object->version() < parse_unsigned(query_value(request, "version")).value_or(0) ||
      !host_.node.is_confirmed)
    return volume_error(Code::kConflict, "waiting for the state of the cluster");
  const std::string& client = request.peer.common_name;
  if (move.kind != api::TransferKind::kMove || !move.can_be_cancelled() ||
      move.from != host_.name() ||
      (client != api::kServersAsClient && api::certified_node(client) != move.to) ||
      request.body.size() > kSyncRequestBytesMax)
    return not_entitled();
  if (query_value(request, "phase") != api::phase_name(move.phase))
    return volume_error(Code::kUnavailable, "the move is in another phase");
  if (move.phase == api::TransferPhase::kCopying) return {};
  const std::string name(view.object->name());
  if (!view.is_locked) return volume_error(Code::kBadRequest, "the lock of the volume was removed");
  if (host_.is_in_use(name)) return volume_error(Code::kConflict, kWaitingForPods);
  activate(name).final_move = move.id;
  return {};
}

VolumeHandler::Volume& VolumeHandler::activate(std::string_view name) {
  if (!timer_->armed()) timer_->arm(host_.now() + kTransferTick);
  return volumes_[std::string(name)];
}

VolumeReceiver& VolumeHandler::receiver_of(const std::string& name) {
  std::unique_ptr<VolumeReceiver>& receiver = activate(name).receiver;
  if (receiver == nullptr) receiver = std::make_unique<VolumeReceiver>(host_, name);
  return *receiver;
}

void VolumeHandler::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_volume = &object.kind() == &api::kPersistentVolume;
  if (is_volume && contains(object.text(), api::kTransferAnnotation)) {
    activate(object.name());
    needs_scan_ = true;
  }
  if (is_volume ? !volumes_.empty() : needs_scan_ && !timer_->armed()) timer_->arm(host_.now());
}

// A state that is only remembered may be older than the directories.
void VolumeHandler::on_alarm(port::Timer&) {
  if (host_.node.is_confirmed) {
    for (auto each = volumes_.begin(); each != volumes_.end();)
      each = reconcile(each->first, each->second) ? std::next(each) : volumes_.erase(each);
    if (volumes_.empty() && !scan_.is_pending() && std::exchange(needs_scan_, false))
      find_leftovers();
  }
  if (!volumes_.empty())
    timer_->arm(host_.now() + (host_.node.is_confirmed ? kTransferTick : seconds(5)));
}

bool VolumeHandler::reconcile(const std::string& name, Volume& volume) {
  const VolumeView view = host_.view(name);
  const api::VolumeTransfer& transfer = view.transfer;
  if (transfer.needs_target() && transfer.to == host_.name()) receiver_of(name);
  if (transfer.is_installed() && transfer.id == volume.final_move)
    receiver_of(name).remove_moved_claim();
  if (!transfer.needs_target()) volume.final_move.clear();
  if (volume.receiver != nullptr) {
    volume.receiver->reconcile();
    if (volume.receiver->is_finished()) volume.receiver.reset();
  }
  if (volume.sender != nullptr) {
    if (!volume.sender->is_idle() ||
        (transfer.can_be_cancelled() && transfer.kind == api::TransferKind::kMove))
      volume.sender_used = host_.now();
    if (host_.now() - volume.sender_used > kSenderLinger) volume.sender.reset();
  }
  return volume.sender != nullptr || volume.receiver != nullptr || !volume.final_move.empty();
}

void VolumeHandler::find_leftovers() {
  auto list = [&disk = host_.node.ports.disk, path = host_.node.options.storage_directory()] {
    return disk.list(path);
  };
  const auto take = [this](const Result<std::vector<std::string>>& entries) {
    if (!entries) return;
    for (const std::string& entry : *entries)
      take_leftover(entry);
  };
  host_.node.ports.volume_queue().submit(
      scan_, port::make_job(port::IfCancelled::kSkip, std::move(list), take));
}

// node::KeptData sees to the other directories that no volume points to.
void VolumeHandler::take_leftover(const std::string& entry) {
  const std::string name = entry.substr(0, entry.find('.'));
  if (name.starts_with("pvc-") && !volumes_.contains(name) && entry == join({name, kStagingSuffix}))
    receiver_of(name).reconcile();
}

// A power cut may have left its copy in a place that the scan of the data directory does not see.
void VolumeHandler::clean_up_failed_import(const api::Object& volume) {
  if (!contains(volume.text(), api::kTransferAnnotation) || api::is_replicated(volume)) return;
  const std::string name(volume.name());
  const api::VolumeTransfer transfer = host_.view(name).transfer;
  if (transfer.phase == api::TransferPhase::kFailed && transfer.to == host_.name())
    receiver_of(name);
}

void VolumeHandler::on_gone(http::Response& response) {
  inventory_.on_gone(response);
  for (auto& [name, volume] : volumes_) {
    if (volume.sender != nullptr) volume.sender->on_gone(response);
    if (volume.receiver != nullptr) volume.receiver->on_gone(response);
  }
}

}  // namespace coracle::nodeapi
