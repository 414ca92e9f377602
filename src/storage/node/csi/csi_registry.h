// SPDX-License-Identifier: GPL-2.0-or-later
// Watches plugins_registry, and keeps a CsiPlugin for each socket in it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "port/file_watch.h"
#include "port/jobs.h"
#include "storage/node/csi/csi_plugin.h"

namespace coracle::node {

class CsiRegistry final : port::FileEvents {
 public:
  CsiRegistry(const NodeContext& node, port::FileWatcher& files, Callback<> on_change);

  CsiPlugin* find(std::string_view driver) const;  // null: it is not registered
  std::vector<const CsiPluginInfo*> drivers() const;
  // Each socket that was there at the start has been tried once.
  bool is_complete() const;

 private:
  struct Socket {
    std::string identity;  // differs for a new socket at the same path
    std::unique_ptr<CsiPlugin> plugin;
    bool is_initial = false;
  };
  using Identities = std::map<std::string, std::string>;  // by path

  void on_files_changed() override;
  void on_listed(const Identities& found);

  const NodeContext& node_;
  Callback<> on_change_;
  const std::string directory_;
  std::map<std::string, Socket> sockets_;  // by path
  bool has_listed_ = false;
  std::unique_ptr<port::FileWatch> watch_;
  std::unique_ptr<port::JobQueue> queue_;
  port::JobHandle listing_;
};

}  // namespace coracle::node
