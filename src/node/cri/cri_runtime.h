// SPDX-License-Identifier: GPL-2.0-or-later
// The connection to a CRI runtime, and its sandboxes. CRI as containerd 1.6 serves it has no
// events, so the running sandboxes and containers are listed every second, as the kubelet does.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/cri/cri_client.h"
#include "node/runtime/runtime.h"

namespace coracle::node {

class CriImages;
class CriSandbox;
class NetworkedPods;

class CriRuntime final : public Runtime, grpc::ChannelListener, port::Alarm {
 public:
  CriRuntime(const CriPorts& ports, const std::string& socket, std::string run_directory);
  // Without this call it only adopts and stops Pods. `node` hears when problem() or version()
  // change.
  void serve_node(CriImages& images, NetworkedPods& node);

  std::string version() const override { return version_; }
  bool ignores_cdi() const { return ignores_cdi_; }  // It would start without the devices.
  std::string problem() const override { return problem_; }
  bool is_connected() const override { return is_connected_; }
  std::optional<int> live_containers_max() const override { return std::nullopt; }
  Result<> check_supported(json::Node pod) const override;
  Result<std::unique_ptr<RuntimeSandbox>> create(const SandboxConfig& config,
                                                 SandboxListener& listener) override;
  Result<std::unique_ptr<RuntimeSandbox>> adopt(const std::string& uid,
                                                const PodDirectories& directories,
                                                SandboxListener& listener) override;

  // --- For its sandboxes
  const CriPorts& ports() const { return ports_; }
  CriClient& client() { return client_; }
  const std::string& run_directory() const { return run_directory_; }
  const std::string& name() const { return name_; }  // "containerd"; empty before it answers
  void poll_within(Duration time);
  void refresh_images();
  void remove(CriSandbox& sandbox) { std::erase(sandboxes_, &sandbox); }
  std::string sub_path_directory(std::string_view uid) const;
  void release_sub_paths(const std::string& directory);
  void release_mounts(std::string_view uid);

 private:
  void on_disconnected(std::string_view why) override;
  void on_alarm(port::Timer& timer) override;
  template <class Next>
  void ask(std::string_view method, const grpc::Writer& request, Next next);
  void take_version(grpc::Message reply);
  void check_status();
  void prepare_runtime(grpc::Message status);
  void finish_status(std::string problem);
  void list_sandboxes();
  void list_containers(std::set<std::string, std::less<>> running);
  void remove_orphan(grpc::Message sandbox);
  void set_problem(std::string problem);
  const CriSandbox* find(std::string_view uid) const;
  std::unique_ptr<RuntimeSandbox> add(std::unique_ptr<CriSandbox> sandbox);

  const CriPorts ports_;
  const std::string socket_;
  const std::string run_directory_;
  CriClient client_;
  std::unique_ptr<port::Timer> timer_;
  CriImages* images_ = nullptr;
  NetworkedPods* node_ = nullptr;
  std::vector<CriSandbox*> sandboxes_;
  CriCall poll_;
  port::JobHandle plugin_installation_;  // a step of the poll
  CriCall orphan_removal_;
  Mono poll_at_;
  Mono status_at_;
  std::string name_;
  std::string version_;
  std::string problem_;
  bool is_connected_ = false;
  bool has_groups_policy_ = false;
  bool ignores_cdi_ = false;
};

}  // namespace coracle::node
