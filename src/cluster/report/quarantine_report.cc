// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/report/quarantine_report.h"

#include <algorithm>

#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/metrics.h"

namespace coracle::cluster {
namespace {

constexpr Duration kSingleDeathLife = minutes(10);

constinit metrics::Family quarantined(
    {metrics::Endpoint::kBoth, metrics::Type::kGauge, "coracle_quarantined_objects",
     "Objects that are skipped because the daemon died at them."});

}  // namespace

std::unique_ptr<QuarantineReport> QuarantineReport::start(api::Client& client,
                                                          port::Clock& clock,
                                                          port::Random& random,
                                                          const std::string& node) {
  if (!api::has_quarantine_records()) return nullptr;
  return std::make_unique<QuarantineReport>(client, clock, random, node);
}

QuarantineReport::QuarantineReport(api::Client& client,
                                   port::Clock& clock,
                                   port::Random& random,
                                   const std::string& node)
    : client_(client),
      clock_(clock),
      node_(node),
      started_(clock.now()),
      events_(client, clock, random, {"coracle", node}) {
  subscription_ += client_.subscribe({this, &QuarantineReport::on_change});
  writer_.schedule();
}

void QuarantineReport::on_change(const api::Change& change) {
  if (std::ranges::count(uids_, change.after->uid()) > 0) writer_.continue_after({});
}

void QuarantineReport::report() {
  if (clock_.now() - started_ >= kSingleDeathLife) api::forget_single_deaths();
  uids_.clear();
  for (const auto& [object, components] : api::quarantined_objects(client_.state())) {
    uids_.emplace_back(object->uid());
    events_.warning(*object, "Quarantined",
                    join({"The daemon of node ", node_,
                          " died twice while it worked on this object. "
                          "These components now skip it: ",
                          components, ". Change or delete the object, and report the fault."}));
    if (&object->kind() == &api::kPod && object->deleting() && has_word(components, ' ', "kubelet"))
      delete_pod(*object);
  }
  quarantined.set({}, uids_.size());
  if (api::has_quarantine_records() && !writer_.is_writing()) writer_.back_off();
}

// The node stops the containers of a Pod that has left the API, without reading the Pod.
void QuarantineReport::delete_pod(const api::Object& pod) {
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = {&api::kPod, std::string(pod.ns()), std::string(pod.name())};
  call.expected_uid = pod.uid();
  call.grace_seconds = 0;
  writer_.submit(std::move(call));
}

}  // namespace coracle::cluster
