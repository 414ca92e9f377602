// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/service_proxy.h"

#include <algorithm>
#include <list>
#include <utility>

#include "api/network/pod_encryption.h"
#include "api/network/service_ranges.h"
#include "api/pod/host_ports.h"
#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/search.h"
#include "base/sort.h"
#include "json/tree.h"
#include "network/api/added_pod_ranges.h"
#include "network/node/proxy/plan.h"

namespace coracle::proxy {

namespace {

constexpr Duration kRetryAfter = seconds(5);
// The kernel sends no notification when route_localnet is reset.
constexpr Duration kLookAfter = seconds(30);
constexpr size_t kChangesMax = 64;  // Services in one turn; more are applied as a whole
constexpr size_t kSliceBytesMax = size_t{4} * 1024 * 1024;  // All are parsed at the same time.
constexpr char kPodMark = '/';                              // begins no name of a Service

constinit metrics::Family sync_durations({metrics::Endpoint::kNode, metrics::Type::kHistogram,
                                          "kubeproxy_sync_proxy_rules_duration_seconds",
                                          "Time to bring the Service rules up to date."});
constinit metrics::Family last_sync({metrics::Endpoint::kNode, metrics::Type::kGauge,
                                     "kubeproxy_sync_proxy_rules_last_timestamp_seconds",
                                     "When the Service rules were last applied."});
constinit metrics::Family sync_failures({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                         "kubeproxy_sync_proxy_rules_nftables_sync_failures_total",
                                         "Failures to apply the Service rules."});
constinit metrics::Family service_changes({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                           "kubeproxy_sync_proxy_rules_service_changes_total",
                                           "Changes of Services."});
constinit metrics::Family endpoint_changes({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                            "kubeproxy_sync_proxy_rules_endpoint_changes_total",
                                            "Changes of EndpointSlices."});

ServiceName pod_plan_name(const api::Object& pod) {
  return {std::string(pod.ns()), join({{&kPodMark, 1}, pod.name()})};
}

}  // namespace

ServiceProxy::ServiceProxy(api::Client& client,
                           port::Clock& clock,
                           port::PacketFilter& filter,
                           ProxyOptions options)
    : client_(client),
      clock_(clock),
      filter_(filter),
      options_(std::move(options)),
      shares_(options_.rule_bytes_max / kBytesPerRuleElement),
      replan_(clock.timer(*this)) {
  for (const Cidr& services : ranges_of(options_.service_cidr)) {
    if (const std::optional<Cidr>& pods = options_.pod_cidr.of_family(services.is_ip6()))
      families_.push_back({services, *pods, clock.timer(*this)});
  }
}

void ServiceProxy::start() {
  subscription_ += client_.subscribe({this, &ServiceProxy::on_change});
  slices_.load(client_.state());
  added_cidrs_ = api::added_service_ranges(client_.state());
  learn_node();
  mark_all();
  clock_.at_turn_end(*this);  // also with no Service at all: the table must exist
}

void ServiceProxy::repair(std::vector<Ip> host_addresses) {
  host_addresses_ = std::move(host_addresses);
  applies_all_ = true;
  clock_.at_turn_end(*this);
}

void ServiceProxy::on_local_pods_changed(const std::vector<LocalPod>& pods) {
  for (const auto& [name, pod] : std::exchange(local_pods_, {}))
    mark(name);
  for (const LocalPod& pod : pods) {
    if (!pod.object || !api::may_have_host_ports(*pod.object)) continue;
    const ServiceName name = pod_plan_name(*pod.object);
    local_pods_.emplace(name, LocalAddresses{std::string(pod.object->uid()), pod.addresses});
    mark(name);
  }
}

std::string ServiceProxy::problem() const {
  for (const Family& family : families_) {
    if (!family.error.empty()) return join({"cannot apply the Service rules: ", family.error});
  }
  return {};
}

void ServiceProxy::mark_all() {
  api::for_each(client_.state(), api::kService, {}, [this](const api::ObjectRef& service) {
    mark({std::string(service->ns()), std::string(service->name())});
  });
  api::for_each(client_.state(), api::kPod, {},
                [this](const api::ObjectRef& pod) { mark_pod(*pod); });
}

void ServiceProxy::mark_pod(const api::Object& pod) {
  ServiceName name = pod_plan_name(pod);
  if (planned_.contains(name) || api::may_have_host_ports(pod)) mark(std::move(name));
}

// True if its zone or its addresses changed.
bool ServiceProxy::learn_node() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, options_.node_name);
  if (!node) return false;
  json::Tree tree;
  const json::Node root = node->parse(tree);
  const std::string_view zone = root["metadata"]["labels"]["topology.kubernetes.io/zone"].string();
  std::vector<Ip> addresses;
  for (const json::Node each : root["status"]["addresses"]) {
    const std::optional<Ip> address = parse_ip(each["address"].string());
    if (address && each["type"].string() == "InternalIP") addresses.push_back(*address);
  }
  if (zone == zone_ && addresses == addresses_) return false;
  zone_ = zone;
  addresses_ = std::move(addresses);
  return true;
}

