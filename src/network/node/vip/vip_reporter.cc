// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/vip/vip_reporter.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "base/separated.h"

namespace coracle::proxy {

VipReporter::VipReporter(api::Client& client,
                         port::Clock& clock,
                         std::string node_name,
                         std::string_view annotation)
    : client_(client),
      clock_(clock),
      node_name_(std::move(node_name)),
      annotation_(annotation) {
  subscription_ += client_.subscribe({this, &VipReporter::on_change});
  schedule();
}

void VipReporter::set_holding(const Ip& address, bool holds) {
  if (holds)
    held_.insert(address);
  else
    held_.extract(address);
  schedule();
}

void VipReporter::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kNode && change.after->name() == node_name_) schedule();
}

std::string VipReporter::value() const {
  return separated(held_, ",", &Ip::text);
}

bool VipReporter::needs_write() const {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  return node && api::skim(node->text(), {"metadata", "annotations", annotation_}) != value();
}

void VipReporter::schedule() {
  if (needs_write()) writer_.schedule();
}

void VipReporter::reconcile() {
  if (!needs_write()) return;
  json::Tree tree;
  const json::Node patch = tree.make_object();
  const json::Node annotations = patch.object("metadata").object("annotations");
  if (held_.empty())
    annotations.set_null(annotation_);
  else
    annotations.set(annotation_, value());
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, node_name_};
  call.body = json::write(patch);
  writer_.submit(std::move(call));
  writer_.pause(kInterval);
}

}  // namespace coracle::proxy
