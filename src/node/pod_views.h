// SPDX-License-Identifier: GPL-2.0-or-later
// The node's Pods as the image store, the volumes and the network components see them.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/event_recorder.h"
#include "image/node/node_images.h"
#include "network/api/pod_network.h"
#include "node/pod/pod_table.h"
#include "node/status/registration.h"
#include "storage/api/local_volume_users.h"

namespace coracle::node {

class PodImageView final : public ImageHost {
 public:
  PodImageView(const PodActors& pods,
               Registration& registration,
               const api::Client& client,
               api::EventRecorder& events,
               std::string node_name)
      : pods_(pods),
        registration_(registration),
        client_(client),
        events_(events),
        node_name_(std::move(node_name)) {}

 private:
  std::set<std::string> images_in_use() const override;
  void on_images_changed() override;
  Result<api::ImagePolicy> image_policy() const override {
    return api::ImagePolicy::of(client_.state());
  }
  void on_image_warning(std::string_view reason, const std::string& message) override;

  const PodActors& pods_;
  Registration& registration_;
  const api::Client& client_;
  api::EventRecorder& events_;
  const std::string node_name_;
};

class PodVolumeView final : public LocalVolumeUsers {
 public:
  explicit PodVolumeView(const PodTable& pods) : pods_(pods) {}

 private:
  bool has_user(std::string_view uid) const override { return pods_.find(uid) != nullptr; }
  std::vector<api::ObjectRef> known_pods() const override;
  bool may_use_claim(std::string_view ns, std::string_view claim) const override;
  void on_mounts_changed(std::string_view uid) override;
  void on_volume_lost(std::string_view uid, bool may_return) override;

  const PodTable& pods_;
};

class PodNetworkView final : public NetworkedPods {
 public:
  PodNetworkView(const PodActors& pods, Registration& registration)
      : pods_(pods),
        registration_(registration) {}

 private:
  std::vector<NetworkedPod> networked_pods() const override;
  void on_network_status() override { registration_.schedule(); }

  const PodActors& pods_;
  Registration& registration_;
};

}  // namespace coracle::node
