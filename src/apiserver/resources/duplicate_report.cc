// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/duplicate_report.h"

#include <map>

#include "apiserver/pipeline.h"
#include "apiserver/resources/service_addresses.h"
#include "base/bytes.h"
#include "base/log.h"

namespace coracle::apiserver {
namespace {

constexpr Duration kFirstLook = seconds(2);  // a quorum is usually there by then
constexpr Duration kLookEvery = minutes(5);
constexpr size_t kEventsMax = 256;

}  // namespace

// An Event that exists already, or cannot be written now, needs no handling.
class DuplicateReport::EventWrite final : public Exchange {
 public:
  explicit EventWrite(Parts& parts) : Exchange(parts.pipeline), store_(parts.store) {}
  ~EventWrite() override {
    if (waiting) store_.forget(*this);
  }
  void reply(Reply) override {}
  void fail(const Error&, std::string_view) override {}
  void close() override {}

 private:
  store::Store& store_;
};

DuplicateReport::DuplicateReport(Parts& parts) : parts_(parts), timer_(parts.clock.timer(*this)) {}
DuplicateReport::~DuplicateReport() = default;

void DuplicateReport::start() {
  timer_->arm(parts_.clock.now() + kFirstLook);
}

void DuplicateReport::on_alarm(port::Timer&) {
  if (!parts_.store.may_serve_cached()) return start();
  writes_.clear();
  const std::vector<Finding> findings = find();
  for (const Finding& finding : findings) {
    LOG(kWarn, "apiserver: duplicate allocation", kv("object", finding.owner),
        kv("error", finding.message));
    if (writes_.size() < kEventsMax) write_event(finding);
  }
  if (!findings.empty()) timer_->arm(parts_.clock.now() + kLookEvery);
}

// The reasons are those of upstream's repair controllers.
std::vector<DuplicateReport::Finding> DuplicateReport::find() const {
  std::vector<Finding> findings;
  for (const auto& each : parts_.addresses.addresses().duplicates()) {
    findings.push_back({&api::kService, each.owner, "ClusterIPAlreadyAllocated",
                        join({"cluster IP ", each.value.text(), " is also assigned to Service ",
                              each.other_owner, ": delete one of them and create it again"})});
  }
  for (const auto& each : parts_.addresses.node_ports().duplicates()) {
    findings.push_back(
        {&api::kService, each.owner, "PortAlreadyAllocated",
         join({"node port ", std::to_string(each.value), " is also assigned to Service ",
               each.other_owner, ": give one of them another port"})});
  }
  std::map<std::string, std::string> networks;
  api::for_each(parts_.store, api::kNode, {}, [&](const api::ObjectRef& node) {
    json::Tree tree;
    for (const json::Node network : node->parse(tree)["spec"]["podCIDRs"]) {
      const auto [first, is_new] = networks.emplace(network.string(), node->name());
      if (is_new) continue;
      findings.push_back({&api::kNode, std::string(node->name()), "CIDRAlreadyAllocated",
                          join({"Pod network ", first->first, " is also assigned to Node ",
                                first->second, ": delete one of them and let it join again"})});
    }
  });
  return findings;
}

void DuplicateReport::write_event(const Finding& finding) {
  const std::string_view owner = finding.owner;
  const size_t slash = owner.find('/');
  const std::string_view ns = slash == std::string_view::npos ? "" : owner.substr(0, slash);
  const api::ObjectRef object = parts_.store.get(*finding.kind, ns, owner.substr(slash + 1));
  if (!object) return;
  json::Tree tree;
  const json::Node event = tree.make_object();
  const std::string now = rfc3339(parts_.clock.wall());
  const std::string name = join({object->uid(), ".", std::to_string(crc32c(finding.message))});
  event.object("metadata").set("name", name);
  const json::Node involved = event.object("involvedObject");
  involved.set("apiVersion", "v1");
  involved.set("kind", finding.kind->name);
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
  EventWrite& write = *writes_.emplace_back(std::make_unique<EventWrite>(parts_));
  Request& request = write.request;
  request.target = Target::kObjects;
  request.verb = Verb::kCreate;
  request.kind = &api::kEvent;
  request.version = "v1";
  request.resource = "events";
  request.ns = ns.empty() ? "default" : ns;
  request.user.name = "system:apiserver";
  request.http.body = json::write(event);
  parts_.pipeline.start_allowed(write);
}

}  // namespace coracle::apiserver
