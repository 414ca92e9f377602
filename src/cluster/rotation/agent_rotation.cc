// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/rotation/agent_rotation.h"

#include "api/kind.h"
#include "cluster/key_set.h"
#include "cluster/rotation_record.h"

namespace coracle::cluster {

namespace {

constexpr Duration kPoll = milliseconds(500);

}  // namespace

AgentRotation::AgentRotation(api::Client& client,
                             port::Clock& clock,
                             std::string node_name,
                             Owner& owner)
    : client_(client),
      clock_(clock),
      node_name_(std::move(node_name)),
      owner_(owner) {
  subscription_ += client_.subscribe({this, &AgentRotation::on_change});
}

void AgentRotation::check() {
  writer_.schedule();
}

void AgentRotation::on_change(const api::Change& change) {
  const api::Object& node = *change.after;
  if (&node.kind() != &api::kNode || node.name() != node_name_) return;
  if (node_annotation(node, kWantedCaAnnotation) != node_annotation(node, kInstalledCaAnnotation))
    check();
}

void AgentRotation::reconcile() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  const std::string wanted = node ? node_annotation(*node, kWantedCaAnnotation) : "";
  if (wanted.empty()) return;
  if (bundle_pins(owner_.saved_ca_bundle()) != wanted) {
    const bool first = std::exchange(certificate_asked_for_, wanted) != wanted;
    if (first || clock_.now() >= ask_again_) {
      if (first) backoff_.reset();
      ask_again_ = clock_.now() + backoff_.next();
      owner_.renew_certificate();
    }
    return writer_.schedule(ask_again_ - clock_.now());
  }
  if (node_annotation(*node, kInstalledCaAnnotation) == wanted) return;
  if (std::exchange(tokens_renewed_for_, wanted) != wanted) owner_.renew_pod_tokens();
  if (owner_.is_renewing_pod_tokens()) return writer_.schedule(kPoll);

  writer_.submit(annotate_node(node_name_, kInstalledCaAnnotation, wanted));
}

}  // namespace coracle::cluster
