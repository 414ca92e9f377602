// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/container_starter.h"

#include <algorithm>
#include <utility>

#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "image/api/stop_signal.h"
#include "node/api/status.h"
#include "node/device/devices.h"
#include "node/logs/log_buffers.h"
#include "node/logs/log_links.h"

namespace coracle::node {

namespace {

constexpr Duration kShowBackOffAfter = seconds(2);
constexpr std::string_view kDevicesPending = "ContainerCreating";
constexpr std::string_view kDeviceUnavailable = "DeviceUnavailable";

bool waits_for_image(const ContainerState& state) {
  return state.waiting_reason == "ErrImagePull" || state.waiting_reason == "ImagePullBackOff" ||
         state.waiting_reason == "ErrImageNeverPull" || state.waiting_reason == kSignatureFailure;
}

std::string back_off_text(int64_t pause) {
  return pause < 60 ? std::to_string(pause) + "s"
                    : join({std::to_string(pause / 60), "m", std::to_string(pause % 60), "s"});
}

// A Pod that was over before this agent saw it has no files here either.
UsedImages::Origin origin_of(const PodRecord& record) {
  const bool is_new = record.since.empty() && (record.phase == Phase::kNew || record.foreign);
  return is_new ? UsedImages::Origin::kNew : UsedImages::Origin::kAdopted;
}

}  // namespace

ContainerStarter::ContainerStarter(PodContext& context,
                                   NodeImages& images,
                                   PodSandbox& sandbox,
                                   PodStorage& storage,
                                   PodResizer& resizer,
                                   const PodVolumes& volumes)
    : context_(context),
      node_images_(images),
      sandbox_(sandbox),
      storage_(storage),
      resizer_(resizer),
      volumes_(volumes),
      images_(
          node_.client,
          node_.ports.clock,
          node_images_,
          {node_.ports.disk, node_.ports.volume_queue(), context.directory(), origin_of(record_)},
          *this) {}

// --- A start

// True if the record has moved on. The first call submits a job, and a later one uses its result.
bool ContainerStarter::start(size_t index, json::Node pod) {
  const ContainerState& state = record_.containers[index];
  ASSERT(!state.alive());
  if (!prepared_start_ || prepared_start_->container != state.name)
    return !is_preparing() && prepare_start(index, pod);
  PreparedStart prepared = *std::exchange(prepared_start_, std::nullopt);
  if (prepared.sandbox == sandbox_.generation() &&
      prepared.image == containers_of(pod)[index].node["image"].string())
    finish_start(index, pod, std::move(prepared));
  return true;
}

bool ContainerStarter::prepare_start(size_t index, json::Node pod) {
  json::Tree in_force;
  pod = resizer_.with_resources_in_force(pod, in_force);
  ContainerState& state = record_.containers[index];
  const ContainerSpec spec = containers_of(pod)[index];
  if (state.image != spec.node["image"].string())
    state.back_off = state.image_back_off = kContainerBackoff;
  state.image = spec.node["image"].string();
  state.show_back_off_at = {};
  const std::optional<int> live_max = sandbox_.runtime().live_containers_max();
  if (live_max && std::ranges::count_if(record_.containers, &ContainerState::alive) >= *live_max) {
    refuse_start(state, "CreateContainerError",
                 join({"the Pod has reached the limit of ", std::to_string(*live_max),
                       " running containers"}));
    return true;
  }
  const EnsuredImages ensured = images_.ensure(pod, spec.node);
  state.pulling = ensured.state == EnsuredImages::State::kPulling;
  if (state.pulling) {
    state.not_before = context_.now();  // the end of the pull is acted on at once
    return true;
  }
  if (ensured.state == EnsuredImages::State::kFailed) {
    refuse_image(state, ensured);
    return true;
  }
  const int64_t attempt = state.ended ? restart_count(pod, record_, state) + 1 : state.attempt;
  if (!has_devices(state, pod, spec.node, join({state.name, "-", std::to_string(attempt)})))
    return true;
  PreparedStart start{state.name, state.image, resources_text(spec.node), attempt,
                      sandbox_.generation()};
  start.pending = sandbox_.new_container();
  start.pod_resources = pod_resources_text(pod);
  for (const auto& [reference, image] : ensured.images)
    start.images.emplace(reference, *image);
  state.not_before = context_.now();
  context_.steps.mark_heavy();
  preparing_container_ = state.name;
  context_.jobs.submit(make_start_job(volumes_.setup_request(pod), node_images_.store(),
                                      std::move(start),
                                      {this, &ContainerStarter::on_start_prepared}));
  return false;
}

bool ContainerStarter::has_devices(ContainerState& state,
                                   json::Node pod,
                                   json::Node container,
                                   const std::string& id) {
  if (node_.options.devices == nullptr) return true;
  const DeviceReadiness readiness = node_.options.devices->prepare(pod, container, id);
  if (readiness.state == DeviceReadiness::State::kReady) return true;
  if (readiness.state == DeviceReadiness::State::kUnavailable) {
    if (state.waiting_message != readiness.message)
      context_.warn(kDeviceUnavailable, readiness.message, state.name);
    back_off_start(state, kDeviceUnavailable, readiness.message);
    return false;
  }
  // While a failed call is repeated, the status goes on showing the failure.
  if (state.waiting_reason != kDeviceUnavailable) {
    state.waiting_reason = kDevicesPending;
    state.waiting_message.clear();
  }
  state.not_before = context_.now() + minutes(1);
  return false;
}

void ContainerStarter::on_start_prepared(PreparedStart start) {
  ASSERT(start.container == preparing_container_);
  preparing_container_.clear();
  prepared_start_ = std::move(start);
  context_.schedule();
}

void ContainerStarter::finish_start(size_t index, json::Node pod, PreparedStart prepared) {
  ContainerState& state = record_.containers[index];
  const ContainerSpec spec = containers_of(pod)[index];
  Result<PreparedContainer>& start = prepared.result;
  if (!start) return refuse_start(state, "CreateContainerConfigError", start.error().message);
  const ContainerImages images = prepared.image_pointers();
  const Image* image = images.find(prepared.image)->second;
  const std::string id = join({state.name, "-", std::to_string(prepared.attempt)});
  storage_.remove_attempt(state, start->layer.empty() ? id : start->layer);
  if (state.ended && !state.interrupted) state.back_off.next();
  ContainerState fresh;
  fresh.name = state.name;
  fresh.run = RunState::kStarting;
  fresh.attempt = prepared.attempt;
  fresh.image = spec.node["image"].string();
  fresh.image_id = image->id;
  if (const Result<api::ImageReference> reference = api::parse_image_reference(fresh.image))
    fresh.image_ref = image->reference_in(reference->repository());
  fresh.stop_signal = image->stop_signal;
  fresh.resources = std::move(prepared.resources);
  fresh.pod_resources = std::move(prepared.pod_resources);
  resizer_.check_again();  // The spec may have changed while the job ran.
  fresh.user = std::move(start->user);
  fresh.layer = std::move(start->layer);
  fresh.recursive_read_only = start->recursive_read_only;
  fresh.before = std::move(state.ended ? state.ended : state.before);
  fresh.back_off = state.back_off;
  fresh.start_probed = spec.sidecar && state.start_probed;
  state = std::move(fresh);
  context_.save();
  images_.record_start(pod, spec.node, images);
  if (!parse_stop_signal(state.stop_signal))
    context_.warn("InvalidStopSignal",
                  join({"The image's STOPSIGNAL \"", state.stop_signal,
                        "\" is unknown; SIGTERM is used instead"}),
                  state.name);
  context_.event("Created", "Container created", state.name);
  // A restart may move the logs of all containers into memory.
  const auto link = [files = node_.files(),
                     record = state.before ? record_ : PodRecord{record_, {state}},
                     name = state.name] {
    const ContainerState& started = *record.find(name);
    if (started.layer.empty() && started.before) remove_old_logs(files, record.uid, started);
    link_logs(files, record);
    return true;
  };
  unsent_starts_.push_back(id);
  context_.jobs.run(link, [this, index, id, pending = std::move(prepared.pending)](bool) {
    if (std::erase(unsent_starts_, id) > 0) send_start(index, *pending);
    context_.schedule();
  });
}

// The Pod may have been deleted or evicted while the disk was busy.
void ContainerStarter::send_start(size_t index, PendingContainer& container) {
  const bool is_deleted = record_.gone || (context_.object && context_.object->deleting());
  if (is_deleted || record_.failed)
    record_.containers[index].run = RunState::kWaiting;
  else
    sandbox_.start(container);
}

bool ContainerStarter::is_preparing(std::string_view container) const {
  return preparing_container_ == container ||
         (prepared_start_ && prepared_start_->container == container);
}

bool ContainerStarter::is_unsent(size_t index) const {
  return std::ranges::count(unsent_starts_, record_.containers[index].id()) > 0;
}

void ContainerStarter::begin_step() {
  for (ContainerState& state : record_.containers)
    state.pulling = images_.is_pulling(state.name);
}

void ContainerStarter::on_sandbox_lost() {
  prepared_start_.reset();
  unsent_starts_.clear();
}

// --- Back-off

void ContainerStarter::back_off_start(ContainerState& state,
                                      std::string_view reason,
                                      const std::string& message) {
  state.run = state.ended ? RunState::kTerminated : RunState::kWaiting;
  state.waiting_reason = reason;
  state.waiting_message = shorten_message(message);
  state.not_before = context_.now() + state.image_back_off.next();
}

void ContainerStarter::refuse_start(ContainerState& state,
                                    std::string_view reason,
                                    const std::string& message) {
  back_off_start(state, reason, message);
  context_.warn("Failed", join({"Error: ", message}), state.name);
}

void ContainerStarter::refuse_image(ContainerState& state, const EnsuredImages& failure) {
  const Mono now = context_.now();
  back_off_start(state, failure.reason, failure.message);
  state.not_before = std::max(state.not_before, now + failure.retry_after);
  if (failure.reason == "ErrImagePull") state.show_back_off_at = now + kShowBackOffAfter;
  context_.warn("Failed", join({"Error: ", failure.reason}), state.name);
}

void ContainerStarter::show_image_back_off(size_t index) {
  ContainerState& state = record_.containers[index];
  state.show_back_off_at = {};
  state.waiting_reason = "ImagePullBackOff";
  const std::string message = join({"Back-off pulling image \"", state.image, "\""});
  state.waiting_message = join({message, ": ErrImagePull: ", state.waiting_message});
  context_.event("BackOff", message, state.name);
  context_.warn("Failed", "Error: ImagePullBackOff", state.name);
}

void ContainerStarter::show_crash_loop(size_t index, json::Node pod) {
  ContainerState& state = record_.containers[index];
  state.waiting_reason = "CrashLoopBackOff";
  const std::string label = pod_label(pod);
  const std::string text = back_off_text(state.back_off.delay().seconds());
  state.waiting_message =
      join({"back-off ", text, " restarting failed container=", state.name, " pod=", label});
  context_.warn("BackOff",
                join({"Back-off restarting failed container ", state.name, " in pod ", label}),
                state.name);
}

void ContainerStarter::retry_images() {
  for (ContainerState& state : record_.containers) {
    if (waits_for_image(state)) state.not_before = context_.now();
  }
  context_.schedule();
}

void ContainerStarter::on_source_changed() {
  for (ContainerState& state : record_.containers) {
    if (state.waiting_reason == "CreateContainerConfigError") state.not_before = context_.now();
  }
}

void ContainerStarter::on_devices_changed() {
  for (ContainerState& state : record_.containers) {
    if (state.waiting_reason != kDevicesPending && state.waiting_reason != kDeviceUnavailable)
      continue;
    state.not_before = context_.now();
    context_.schedule();
  }
}

// --- Images

void ContainerStarter::on_images_changed() {
  images_.cancel_pulls_of_loaded_images();
  if (!context_.object || std::ranges::none_of(record_.containers, waits_for_image)) return;
  const auto tree = context_.tree();
  const json::Node pod = tree->root;
  const std::vector<ContainerSpec> specs = containers_of(pod);
  for (size_t i = 0; i < specs.size(); ++i) {
    ContainerState& state = record_.containers[i];
    if (!waits_for_image(state) || !images_.is_available(pod, specs[i].node)) continue;
    state.not_before = context_.now();
    context_.schedule();
  }
}

void ContainerStarter::add_images_in_use(std::set<std::string>& ids) const {
  if (record_.phase == Phase::kEnded || record_.phase == Phase::kRemoved) return;
  for (const ContainerState& state : record_.containers)
    ids.insert(state.image_id);  // its name may be another image's by now
  const auto tree = context_.tree();
  images_.add_images_in_use(tree->root, ids);
}

void ContainerStarter::on_image_event(Severity severity,
                                      std::string_view reason,
                                      const std::string& message,
                                      std::string_view container) {
  if (severity == Severity::kWarning)
    context_.warn(reason, message, container);
  else
    context_.event(reason, message, container);
}

}  // namespace coracle::node
