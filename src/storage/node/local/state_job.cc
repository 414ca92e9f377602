// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/state_job.h"

#include "api/pod/volume_transfer.h"
#include "base/search.h"
#include "storage/node/local/kept_data.h"

namespace coracle::node {

StateJob::StateJob(const NodeContext& node, const KeptData& kept)
    : Job(port::IfCancelled::kSkip),
      store_(node.ports.disk, node.options),
      node_(node),
      kept_(kept) {}

VolumeFacts StateJob::facts_of(const std::string& volume) {
  VolumeFacts facts;
  call_on_loop([&] { facts = kept_.facts_of(volume); });
  return facts;
}

std::optional<Mono> StateJob::now() {
  std::optional<Mono> time;
  call_on_loop([&] { time = node_.ports.clock.now(); });
  return time;
}

bool StateJob::has_other_volume(const std::string& directory) {
  bool found = true;
  call_on_loop([&] { found = is_named_by_other_volume(node_.client.state(), directory); });
  return found;
}

bool StateJob::is_transfer_source(const std::string& id) {
  bool found = true;
  call_on_loop([&] {
    found = !node_.is_confirmed;
    const auto check = [&](const api::ObjectRef& each) {
      if (!contains(each->text(), id)) return;
      json::Tree tree;
      const api::VolumeTransfer transfer = api::transfer_of(each->parse(tree));
      found = found || (transfer.source == id && transfer.needs_target());
    };
    if (!api::for_each(node_.client.state(), api::kPersistentVolume, {}, check)) found = true;
  });
  return found;
}

}  // namespace coracle::node
