// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/volume_receiver.h"

#include "archive/tree_walk.h"
#include "base/bytes.h"
#include "base/log.h"
#include "storage/api/replication.h"
#include "storage/node/volumes/nfs.h"

namespace coracle::nodeapi {
namespace {

using api::TransferPhase;

constexpr Duration kUploadBeginsWithin = seconds(60);
constexpr Duration kImportMemoryWait = seconds(30);  // An import must not replace data much later.
constexpr std::string_view kWaitingForMemory =
    "waiting for the memory that other transfers and backups of this node use";
constexpr size_t kLastPassesMax = 3;  // Each one stops the Pods.

// The cause is at the end of a message. File names need not be UTF-8, which an annotation must be.
std::string reportable(std::string_view message) {
  constexpr size_t kBytesMax = 600;
  std::string text(message.substr(message.size() - std::min(message.size(), kBytesMax)));
  for (char& c : text)
    c = c < ' ' || c > '~' ? '?' : c;
  return text;
}

}  // namespace

VolumeReceiver::VolumeReceiver(const VolumeHost& host, std::string volume)
    : host_(host),
      volume_(std::move(volume)),
      queue_(host.node.ports.queues.create_interruptible("volume-receive")),
      writer_(host.node.client,
              host.node.ports.clock,
              {{milliseconds(50), seconds(30)}},
              {this, &VolumeReceiver::after_report}) {
  memory_.open(host.node.ports.budget.memory, budget::reserved_owner(api::kVolumesPath));
}

void VolumeReceiver::reconcile() {
  VolumeView view = host_.view(volume_);
  const bool is_unknown = view.transfer.phase == TransferPhase::kUnknown;
  if (!view.transfer.needs_target() || view.transfer.to != host_.name()) view.transfer = {};
  if (view.transfer.id != transfer_.id || view.transfer.phase != transfer_.phase)
    enter(view.transfer);
  is_step_done_ = is_step_done_ || is_unknown;
  const bool has_memory = reserve_memory();
  if (job_.is_pending() || directory_.is_opening() || writer_.is_busy() || host_.now() < retry_at_)
    return;
  if (next_phase_ == TransferPhase::kStopping && !view.is_node_ready) {
    obstacle_ = "the target node is not ready";  // The controller would lift the lock at once.
    return;
  }
  if (next_phase_ == TransferPhase::kStopping && view.is_held_by_budget &&
      transfer_.kind == api::TransferKind::kMove)
    return;
  if (next_phase_ != TransferPhase::kNone) return report(*view.object);
  if (is_step_done_) return;
  if (!has_memory) {
    if (transfer_.kind != api::TransferKind::kMove && host_.now() - entered_ >= kImportMemoryWait)
      on_step_done(
          fail(Code::kTimeout, join({"gave up ", kWaitingForMemory, "; try again later"})));
    return;
  }
  if (path_.empty() || directory_.is_lost()) return directory_.open(volume_);
  if (const Result<> started = start_step(view); !started) on_step_done(started);
}

// The status shows the outcome from the start, and the command holds its archive back meanwhile.
bool VolumeReceiver::reserve_memory() {
  if (!transfer_.can_be_cancelled()) return memory_.try_resize(0);
  if (is_step_done_) return true;
  if (!memory_.try_resize(kWalkBytes)) {
    obstacle_ = kWaitingForMemory;
    return false;
  }
  if (obstacle_ == kWaitingForMemory) {
    obstacle_.clear();
    entered_ = host_.now();
  }
  return true;
}

void VolumeReceiver::enter(const api::VolumeTransfer& transfer) {
  if (transfer.id != transfer_.id) {
    has_live_copy_ = removes_claim_ = false;
    received_bytes_ = failed_last_passes_ = 0;
    obstacle_.clear();
    backoff_.reset();
  }
  job_.cancel();
  upload_.close();
  transfer_ = transfer;
  entered_ = host_.now();
  // A move that has fallen back waits, so that it does not stop the Pods again and again.
  retry_at_ = transfer.phase == TransferPhase::kCopying ? entered_ + backoff_.delay() : entered_;
  next_phase_ = TransferPhase::kNone;
  is_step_done_ = transfer.phase == TransferPhase::kVerified;
}

void VolumeReceiver::remove_moved_claim() {
  enter({});
  removes_claim_ = true;
}

// It succeeds without a job if the step must wait.
Result<> VolumeReceiver::start_step(const VolumeView& view) {
  const bool is_move = transfer_.kind == api::TransferKind::kMove;
  const bool is_copying = transfer_.phase == TransferPhase::kCopying;
  if (is_copying && !is_move && transfer_.source.empty() && !upload_.has_begun()) {
    if (host_.now() - entered_ < kUploadBeginsWithin) return {};
    return fail(Code::kTimeout, "the command was interrupted");
  }
  if (!is_copying && (transfer_.needs_target() || removes_claim_) && host_.is_in_use(volume_)) {
    obstacle_ = kWaitingForPods;
    return {};
  }
  if (obstacle_ == kWaitingForPods) obstacle_.clear();
  auto step = std::make_unique<ReceiveStep>();
  describe_volume(view, *step);
  if (transfer_.can_be_cancelled()) {
    if (view.is_movable ? path_ != host_.storage_path(volume_) : !view.is_served_here)
      return fail(Code::kBadRequest,
                  join({"the claim is not in the data directory of node ", host_.name()}));
    if (!std::exchange(has_live_copy_, false) && is_move && !is_copying)
      return fail(Code::kUnavailable, "the last pass was interrupted");
    if (is_move) TRY(find_source(*step));
    TRY(check_kept_source());
    step->version = view.object->version();
  }
  step->volume = volume_;
  step->path = path_;
  step->transfer = transfer_;
  step->removes_claim = removes_claim_ && !view.is_served_here;
  const node::KeptStore store(host_.node.ports.disk, host_.node.options);
  queue_->submit(job_, make_receive_job(store, queue_->context(), std::move(step), *this));
  return {};
}

void VolumeReceiver::describe_volume(const VolumeView& view, ReceiveStep& step) const {
  const node::AgentPorts& ports = host_.node.ports;
  json::Tree tree;
  const json::Node volume = view.object ? view.object->parse(tree) : json::Node();
  const json::Node spec = volume["spec"];
  step.is_replicated = view.object && api::is_replicated(*view.object);
  step.needs_directory = !view.is_movable && !step.is_replicated;
  step.is_in_place = spec["nfs"] || (spec["hostPath"] && view.is_served_here);
  if (!step.needs_directory) step.eviction = host_.node.options.eviction;
  step.replaced.id = node::kept_id(ports.random.next());
  step.replaced.reason = node::kKeptReplaced;
  step.replaced.owner = node::DirectoryOwner::of_volume(volume);
  step.replaced.owner.volume = volume_;
  step.replaced.kept_at = rfc3339_micro(ports.clock.corrected_wall());
  if (spec["nfs"]) step.replaced.share = node::nfs_share({{}, volume});
}

// A directory that has become that of a volume again is no longer free to take.
Result<> VolumeReceiver::check_kept_source() const {
  const std::string& source = transfer_.source;
  if (source.empty() || !host_.view(source).is_served_here) return {};
  return fail(Code::kConflict, join({"the directory ", source, " is in use by its volume"}));
}

Result<> VolumeReceiver::find_source(ReceiveStep& step) const {
  const api::ObjectRef source = host_.node.client.state().get(api::kNode, {}, transfer_.from);
  const port::NetworkState network = TRY(host_.network.read_state());
  json::Tree tree;
  const std::optional<node::ImagePeer> peer =
      node::reachable_peer(source ? source->parse(tree) : json::Node(), network);
  if (!peer)
    return fail(Code::kBadRequest,
                join({"node ", transfer_.from,
                      source ? " is behind NAT; use export and import" : " was deleted"}));
  step.source = peer->endpoint;
  step.tls.server_name = peer->name;
  step.tls.ca_pem = host_.ca_pem;
  step.tls.certificate_pem = host_.certificate.certificate_pem;
  step.tls.key_pem = host_.certificate.key_pem;
  step.tls.ignore_dates = true;  // This node's clock may be wrong.
  return {};
}

void VolumeReceiver::on_step_done(const Result<>& outcome) {
  const TransferPhase phase = transfer_.phase;
  if (phase == TransferPhase::kNone || phase == TransferPhase::kInstalling)
    host_.kept.on_data_kept();
  if (outcome) {
    obstacle_.clear();
    has_live_copy_ = phase == TransferPhase::kCopying;
    if (phase != TransferPhase::kNone)
      next_phase_ = static_cast<TransferPhase>(static_cast<int>(phase) + 1);
  } else {
    retry_at_ = host_.now() + backoff_.next();
    note_obstacle(outcome.error());
    const bool resumes = may_resume(outcome.error());
    if (phase == TransferPhase::kInstalling || (resumes && phase == TransferPhase::kCopying))
      return;
    if (phase != TransferPhase::kNone)
      next_phase_ = resumes ? TransferPhase::kCopying : TransferPhase::kFailed;
    if (!resumes) transfer_.error = obstacle_;
    retry_at_ = host_.now();
  }
  is_step_done_ = true;
  reconcile();
}

bool VolumeReceiver::may_resume(const Error& error) {
  if (transfer_.phase == TransferPhase::kStopping) ++failed_last_passes_;
  return transfer_.kind == api::TransferKind::kMove && failed_last_passes_ < kLastPassesMax &&
         (error.code == Code::kUnavailable || error.code == Code::kTimeout);
}

void VolumeReceiver::note_obstacle(const Error& error) {
  const std::string message = reportable(error.message);
  if (message != logged_error_)
    LOG(kWarn, "nodeapi: cannot transfer a volume", kv("volume", volume_), kv("error", message));
  logged_error_ = obstacle_ = message;
}

void VolumeReceiver::report(const api::Object& volume) {
  api::VolumeTransfer next = transfer_;
  next.phase = next_phase_;
  json::Tree tree;
  api::write_transfer(tree.make_object(), next);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kPersistentVolume, {}, volume_};
  call.body = json::write(tree.root());
  call.expected_version = volume.version();
  writer_.submit(std::move(call), [this](Result<api::ObjectRef> answer) {
    if (answer || answer.error().code == Code::kConflict) return;
    if (answer.error().code == Code::kForbidden) answer.error().message += "; upgrade all servers";
    note_obstacle(std::move(answer).error().with("cannot record the next phase"));
  });
}

// After a success, the change of the volume may still be on its way.
void VolumeReceiver::after_report() {
  if (writer_.failure() || next_phase_ == TransferPhase::kNone) reconcile();
}

void VolumeReceiver::on_directory_opened(const Result<std::string>& path) {
  if (!path) return on_step_done(path.error());
  path_ = *path;
  reconcile();
}

void VolumeReceiver::on_received(size_t bytes, std::string_view obstacle) {
  received_bytes_ += bytes;
  obstacle_ = reportable(obstacle);
}

Result<> VolumeReceiver::begin_upload(std::string_view id, http::Response& response) {
  if (id != transfer_.id || transfer_.phase != TransferPhase::kCopying ||
      transfer_.kind == api::TransferKind::kMove || !transfer_.source.empty() ||
      upload_.has_begun())
    return fail(Code::kConflict, "no import waits for an archive");
  TRY(upload_.begin(response));
  reconcile();
  return {};
}

void VolumeReceiver::write_status(json::Node status) const {
  status.set("id", transfer_.id);
  status.set("receivedBytes", static_cast<int64_t>(received_bytes_));
  status.set("obstacle", obstacle_);
}

}  // namespace coracle::nodeapi
