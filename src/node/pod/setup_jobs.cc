// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/setup_jobs.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "image/api/manifest.h"
#include "json/stored.h"
#include "node/api/container_paths.h"
#include "node/runtime/bundle_devices.h"
#include "node/runtime/run_directory.h"
#include "storage/node/volumes/block_volumes.h"
#include "storage/node/volumes/propagation.h"

namespace coracle::node {
namespace {

// The start of a container needs only its own state, and those of the containers that run.
PodRecord excerpt_for(std::string_view container, const PodRecord& record) {
  PodRecord excerpt{record, {}};
  for (const ContainerState& state : record.containers) {
    if (state.alive() || state.name == container) excerpt.containers.push_back(state);
  }
  return excerpt;
}

class SetupJob : public port::Job {
 protected:
  explicit SetupJob(const SetupRequest& request, std::string_view container = {})
      : Job(port::IfCancelled::kSkip),
        files_(request.around.files()),
        state_(*this, request.around.client.state()),
        pod_text_(request.pod_text.empty() ? json::write(request.pod) : request.pod_text),
        record_(excerpt_for(container, request.record)),
        place_(request.place),
        tokens_(request.tokens),
        mounted_(request.mounted),
        kubelet_directory_(request.around.options.kubelet_directory),
        now_(request.around.ports.clock.wall()) {}

  // The tree exists only while the job runs: many jobs may be waiting.
  void run() final {
    json::Tree tree;
    const Result<json::Node> pod = json::parse_stored(tree, pod_text_);
    ASSERT(pod);
    prepare(*pod);
  }
  virtual void prepare(json::Node pod) = 0;

  VolumeContext volume_context(json::Node pod) const {
    return {pod,
            state_,
            files_.disk,
            files_.pod_directory(record_.uid),
            files_.pod_run_directory(record_.uid),
            place_,
            tokens_,
            now_,
            files_.data_directory,
            0,
            mounted_,
            kubelet_directory_};
  }

  const NodeFiles files_;
  const JobState state_;
  const std::string pod_text_;
  const PodRecord record_;
  const Place place_;
  const std::vector<TokenText> tokens_;
  const std::vector<MountedVolume> mounted_;
  const std::string kubelet_directory_;
  const Wall now_;
};

class VolumeJob final : public SetupJob {
 public:
  VolumeJob(const SetupRequest& request, VolumeJobCallback on_done)
      : SetupJob(request),
        on_done_(std::move(on_done)) {}
  void done() override { on_done_(std::move(result_)); }

 private:
  void prepare(json::Node pod) override {
    const VolumeContext volumes = volume_context(pod);
    if (const Result<> prepared = prepare_volumes(volumes); !prepared) {
      result_ = {"FailedMount", prepared.error().message};
      return;
    }
    if (const Result<> made = make_sandbox_directories(volumes); !made) {
      result_ = {"FailedCreatePodSandBox", "Failed to create pod sandbox: " + made.error().message};
      return;
    }
    sync_new_claims(volumes);
    result_.propagation_problems = propagation_problems(volumes);
    result_.mounts = memory_volumes(volumes);
    for (const json::Node volume : pod["spec"]["volumes"]) {
      Result<VolumeLocation> location = locate_volume(volumes, volume);
      if (!location) continue;  // The container's start reports it.
      if (location->remote_mount) result_.mounts.push_back(std::move(*location->remote_mount));
      if (location->needs_fs_group && !location->is_read_only)
        result_.group_volumes.push_back({std::string(volume["name"].string()), location->path});
    }
    result_.shared_mounts = bidirectional_volumes(volumes);
  }

  Result<> make_sandbox_directories(const VolumeContext& volumes) const {
    TRY(prepare_sandbox_directory(files_.disk, {volumes.data_directory, volumes.run_directory}));
    TRY(remove_pod_files(files_, record_.uid));
    return files_.disk.make_directories(shm_path(files_, record_.uid), 0755);
  }

