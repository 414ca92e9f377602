// SPDX-License-Identifier: GPL-2.0-or-later
// A node's part in backups and exports. Below /volumes/<PersistentVolume>/ on the kubelet port, it
// serves to servers only:
//   POST backup           the steps of api/protocol.h
//   GET  archive[?id=ID]  a tar stream of one instant, which is aborted if it cannot be completed.
//                         With an ID, the status 202 says to ask again: the instant takes longer
//   GET  export-error     why the last export of that volume was aborted
//   GET  mount-depth      that of api/mounts.h in decimal, for a `local` or hostPath volume
// Without a session it has no timer, thread or buffer.
#pragma once

#include <list>

#include "backup/node/backup_session.h"
#include "backup/node/export_session.h"
#include "nodeapi/log_site.h"

namespace coracle::backup {

class NodeHandler final : public nodeapi::ClaimContentHandler, SessionOwner, port::Alarm {
 public:
  NodeHandler(const nodeapi::VolumeHost& host, const node::PodTable& pods, port::Freezer& freezer);
  NodeHandler(const NodeHandler&) = delete;
  NodeHandler& operator=(const NodeHandler&) = delete;

  // A request of the server in this process. The reply comes later.
  Result<Handle> submit(std::string_view request, StepReply reply);

  bool takes(std::string_view path) const override;
  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;

 private:
  class HttpReply final {
   public:
    HttpReply(NodeHandler& owner, http::Response& to) : response(to), owner_(owner) {}
    void on_reply(Result<std::string>&& reply);  // It destroys this.

    http::Response& response;
    port::JobHandle job;
    Handle step;

   private:
    NodeHandler& owner_;
  };

  Result<> route(const http::Request& request, http::Response& response);
  Result<> begin_export(const std::string& volume, std::string id, http::Response& response);
  void answer_mount_depth(const std::string& volume, http::Response& response);
  void on_session_ended() override;
  void on_export_failed(const std::string& volume, const Error& error) override;
  bool is_pod_paused(const std::string& uid) const override;
  void on_hooks_done(const Result<>&);
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;

  const nodeapi::VolumeHost host_;
  const SessionContext context_;
  const std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<PodPause> interrupted_;  // Its post hooks are due.
  bool has_resumed_ = false;
  bool are_hooks_done_ = false;
  std::list<HttpReply> replies_;
  std::list<BackupSession> backups_;
  std::list<ExportSession> exports_;
  std::pair<std::string, std::string> export_error_;  // the volume and the message
  Handle subscription_;
};

}  // namespace coracle::backup
