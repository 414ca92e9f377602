// SPDX-License-Identifier: GPL-2.0-or-later
// Serves the kubelet API of this node on port 10250: logs, streams, metrics, layers and claims.
#pragma once

#include <memory>
#include <string>

#include "api/ports.h"
#include "backup/node/node_handler.h"
#include "daemon/platform.h"
#include "http/server.h"
#include "image/handler/image_handler.h"
#include "node/agent.h"
#include "nodeapi/log_site.h"
#include "storage/handler/volume_handler.h"

namespace coracle::daemon {

class KubeletServer {
 public:
  // `client` reviews the credentials of callers.
  KubeletServer(Platform& platform, api::Client& client, const nodeapi::AuthOptions& auth)
      : platform_(platform),
        node_name_(auth.node_name),
        handler_(client, platform.clock(), platform.budget(), auth),
        http_(platform.clock(), platform.budget(), handler_) {
    if (auth.certificates != nodeapi::ClientCertificates::kAllReviewed)
      handler_.serve_commands(platform.commands(), node_name_);
  }

  http::Server& http() { return http_; }
  Result<> listen(const std::string& address) {
    TRY(http_.listen(platform_.network(), {address, api::kAgentPort}));
    return {};
  }

  void share_bundles(node::Updater* updater) { updater_ = updater; }  // before share_images()
  // Before serve(). `ca_pem` and `certificate`, which are for calls to other nodes, outlive this.
  void share_images(api::Client& client,
                    node::Agent& agent,
                    const std::string& ca_pem,
                    const pki::KeyAndCertificate& certificate) {
    handler_.share_images(std::make_unique<nodeapi::ImageHandler>(nodeapi::ImageHandler::Context{
        client,
        {platform_.clock(), platform_.disk(), platform_.random(), platform_.queues()},
        platform_.host_network(),
        agent.images(),
        node_name_,
        ca_pem,
        certificate,
        updater_}));
  }
  // Likewise.
  void serve_volumes(node::Agent& agent,
                     const std::string& ca_pem,
                     const pki::KeyAndCertificate& certificate) {
    const nodeapi::VolumeHost host{agent.context(),          agent.volumes(), agent.kept_data(),
                                   platform_.host_network(), ca_pem,          certificate};
    auto captures =
        std::make_unique<backup::NodeHandler>(host, agent.pod_table(), platform_.freezer());
    captures_ = captures.get();
    handler_.serve_volumes(std::make_unique<nodeapi::VolumeHandler>(host), std::move(captures));
  }
  backup::NodeHandler* captures() const { return captures_; }  // null before serve_volumes()
  void serve(node::Agent& agent) { handler_.open(agent); }

 private:
  Platform& platform_;
  const std::string node_name_;
  node::Updater* updater_ = nullptr;
  backup::NodeHandler* captures_ = nullptr;
  nodeapi::LogSite handler_;
  http::Server http_;
};

}  // namespace coracle::daemon
