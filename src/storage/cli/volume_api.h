// SPDX-License-Identifier: GPL-2.0-or-later
// The API as the volume commands use it. Nodes are reached through the server's node proxy, so the
// commands work the same on every server and on another machine.
#pragma once

#include <memory>
#include <string>

#include "api/pod/volume_transfer.h"
#include "cli/remote/api_session.h"
#include "cli/remote/paged_list.h"
#include "storage/api/replication.h"

namespace coracle::cli {

// One response, parsed.
struct Document {
  std::unique_ptr<json::Tree> tree;
  json::Node root;
};

std::string_view object_name(json::Node object);
// Of a NodeList. It is null if no Node, or more than one, has the files of the volume. Of the
// Nodes that can mount an NFS volume, it is the first.
json::Node serving_node(json::Node nodes, json::Node volume);
bool is_node_ready(json::Node node);
std::string volume_route(std::string_view node, std::string_view volume, std::string_view action);

class VolumeApi {
 public:
  VolumeApi(port_linux::Machine& machine, ApiSession& session)
      : machine_(machine),
        session_(session) {}

  port_linux::Machine& machine() { return machine_; }
  ApiSession& session() { return session_; }
  Result<> get(const std::string& path, Document& into);
  Result<> get_volume(std::string_view name, Document& into);
  // kNotFound: the Node does not exist.
  Result<> get_status(std::string_view node, std::string_view volume, Document& into);
  Result<> get_nodes(Document& into);  // as one NodeList
  Result<> post(const std::string& path, json::Node body = {});
  Result<> patch(const std::string& path, json::Node merge_patch);
  // It fails with status 409 if the volume has changed since it was read.
  Result<> record(json::Node volume, const api::VolumeTransfer& transfer);
  // After a failed update: whether it met a conflict and has attempts left. The first attempt is 1.
  bool should_retry(size_t attempt) const;

 private:
  port_linux::Machine& machine_;
  ApiSession& session_;
};

}  // namespace coracle::cli
