// SPDX-License-Identifier: GPL-2.0-or-later
// The two jobs that prepare a Pod on the data disk: its volumes before the sandbox, and a bundle
// before each container. Each works on copies of the Pod and of what the agent knows.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/callback.h"
#include "image/node/store/images.h"
#include "node/host/job_state.h"
#include "node/host/node_context.h"
#include "node/runtime/container_config.h"
#include "node/runtime/runtime.h"
#include "storage/node/volumes/claims.h"

namespace coracle::node {

struct PreparedVolumes {
  std::string_view failure_reason = {};  // of the Event; empty: the volumes are ready
  std::string failure = {};
  bool has_new_claims = false;  // Their directories are synced.
  std::vector<GroupVolume> group_volumes = {};
  std::vector<std::string> propagation_problems = {};
  std::vector<port::SandboxMount> mounts = {};
  std::vector<port::SandboxMount> shared_mounts = {};  // made after the user namespace
};

// What a start was prepared for, and the result.
struct PreparedStart {
  std::string container;
  std::string image;      // as in the spec
  std::string resources;  // as in ContainerState
  int64_t attempt = 0;
  uint64_t sandbox = 0;  // PodSandbox::generation()
  std::shared_ptr<PendingContainer> pending = {};
  std::string pod_resources = {};            // as in ContainerState
  std::map<std::string, Image> images = {};  // by reference, with those of image volumes
  Result<PreparedContainer> result{fail(Code::kInternal, "the container was not prepared")};

  ContainerImages image_pointers() const;
};

using VolumeJobCallback = Callback<PreparedVolumes>;

using StartJobCallback = Callback<PreparedStart>;

// Borrowed until the job is made.
struct SetupRequest {
  NodeContext& around;
  json::Node pod;
  std::string_view pod_text;  // the same; empty if it has not been written yet
  const PodRecord& record;
  Place place;
  const std::vector<TokenText>& tokens;
  std::vector<MountedVolume> mounted;
};

std::unique_ptr<port::Job> make_volume_job(const SetupRequest& request, VolumeJobCallback on_done);
std::unique_ptr<port::Job> make_start_job(const SetupRequest& request,
                                          const Images& images,
                                          PreparedStart start,
                                          StartJobCallback on_done);

}  // namespace coracle::node
