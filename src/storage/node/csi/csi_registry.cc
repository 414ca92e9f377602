// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_registry.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"

namespace coracle::node {
namespace {

constexpr size_t kPluginSocketsMax = 64;

std::map<std::string, std::string> list_sockets(port::Disk& disk, const std::string& directory) {
  std::map<std::string, std::string> found;
  const Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return found;
  for (const std::string& name : *names) {
    const std::string path = join({directory, "/", name});
    const Result<port::FileStat> stat = disk.stat(path);
    if (name.starts_with('.') || !stat || stat->type != port::FileType::kSocket) continue;
    if (found.size() == kPluginSocketsMax) {
      LOG(kWarn, "node: only the first 64 plugin sockets are used", kv("path", directory));
      break;
    }
    found[path] = join({std::to_string(stat->inode), " ", std::to_string(stat->modified.ns)});
  }
  return found;
}

}  // namespace

CsiRegistry::CsiRegistry(const NodeContext& node, port::FileWatcher& files, Callback<> on_change)
    : node_(node),
      on_change_(std::move(on_change)),
      directory_(node.options.kubelet_directory + "/plugins_registry"),
      watch_(files.watch(directory_, *this)),
      queue_(node.ports.queues.create("csi-registry", port::Priority::kNormal)) {
  on_files_changed();
}

CsiPlugin* CsiRegistry::find(std::string_view driver) const {
  for (const auto& [path, socket] : sockets_) {
    if (socket.plugin->is_registered() && socket.plugin->info().name == driver)
      return socket.plugin.get();
  }
  return nullptr;
}

std::vector<const CsiPluginInfo*> CsiRegistry::drivers() const {
  std::vector<const CsiPluginInfo*> all;
  for (const auto& [path, socket] : sockets_) {
    if (find(socket.plugin->info().name) == socket.plugin.get())
      all.push_back(&socket.plugin->info());
  }
  return all;
}

bool CsiRegistry::is_complete() const {
  return has_listed_ && std::ranges::none_of(sockets_, [](const auto& each) {
           return each.second.is_initial && each.second.plugin->is_registering();
         });
}

void CsiRegistry::on_files_changed() {
  listing_.cancel();
  queue_->submit(listing_, port::make_job(
                               port::IfCancelled::kSkip,
                               [&disk = node_.disk, directory = directory_] {
                                 return list_sockets(disk, directory);
                               },
                               [this](const Identities& found) { on_listed(found); }));
}

void CsiRegistry::on_listed(const Identities& found) {
  std::erase_if(sockets_, [&](const auto& each) { return !found.contains(each.first); });
  for (const auto& [path, identity] : found) {
    if (Socket& socket = sockets_[path]; socket.identity != identity)
      socket = {identity, std::make_unique<CsiPlugin>(node_, path, [this] { on_change_(); }),
                !has_listed_};
  }
  has_listed_ = true;
  on_change_();
}

}  // namespace coracle::node
