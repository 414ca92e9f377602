// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/duplicate_repair.h"

#include <algorithm>
#include <tuple>

#include "api/pod_cidrs.h"
#include "api/skim.h"
#include "apiserver/pipeline.h"
#include "apiserver/resources/service_addresses.h"
#include "base/bytes.h"
#include "base/log.h"

namespace coracle::apiserver {
namespace {

constexpr Duration kFirstLook = seconds(2);  // a quorum is usually there by then
constexpr Duration kLookEvery = seconds(30);
constexpr size_t kRepairsMax = 32;  // of one look

// Clients find the two built-in Services at fixed addresses.
bool has_precedence(const api::Object& a, const api::Object& b) {
  const auto rank = [](const api::Object& object) {
    const bool is_built_in = (object.ns() == "default" && object.name() == "kubernetes") ||
                             (object.ns() == "kube-system" && object.name() == "kube-dns");
    return std::tuple(!is_built_in, api::skim(object.text(), {"metadata", "creationTimestamp"}),
                      object.ns(), object.name());
  };
  return rank(a) < rank(b);
}

api::ObjectRef service_named(const api::State& state, std::string_view owner) {
  const size_t slash = owner.find('/');
  return state.get(api::kService, owner.substr(0, slash), owner.substr(slash + 1));
}

}  // namespace

// What fails is found again by the next look.
class DuplicateRepair::Write final : public Exchange {
 public:
  explicit Write(Parts& parts) : Exchange(parts.pipeline) {}
  void reply(Reply) override {}
  void fail(const Error&, std::string_view) override {}
  void close() override {}
};

DuplicateRepair::DuplicateRepair(Parts& parts) : parts_(parts), timer_(parts.clock.timer(*this)) {}
DuplicateRepair::~DuplicateRepair() = default;

void DuplicateRepair::start() {
  timer_->arm(parts_.clock.now() + kFirstLook);
}

void DuplicateRepair::on_alarm(port::Timer&) {
  if (!parts_.store.may_serve_cached()) return start();
  confirmation_ = parts_.store.confirm({this, &DuplicateRepair::on_confirmed});
  if (!confirmation_.is_pending()) on_confirmed({});
}

void DuplicateRepair::on_confirmed(const Result<>& outcome) {
  if (!outcome) return start();
  writes_.clear();
  const std::vector<Finding> findings = find();
  for (size_t i = 0; i < std::min(findings.size(), kRepairsMax); ++i) {
    const Finding& finding = findings[i];
    LOG(kWarn, "apiserver: duplicate allocation", kv("object", finding.object->key()),
        kv("error", finding.message));
    write_event(finding);
    repair(finding);
  }
  if (!findings.empty()) timer_->arm(parts_.clock.now() + kLookEvery);
}

// The reasons are those of upstream's repair controllers.
std::vector<DuplicateRepair::Finding> DuplicateRepair::find() const {
  std::vector<Finding> findings;
  const auto add = [&](const auto& duplicate, std::string_view reason, std::string_view what,
                       const std::string& value) {
    api::ObjectRef keeper = service_named(parts_.store, duplicate.other_owner);
    api::ObjectRef other = service_named(parts_.store, duplicate.owner);
    if (!keeper || !other) return;
    if (has_precedence(*other, *keeper)) std::swap(keeper, other);
    findings.push_back({other, reason,
                        join({what, value, " is also assigned to Service ", keeper->ns(), "/",
                              keeper->name(), "; this Service gets another"}),
                        value});
  };
  for (const auto& each : parts_.addresses.addresses().duplicates())
    add(each, "ClusterIPAlreadyAllocated", "cluster IP ", each.value.text());
  for (const auto& each : parts_.addresses.node_ports().duplicates())
    add(each, "PortAlreadyAllocated", "node port ", std::to_string(each.value));
  find_ranges(findings);
  return findings;
}

// In the order of addresses, a range can only lie in the last one that is kept.
void DuplicateRepair::find_ranges(std::vector<Finding>& findings) const {
  std::vector<std::pair<Cidr, std::string>> ranges;
  api::for_each(parts_.store, api::kNode, {}, [&](const api::ObjectRef& node) {
    for (const Cidr& range : api::pod_ranges(*node))
      ranges.emplace_back(range, node->name());
  });
  std::ranges::sort(ranges);
  for (size_t kept = 0, at = 1; at < ranges.size(); ++at) {
    if (!ranges[kept].first.contains(ranges[at].first)) {
      kept = at;
      continue;
    }
    const std::string range = ranges[at].first.text();
    api::ObjectRef keeper = parts_.store.get(api::kNode, {}, ranges[kept].second);
    api::ObjectRef other = parts_.store.get(api::kNode, {}, ranges[at].second);
    if (!keeper || !other) continue;
    if (has_precedence(*other, *keeper)) {
      std::swap(keeper, other);
      kept = at;
    }
    findings.push_back({other,
                        api::kRangeTaken,
                        join({"Pod network ", range, " is also assigned to Node ", keeper->name(),
                              "; this Node gets another"}),
                        {}});
  }
}

// A Node without a range gets one from its controller.
Result<std::string> DuplicateRepair::patch_for(const Finding& finding) {
  if (finding.value.empty()) return std::string(R"({"spec":{"podCIDR":null,"podCIDRs":null}})");
  json::Tree tree;
  const json::Node service = finding.object->parse(tree);
  TRY(parts_.addresses.reassign(service, finding.value));
  json::Tree patch;
  patch.make_object().set("spec", service["spec"]);
  return json::write(patch.root());
}

void DuplicateRepair::repair(const Finding& finding) {
  Result<std::string> patch = patch_for(finding);
  if (!patch) {
    LOG(kWarn, "apiserver: cannot repair a duplicate allocation",
        kv("object", finding.object->key()), kv("error", patch.error().message));
    return;
  }
  Request& request = new_write(finding.object->kind(), finding.object->ns(), Verb::kPatch);
  request.name = finding.object->name();
  request.expected_version = finding.object->version();  // every server may try
  request.reassigns = true;
  request.http.body = std::move(*patch);
  parts_.pipeline.start_allowed(*writes_.back());
}

Request& DuplicateRepair::new_write(const api::Kind& kind, std::string_view ns, Verb verb) {
  Request& request = writes_.emplace_back(std::make_unique<Write>(parts_))->request;
  request.target = Target::kObjects;
  request.verb = verb;
  request.kind = &kind;
  request.version = kind.version;
  request.resource = kind.plural;
  request.ns = ns;
  request.user.name = "system:apiserver";
  return request;
}

void DuplicateRepair::write_event(const Finding& finding) {
  const api::ObjectRef& object = finding.object;
  const std::string_view ns = object->ns();
  json::Tree tree;
  const json::Node event = tree.make_object();
  const std::string now = rfc3339(parts_.clock.wall());
  const std::string name = join({object->uid(), ".", std::to_string(crc32c(finding.message))});
  event.object("metadata").set("name", name);
  const json::Node involved = event.object("involvedObject");
  involved.set("apiVersion", "v1");
  involved.set("kind", object->kind().name);
  involved.set("namespace", ns);
  involved.set("name", object->name());
  involved.set("uid", object->uid());
  event.set("type", "Warning");
  event.set("reason", finding.reason);
  event.set("message", finding.message);
  event.set("firstTimestamp", now);
  event.set("lastTimestamp", now);
  event.set("count", 1);
  event.object("source").set("component", "apiserver");
  Request& request = new_write(api::kEvent, ns.empty() ? "default" : ns, Verb::kCreate);
  request.http.body = json::write(event);
  parts_.pipeline.start_allowed(*writes_.back());
}

}  // namespace coracle::apiserver