  // Once a claim is known to have been used, a directory that a power cut took would count as lost.
  // So each directory, <data>/storage and <data> are synced. A disk that fails here fails the Pod's
  // start, too.
  void sync_new_claims(const VolumeContext& volumes) {
    for (std::string& path : new_claim_directories(volumes)) {
      result_.has_new_claims = true;
      for (int level = 0; level < 3 && path.find('/') != std::string::npos; ++level) {
        static_cast<void>(files_.disk.sync_directory(path));
        path.resize(path.rfind('/'));
      }
    }
  }

  VolumeJobCallback on_done_;
  PreparedVolumes result_;
};

StartFacts start_facts(const SetupRequest& request,
                       const Images& images,
                       const PreparedStart& start,
                       const std::string& id) {
  NodeContext& around = request.around;
  const std::string& uid = request.record.uid;
  static_cast<void>(around.cgroups.configure_pod(uid, request.pod, request.place.memory_bytes));
  StartFacts facts{.machine = around.machine,
                   .devices = devices_of(around.options, uid, start.container),
                   .cgroup_path = around.cgroups.container_path(uid, id),
                   .cgroup_features = around.cgroups.features(),
                   .names = {around.options.cluster_dns, around.options.cluster_domain},
                   .resolv_conf = around.options.resolv_conf};
  for (const auto& [reference, image] : start.images)
    facts.layer_paths[&image] = images.layer_paths(image);
  return facts;
}

class StartJob final : public SetupJob {
 public:
  StartJob(const SetupRequest& request,
           const Images& images,
           PreparedStart start,
           StartJobCallback on_done)
      : SetupJob(request, start.container),
        start_(std::move(start)),
        id_(join({start_.container, "-", std::to_string(start_.attempt)})),
        facts_(start_facts(request, images, start_, id_)),
        on_done_(std::move(on_done)),
        config_path_(images.config_path(own_image())) {}
  void done() override { on_done_(std::move(start_)); }

 private:
  Image& own_image() { return start_.images.find(start_.image)->second; }

  void prepare(json::Node pod) override {
    start_.result = prepare_with_config(pod);
    drop_large_config(own_image());
  }

  Result<PreparedContainer> prepare_with_config(json::Node pod) {
    if (own_image().has_large_config) {
      const std::string config = TRY(files_.disk.read_file(config_path_, kImageMetaBytesMax));
      TRY(read_large_config(config, own_image()));
    }
    const std::vector<ContainerSpec> specs = containers_of(pod);
    const ContainerSpec& spec = *std::ranges::find(specs, start_.container, &ContainerSpec::name);
    const ContainerImages images = start_.image_pointers();
    VolumeContext volumes = volume_context(pod);
    volumes.sandbox_pid = start_.pending->volume_pid();
    TRY(add_block_volumes(volumes, spec.node, facts_.devices));
    const StartContext context{files_,      facts_, pod, spec,          record_,
                               own_image(), images, id_, start_.attempt};
    const ContainerConfig config = TRY(make_container_config(context, volumes));
    return start_.pending->prepare(config);
  }

  PreparedStart start_;
  const std::string id_;
  StartFacts facts_;
  StartJobCallback on_done_;
  const std::string config_path_;
};

}  // namespace

ContainerImages PreparedStart::image_pointers() const {
  ContainerImages pointers;
  for (const auto& [reference, each] : images)
    pointers.emplace(reference, &each);
  return pointers;
}

std::unique_ptr<port::Job> make_volume_job(const SetupRequest& request, VolumeJobCallback on_done) {
  return std::make_unique<VolumeJob>(request, std::move(on_done));
}

std::unique_ptr<port::Job> make_start_job(const SetupRequest& request,
                                          const Images& images,
                                          PreparedStart start,
                                          StartJobCallback on_done) {
  return std::make_unique<StartJob>(request, images, std::move(start), std::move(on_done));
}

}  // namespace coracle::node
