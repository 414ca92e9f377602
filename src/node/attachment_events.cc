// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/attachment_events.h"

#include "base/bytes.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {

bool AttachmentEvents::has_pod(const std::string& uid) const {
  return pods_.find(uid) != nullptr;
}

void AttachmentEvents::on_attachment_changed(const std::string& uid) {
  if (PodActor* pod = pods_.find(uid)) pod->node_changed();
}

void AttachmentEvents::on_detach_failed(const std::string& uid, const std::string& message) {
  const PodActor* pod = pods_.find(uid);
  const api::ObjectRef about =
      pod != nullptr && pod->object() && !pod->record().gone
          ? pod->object()
          : node_.client.state().get(api::kNode, {}, node_.options.node_name);
  if (!about) return;
  node_.events.warning(*about, "FailedDetachNetwork",
                       join({"CNI DEL failed for Pod ", uid, ": ", shorten_message(message)}));
}

void AttachmentEvents::on_attachment_lost(const std::string& uid, const std::string& reason) {
  if (PodActor* pod = pods_.find(uid)) pod->restart_sandbox(reason);
}

}  // namespace coracle::node
