// SPDX-License-Identifier: GPL-2.0-or-later
// Takes a container from the decision to start it to the request to the runtime: images, devices,
// the job that prepares it, and the saved record. A Pod prepares one container at a time.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "image/node/node_images.h"
#include "node/pod/pod_context.h"
#include "node/pod/pod_images.h"
#include "node/pod/pod_sandbox.h"
#include "node/pod/pod_storage.h"
#include "node/pod/pod_volumes.h"
#include "node/pod/resize.h"
#include "node/pod/setup_jobs.h"

namespace coracle::node {

class ContainerStarter final : PodImagesListener {
 public:
  ContainerStarter(PodContext& context,
                   NodeImages& images,
                   PodSandbox& sandbox,
                   PodStorage& storage,
                   PodResizer& resizer,
                   const PodVolumes& volumes);

  bool start(size_t index, json::Node pod);
  void show_image_back_off(size_t index);
  void show_crash_loop(size_t index, json::Node pod);

  bool is_preparing() const { return !preparing_container_.empty(); }
  bool is_preparing(std::string_view container) const;  // or has the result
  bool has_result() const { return prepared_start_.has_value(); }
  void drop_result() { prepared_start_.reset(); }  // It is valid for one step.
  bool is_unsent(size_t index) const;              // The runtime does not know this container yet.
  void begin_step();
  void on_sandbox_lost();

  // These end the back-off of the containers that wait for such a change.
  void retry_images();  // A pull Secret or the image policy has changed.
  void on_source_changed();
  void on_images_changed();
  void on_devices_changed();

  void set_offline(bool offline) { images_.set_offline(offline); }
  void cancel_pulls() { images_.cancel_pulls(); }
  void add_images_in_use(std::set<std::string>& ids) const;

 private:
  bool prepare_start(size_t index, json::Node pod);
  bool has_devices(ContainerState& state,
                   json::Node pod,
                   json::Node container,
                   const std::string& id);
  void finish_start(size_t index, json::Node pod, PreparedStart prepared);
  void send_start(size_t index, PendingContainer& container);
  void back_off_start(ContainerState& state, std::string_view reason, const std::string& message);
  void refuse_start(ContainerState& state, std::string_view reason, const std::string& message);
  void refuse_image(ContainerState& state, const EnsuredImages& failure);
  void on_start_prepared(PreparedStart start);
  void on_pull_ended() override { context_.schedule(); }
  void on_image_event(Severity severity,
                      std::string_view reason,
                      const std::string& message,
                      std::string_view container) override;

  PodContext& context_;
  NodeImages& node_images_;
  NodeContext& node_ = context_.node;
  PodRecord& record_ = context_.record;
  PodSandbox& sandbox_;
  PodStorage& storage_;
  PodResizer& resizer_;
  const PodVolumes& volumes_;
  PodImages images_;
  std::string preparing_container_;  // while a job prepares its start
  std::optional<PreparedStart> prepared_start_;
  std::vector<std::string> unsent_starts_;  // IDs of containers that wait for their record
};

}  // namespace coracle::node
