// SPDX-License-Identifier: GPL-2.0-or-later
// Calls of CRI v1.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "grpc/client.h"
#include "node/cri/cri_fields.h"
#include "port/disk.h"
#include "port/host_namespaces.h"
#include "port/jobs.h"

namespace coracle::node {

struct CriPorts {
  port::Clock& clock;
  port::Disk& disk;
  port::Network& network;
  port::HostNamespaces& host;
  port::JobQueues& queues;
};

using CriCall = std::unique_ptr<grpc::Call>;

inline constexpr Duration kCriTimeout = minutes(2);  // the kubelet's runtimeRequestTimeout

// Labels of sandboxes and containers. The first one tells this node's from those of other clients.
inline constexpr std::string_view kOwnerLabel = "coracle.io/run-directory";
inline constexpr std::string_view kPodUidLabel = "io.kubernetes.pod.uid";
inline constexpr std::string_view kPodIpLabel = "coracle.io/pod-ip";  // empty with hostNetwork
inline constexpr std::string_view kContainerLabel = "coracle.io/container";  // "<name>-<attempt>"
inline constexpr std::string_view kTerminalLabel = "coracle.io/tty";

// The encoded RunPodSandboxRequest in a Pod's directory. Each CreateContainer repeats it.
inline constexpr const char* kSandboxRequestFile = "/sandbox/cri-sandbox.pb";

// Whether the runtime may have carried out a call that failed.
inline bool is_outcome_unknown(const grpc::Status& status) {
  return status.code == grpc::StatusCode::kUnavailable ||
         status.code == grpc::StatusCode::kDeadlineExceeded ||
         status.code == grpc::StatusCode::kCanceled;
}

class CriClient {
 public:
  CriClient(const CriPorts& ports, const std::string& socket, grpc::ChannelListener& listener)
      : channel_(ports.clock, ports.network, {.server = {socket, 0}, .listener = &listener}) {}

  template <class Done>
  CriCall runtime(std::string_view method,
                  const grpc::Writer& request,
                  Done done,
                  Duration timeout = kCriTimeout) {
    return channel_.call(join({"/runtime.v1.RuntimeService/", method}), request, timeout,
                         std::move(done));
  }
  template <class Done>
  CriCall images(std::string_view method,
                 const grpc::Writer& request,
                 Done done,
                 Duration timeout = kCriTimeout) {
    return channel_.call(join({"/runtime.v1.ImageService/", method}), request, timeout,
                         std::move(done));
  }

 private:
  grpc::Channel channel_;
};

}  // namespace coracle::node