void ServiceProxy::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (&object.kind() == &api::kNode && object.name() == options_.node_name && learn_node())
    mark_all();
  if (&object.kind() == &api::kNode && api::changes_wireguard_port(change)) mark_all();
  if (&object.kind() == &api::kService) {
    service_changes.add();
    mark({std::string(object.ns()), std::string(object.name())});
    return;
  }
  if (&object.kind() == &api::kServiceCIDR) {
    added_cidrs_ = api::added_service_ranges(client_.state());
    return repair(host_addresses_);
  }
  if (&object.kind() == &api::kPod) return mark_pod(object);
  if (&object.kind() != &api::kEndpointSlice) return;
  endpoint_changes.add();
  SliceIndex::Touched touched = slices_.take(change);
  if (!touched.before.name.empty()) mark(std::move(touched.before));
  if (!touched.after.name.empty()) mark(std::move(touched.after));
}

void ServiceProxy::mark(ServiceName service) {
  dirty_.insert(std::move(service));
  pacer_.request();
}

void ServiceProxy::on_turn_end() {
  const Wall began = clock_.wall();  // only this clock advances within a turn
  applies_all_ = applies_all_ || dirty_.size() > kChangesMax;
  const std::vector<port::ServiceChanges> changes = plan_dirty();
  for (size_t i = 0; i < families_.size(); i++) {
    if (applies_all_ || !update(families_[i], changes[i])) apply(families_[i]);
  }
  applies_all_ = false;
  // Each change of a Service's slices reads all of them again, so very many must share that work.
  constexpr size_t kUnpacedSlicesMax = 128;
  if (const size_t slices = std::exchange(most_slices_, 0); slices > kUnpacedSlicesMax)
    pacer_.pause(nanoseconds(300'000) * static_cast<int64_t>(slices));
  sync_durations.observe({}, clock_.wall() - began);
  if (!problem().empty()) return;
  last_update_ = began;
  last_sync.set({}, static_cast<uint64_t>(began.seconds()));
}

// A contested port may pass to another Service, which only apply() finds.
bool ServiceProxy::update(Family& family, const port::ServiceChanges& changes) {
  constexpr size_t kPortsPerUpdateMax = 256;  // An update's cost is quadratic in its ports.
  if (changes.removed.size() + changes.added.size() > kPortsPerUpdateMax) return false;
  const auto is_contested = [&](const auto& at) { return family.contested.contains(at); };
  if (!family.error.empty() || std::ranges::any_of(changes.removed, is_contested)) return false;
  return (changes.removed.empty() && changes.added.empty()) || filter_.update(changes);
}

bool ServiceProxy::is_served(const Family& family, const port::VirtualPort& at) const {
  if (at.address.is_ip6() != family.service_cidr.is_ip6()) return false;
  if (std::ranges::count(host_addresses_, at.address) == 0) return true;
  const auto has_it = [&at](const Cidr& range) { return range.contains(at.address); };
  return !has_it(family.service_cidr) && std::ranges::none_of(added_cidrs_, has_it);
}

void ServiceProxy::replan_incomplete() {
  dirty_.insert(incomplete_.begin(), incomplete_.end());
  on_turn_end();
  replan_->disarm();  // What they free for each other must not start an endless series.
}

void ServiceProxy::on_alarm(port::Timer& timer) {
  if (&timer == replan_.get()) return replan_incomplete();
  for (Family& family : families_)
    if (family.again.get() == &timer) apply(family);
}

std::vector<port::ServiceChanges> ServiceProxy::plan_dirty() {
  std::vector<port::ServiceChanges> changes = {{options_.service_cidr.is_ip6_only()}, {true}};
  for (const ServiceName& name : dirty_) {
    const bool is_pod = name.name.front() == kPodMark;
    const api::ObjectRef object =
        client_.state().get(is_pod ? api::kPod : api::kService, name.ns, name.name.substr(is_pod));
    std::vector<port::VirtualService> services;
    const uint64_t charged = shares_.charged();
    shares_.release(name);
    incomplete_.erase(name);
    if (object) services = plan(name, *object);
    if (object) leave_out_own_ports(*object, services);
    if (shares_.charged() < charged && !incomplete_.empty() && !replan_->armed())
      replan_->arm(clock_.now() + kRetryAfter);
    const auto planned = planned_.try_emplace(name).first;
    for (size_t i = 0; i < families_.size() && !applies_all_ && planned->second != services; i++) {
      for (const port::VirtualService& each : planned->second)
        if (is_served(families_[i], each.at)) changes[i].removed.push_back(each.at);
      for (const port::VirtualService& each : services)
        if (is_served(families_[i], each.at)) changes[i].added.push_back(each);
    }
    planned->second = std::move(services);
    if (planned->second.empty()) planned_.erase(planned);
  }
  dirty_.clear();
  return changes;
}

std::vector<port::VirtualService> ServiceProxy::plan(const ServiceName& name,
                                                     const api::Object& object) {
  const api::ObjectWork work("kube-proxy", object);
  if (work.is_quarantined()) return {};
  json::Tree tree;
  const json::Node node = object.parse(tree);
  if (&object.kind() == &api::kPod) {
    if (node["spec"]["nodeName"].string() != options_.node_name) return {};
    const auto [first, last] = local_pods_.equal_range(name);
    for (auto local = first; local != last; ++local)
      if (local->second.uid == object.uid()) return plan_host_ports(node, local->second.addresses);
    return plan_host_ports(node);
  }
  std::list<json::Tree> trees;
  std::vector<json::Node> slices;
  size_t slice_bytes = 0;
  if (const std::set<std::string>* of_service = slices_.slices_of(name)) {
    for (const std::string& slice_name : *of_service) {
      const api::ObjectRef slice = client_.state().get(api::kEndpointSlice, name.ns, slice_name);
      if (!slice) continue;
      if (slice_bytes + slice->text().size() > kSliceBytesMax) {
        report_excess(object, "its EndpointSlices exceed the limit of 4 MiB");
        break;
      }
      slice_bytes += slice->text().size();
      slices.push_back(slice->parse(trees.emplace_back()));
    }
  }
  most_slices_ = std::max(most_slices_, slices.size());
  const uint64_t bytes = object.text().size() + slice_bytes;
  const Place here{options_.node_name, zone_, addresses_, client_.forwarded_server(),
                   options_.node_ips};
  const RuleShares::Limits limits = shares_.limits(name, bytes);
  RuleBudget budget{limits.whole};
  std::vector<port::VirtualService> services = plan_service(node, slices, here, &budget);
  if (budget.is_exceeded) {
    incomplete_.insert(name);
    report_excess(object, join({"its ports, addresses and endpoints exceed the limit of ",
                                std::to_string(limits.whole),
                                " rule elements, which depends on the node's memory and on the "
                                "other Services"}));
  }
  if (budget.is_exceeded && budget.used > limits.partial) {
    budget = {limits.partial};
    services = plan_service(node, slices, here, &budget);
  }
  shares_.charge(name, bytes, budget.used);
  // The result is kept, so it gets no spare capacity.
  return {std::make_move_iterator(services.begin()), std::make_move_iterator(services.end())};
}

// Of this node or another one: the rules also translate what this node sends.
bool ServiceProxy::is_node_address(const Ip& address) const {
  bool is_found = address.is_any() || is_loopback(address) || address == options_.api_vip ||
                  std::ranges::count(host_addresses_, address) > 0;
  const std::string member = join({R"("address":")", address.text(), "\""});
  api::for_each(client_.state(), api::kNode, {}, [&](const api::ObjectRef& node) {
    is_found = is_found || contains(node->text(), member);
  });
  return is_found;
}

void ServiceProxy::leave_out_own_ports(const api::Object& object,
                                       std::vector<port::VirtualService>& services) {
  std::string taken;
  std::erase_if(services, [&](const port::VirtualService& each) {
    const bool is_tcp = each.at.transport == port::Transport::kTcp;
    if (each.at.transport == port::Transport::kSctp ||
        options_.service_cidr.around(each.at.address))
      return false;
    // At another node's address it may meet a server.
    api::ListenerPorts listeners = options_.listeners;
    listeners.is_server = listeners.is_server || &object.kind() != &api::kPod;
    std::string reserved =
        api::reserved_port(listeners, client_.state(), is_tcp ? "TCP" : "UDP", each.at.port);
    if (reserved.empty() || !is_node_address(each.at.address)) return false;
    taken = std::move(reserved);
    return true;
  });
  if (!taken.empty() && options_.events != nullptr)
    options_.events->warning(object, "PortReserved",
                             join({"Node ", options_.node_name, " does not serve ", taken}));
}

void ServiceProxy::report_excess(const api::Object& service, std::string_view why) {
  const std::string message =
      join({"Node ", options_.node_name, " serves only a part of this Service: ", why});
  if (options_.events != nullptr) options_.events->warning(service, "ServiceTooLarge", message);
}

void ServiceProxy::apply(Family& family) {
  port::Ruleset ruleset;
  ruleset.service_cidr = family.service_cidr;
  ruleset.pod_cidr = family.pod_cidr;
  ruleset.pod_link = options_.pod_link;
  if (!family.service_cidr.is_ip6()) ruleset.loopback_source = options_.gateway;
  for (const Cidr& added : added_cidrs_) {
    if (added.is_ip6() == family.service_cidr.is_ip6()) ruleset.added_cidrs.push_back(added);
  }
  for (const Cidr& added : api::added_pod_ranges(client_.state())) {
    if (added.is_ip6() == family.pod_cidr.is_ip6()) ruleset.added_pod_cidrs.push_back(added);
  }
  std::vector<const port::VirtualService*> wanted;
  const auto add = [&](const std::vector<port::VirtualService>& services) {
    for (const port::VirtualService& each : services)
      if (is_served(family, each.at)) wanted.push_back(&each);
  };
  add(options_.own);  // the first of an address and port wins
  for (const auto& [name, services] : planned_)
    add(services);
  sort(wanted,
       [](const port::VirtualService* a, const port::VirtualService* b) { return a->at < b->at; });
  family.contested.clear();
  ruleset.services.reserve(wanted.size());
  for (const port::VirtualService* each : wanted) {
    if (!ruleset.services.empty() && ruleset.services.back().at == each->at)
      family.contested.insert(each->at);
    else
      ruleset.services.push_back(*each);
  }
  const Result<> applied = filter_.apply(ruleset);
  family.again->arm(clock_.now() + (applied ? kLookAfter : kRetryAfter));
  family.error = applied ? std::string() : applied.error().message;
  sync_failures.add({}, applied ? 0 : 1);
  if (applied) return;
  LOG(kError, "proxy: cannot apply the Service rules", kv("cidr", family.service_cidr.text()),
      kv("error", applied.error().message));
}

}  // namespace coracle::proxy
