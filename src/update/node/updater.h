// SPDX-License-Identifier: GPL-2.0-or-later
// Follows the order on this node's Node, which the node watches anyway. Without one it has no
// timer, thread or traffic.
#pragma once

#include <memory>
#include <string>

#include "api/client.h"
#include "image/node/node_images.h"
#include "port/plugin_host.h"
#include "update/node/bundle_sharing.h"

namespace coracle::node {

struct UpdateOptions {
  std::string node_name;
  std::string boot_id;
  std::string directory;     // of the bundle
  std::string records_file;  // slot_records.h
  std::string run_directory;
  std::string search_path;  // $PATH
};

class Updater final : port::TurnEnd {
 public:
  // It looks for a leftover bundle, so it blocks.
  Updater(api::Client& client,
          const ImagePorts& ports,
          port::PluginHost& programs,
          const NodeImages& images,
          UpdateOptions options);
  ~Updater();
  Updater(const Updater&) = delete;
  Updater& operator=(const Updater&) = delete;

  void use_peers(PeerDirectory* peers) { peers_ = peers; }
  bool share(std::string_view digest, SharedBundle& out);  // false: it is not this node's bundle

 private:
  class Session;
  class StepJob;

  void on_change(const api::Change& change);
  void on_turn_end() override;

  api::Client& client_;
  const ImagePorts ports_;
  port::PluginHost& programs_;
  const NodeImages& images_;
  const UpdateOptions options_;
  PeerDirectory* peers_ = nullptr;
  std::unique_ptr<Session> session_;
  Handle subscription_;
};

}  // namespace coracle::node
