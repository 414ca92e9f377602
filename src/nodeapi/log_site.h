// SPDX-License-Identifier: GPL-2.0-or-later
// What a node serves on port 10250, in the form of a kubelet:
//   GET /containerLogs/<namespace>/<pod>/<container>?follow=true&tailLines=...
//   GET /metrics, /stats/summary, /pods and the like (stats/node_pages.h)
//   /exec/, /attach/ and /portForward/ (streams/agent_sessions.h)
// kubelet_auth.h decides who is let in.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/client.h"
#include "http/server.h"
#include "nodeapi/kubelet_auth.h"
#include "streams/agent_sessions.h"

namespace coracle::node {
class Agent;
}

namespace coracle::nodeapi {

class ImageHandler;
class NodePages;
class SystemLogs;
class VolumeHandler;

// Takes those requests below api::kVolumesPath that read a claim at one instant.
class ClaimContentHandler : public http::Site {
 public:
  virtual ~ClaimContentHandler() = default;
  virtual bool takes(std::string_view path) const = 0;
};

class LogSite final : public http::Site {
 public:
  // `client` has the Pods of this node, and may create reviews.
  LogSite(api::Client& client, port::Clock& clock, budget::Budget& budget, AuthOptions options);
  ~LogSite();
  LogSite(const LogSite&) = delete;
  LogSite& operator=(const LogSite&) = delete;

  void open(node::Agent& agent) { agent_ = &agent; }
  void serve_commands(streams::CommandRunner* runner, std::string_view node_name) {
    commands_ = runner;
    node_name_ = node_name;
  }
  void share_images(std::unique_ptr<ImageHandler> images);
  void serve_volumes(std::unique_ptr<VolumeHandler> volumes,
                     std::unique_ptr<ClaimContentHandler> contents);
  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;
  std::optional<budget::Owner> identify(const http::Request& head) override {
    return auth_.owner_of(head.peer);
  }

 private:
  class Tail;
  void on_decision(const http::Request& request,
                   http::Response& response,
                   const Result<>& decision);
  Result<> begin(const http::Request& request, http::Response& response);
  void ended(http::Response& response);

  const api::State& state_;
  budget::Budget& budget_;
  Result<> begin_session(const http::Request& request, http::Response& response);
  Result<> begin_system_log(const http::Request& request, http::Response& response);

  node::Agent* agent_ = nullptr;
  streams::CommandRunner* commands_ = nullptr;
  std::string node_name_;
  KubeletAuth auth_;
  std::map<http::Response*, http::Request> waiting_;  // for the memory of a page
  std::unique_ptr<NodePages> pages_;
  std::unique_ptr<SystemLogs> system_logs_;
  streams::AgentSessions sessions_;
  std::unique_ptr<ImageHandler> images_;
  std::unique_ptr<VolumeHandler> volumes_;
  std::unique_ptr<ClaimContentHandler> contents_;
  std::map<http::Response*, std::unique_ptr<Tail>> tails_;
};

}  // namespace coracle::nodeapi
