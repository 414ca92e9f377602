// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/board.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "api/device/claims.h"
#include "api/network/attachments.h"
#include "api/ownership.h"
#include "api/pod/claims.h"
#include "api/pod/list_limits.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::scheduler {

namespace {

constexpr std::string_view kZone = "topology.kubernetes.io/zone";

// A shape takes up to seven times the bytes of its key. What keys have beyond the size of an
// ordinary one comes from a pool, of which a namespace gets a third.
constexpr size_t kShapeBytesPerKeyByte = 5;  // for usual ones
constexpr size_t kOrdinaryKeyBytes = size_t{8} * 1024;
constexpr size_t kNamespaceKeyBytesMax = size_t{512} * 1024;
constexpr size_t kPoolKeyBytesMax = 3 * kNamespaceKeyBytesMax;

size_t pooled_bytes(std::string_view key) {
  return key.size() - std::min(key.size(), kOrdinaryKeyBytes);
}

// All of a pod that decides where it may run. Pods for which this is equal are of one shape.
std::string shape_key(json::Node pod, std::string_view controller) {
  const json::Node spec = pod["spec"];
  std::string key = join({pod["metadata"]["namespace"].string(), "\n", controller, "\n",
                          std::to_string(spec["priority"].integer()), "\n",
                          spec["preemptionPolicy"].string(), "\n"});
  const auto add = [&key](json::Node node) {
    if (node) json::write_to(key, node);
    key += '\n';
  };
  add(pod["metadata"]["labels"]);
  add(pod["metadata"]["annotations"][api::kNetworksAnnotation]);
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : spec[list]) {
      add(container["resources"]);
      add(container["ports"]);
      key += join({container["image"].string(), "\n", container["restartPolicy"].string(), "\n"});
    }
    key += '\n';
  }
  for (const char* field : {"nodeSelector", "affinity", "tolerations", "topologySpreadConstraints",
                            "overhead", "resources"})
    add(spec[field]);
  for (const std::string& claim : api::claims_of(pod))
    key += join({claim, "\n"});
  if (const auto excess = api::find_list_excess(spec)) return key + excess->message();
  for (const json::Node entry : spec["resourceClaims"])
    key += join({"/", api::resource_claim_name(pod, entry), "\n"});
  return key;
}

void use(NodeOffer& node, const PodNeeds& needs) {
  node.used.add(needs.requests);
  node.scored.add(needs.scored);
  node.ports.insert(node.ports.end(), needs.ports.begin(), needs.ports.end());
  ++node.pods;
}

void give_back(NodeOffer& node, const PodNeeds& needs) {
  node.used.subtract(needs.requests);
  node.scored.subtract(needs.scored);
  --node.pods;
  if (needs.ports.empty()) return;
  std::multiset<std::tuple<int64_t, std::string_view, std::string_view>> returned;
  for (const api::HostPort& port : needs.ports)
    returned.emplace(port.port, port.protocol, port.address);
  std::erase_if(node.ports, [&returned](const api::HostPort& port) {
    return !returned.extract({port.port, port.protocol, port.address}).empty();
  });
}

bool is_aloof(const PodNeeds& needs) {
  return !needs.far.empty();
}

bool is_choosy(const PodNeeds& needs) {
  return !needs.far.empty() || !needs.near.empty() || !needs.liked.empty() ||
         !needs.disliked.empty();
}

}  // namespace

void Board::set_node(NodeOffer offer) {
  const auto [found, is_new] = nodes_.try_emplace(offer.name);
  BoardNode& node = found->second;
  if (!is_new) forget_images(node.offer);
  for (const auto& [image, bytes] : offer.images)
    ++images_[image];
  for (const std::string& image : offer.loaded_images)
    ++loaded_images_[image];
  ++architectures_[std::string(offer.architecture())];
  const std::string* zone = node.offer.label(kZone);
  const std::string old_zone = zone == nullptr ? "" : *zone;
  if (is_new) maps_.clear();
  if (!is_new && node.offer.labels != offer.labels) forget_areas();
  offer.used = std::move(node.offer.used);
  offer.scored = std::move(node.offer.scored);
  offer.ports = std::move(node.offer.ports);
  offer.pods = node.offer.pods;
  node.offer = std::move(offer);
  if (is_new) {
    node.id = next_id_++;
    by_id_[node.id] = &node;
    // Pods bound to a node that was not known yet count from now on.
    for (auto& [name, pod] : placed_) {
      if (pod.node != node.offer.name) continue;
      pod.at = &node;
      count(pod, 1);
    }
  }
  zone = node.offer.label(kZone);
  if (is_new || old_zone != (zone == nullptr ? "" : *zone)) order_.clear();
}

void Board::forget_images(const NodeOffer& offer) {
  const auto drop = [](auto& counts, std::string_view what) {
    const auto known = counts.find(what);
    if (known != counts.end() && --known->second == 0) counts.erase(known);
  };
  for (const auto& [image, bytes] : offer.images)
    drop(images_, image);
  for (const std::string& image : offer.loaded_images)
    drop(loaded_images_, image);
  drop(architectures_, offer.architecture());
}

void Board::remove_node(const std::string& name) {
  const auto found = nodes_.find(name);
  if (found == nodes_.end()) return;
  for (auto& [pod_name, pod] : placed_) {
    if (pod.node != name) continue;
    count(pod, -1);
    pod.at = nullptr;
  }
  forget_images(found->second.offer);
  maps_.clear();
  by_id_.erase(found->second.id);
  nodes_.erase(found);
  order_.clear();
}

void Board::clear() {
  devices_ = {};
  nodes_.clear();
  by_id_.clear();
  order_.clear();
  placed_.clear();
  by_ns_.clear();
  shapes_.clear();
  images_.clear();
  loaded_images_.clear();
  architectures_.clear();
  maps_.clear();
  area_lists_ = shape_bytes_ = 0;
  aloof_pods_ = choosy_pods_ = 0;
}

const std::vector<BoardNode*>& Board::nodes() const {
  if (!order_.empty()) return order_;
  std::map<std::string, std::vector<BoardNode*>> zones;
  for (const auto& [name, node] : nodes_) {
    const std::string* zone = node.offer.label(kZone);
    zones[zone == nullptr ? std::string() : *zone].push_back(by_id_.find(node.id)->second);
  }
  order_.reserve(nodes_.size());
  for (size_t round = 0; order_.size() < nodes_.size(); ++round) {
    for (const auto& [zone, members] : zones) {
      if (round < members.size()) order_.push_back(members[round]);
    }
  }
  return order_;
}

Shape& Board::shape_of(json::Node pod, const Shape* former) {
  const json::Node owner = api::controller_of(pod);
  const std::string controller =
      owner ? join({owner["kind"].string(), "/", owner["name"].string()}) : std::string();
  std::string key = shape_key(pod, controller);
  if (const auto known = shapes_.find(key); known != shapes_.end()) return *known->second;
  if (shapes_.size() >= sweep_at_ || pooled_bytes(key) > 0) sweep();
  auto shape = std::make_unique<Shape>();
  shape->ns = std::string(pod["metadata"]["namespace"].string());
  json::Node labels = pod["metadata"]["labels"];
  if (fits_pool(shape->ns, pooled_bytes(key), former)) {
    shape->needs = read_needs(pod);
  } else {
    shape->needs = read_requests_only(pod,
                                      "the labels, ports and scheduling constraints of the large "
                                      "Pods exceed the limit of 512 KiB "
                                      "for a namespace, or of 1536 KiB for all");
    shape->has_unknown_labels = json::write(labels).size() > kOrdinaryKeyBytes / 2;
    if (shape->has_unknown_labels) labels = {};
    const PodNeeds& needs = shape->needs;
    key = join({"\n", shape->ns, "\n", controller, "\n", std::to_string(needs.priority), "\n",
                std::to_string(needs.requests.cpu), "\n", std::to_string(needs.requests.memory),
                "\n", json::write(labels), shape->has_unknown_labels ? "?" : "",
                needs.far.empty() ? "" : pod["metadata"]["uid"].string()});
    for (const api::HostPort& port : needs.ports)
      key += join({"\n", port.address, " ", port.protocol, " ", std::to_string(port.port)});
    if (const auto known = shapes_.find(key); known != shapes_.end()) return *known->second;
  }
  shape->controller = controller;
  shape->tree = std::make_unique<json::Tree>();
  const json::Node root = shape->tree->make_object();
  root.set("labels", labels);
  shape->labels = root["labels"];
  if (const json::Node networks = pod["metadata"]["annotations"][api::kNetworksAnnotation];
      networks && shape->needs.problem.empty() && !pod["spec"]["hostNetwork"].boolean()) {
    shape->networks = root;
    root.object("metadata").set("namespace", std::string_view(shape->ns));
    root["metadata"].object("annotations").set(api::kNetworksAnnotation, networks);
  }
  shape->needs.node_name.clear();  // where it is, once it is placed
  for (const json::Node entry : pod["spec"]["resourceClaims"]) {
    if (!shape->needs.problem.empty()) break;
    const std::string_view claim = api::resource_claim_name(pod, entry);
    if (std::ranges::count(shape->resource_claims, claim) == 0)
      shape->resource_claims.emplace_back(claim);
  }
  Shape& made = *shape;
  made.bytes = sizeof(Shape) + made.tree->bytes() + kShapeBytesPerKeyByte * key.size();
  shape_bytes_ += made.bytes;
  by_ns_[made.ns].push_back(&made);
  shapes_.emplace(std::move(key), std::move(shape));
  return made;
}

bool Board::fits_pool(std::string_view ns, size_t bytes, const Shape* former) const {
  if (bytes == 0) return true;
  size_t of_namespace = bytes;
  size_t of_all = bytes;
  for (const auto& [key, shape] : shapes_) {
    if (shape.get() == former && shape->pods + shape->held == 1) continue;
    of_all += pooled_bytes(key);
    if (shape->ns == ns) of_namespace += pooled_bytes(key);
  }
  return of_namespace <= kNamespaceKeyBytesMax && of_all <= kPoolKeyBytesMax;
}

// Shapes that no pod has are kept for the next pod that is like them, but not for ever.
void Board::sweep() {
  const auto is_unused = [](const Shape* shape) { return shape->pods + shape->held == 0; };
  for (auto ns = by_ns_.begin(); ns != by_ns_.end();) {
    std::erase_if(ns->second, is_unused);
    ns = ns->second.empty() ? by_ns_.erase(ns) : std::next(ns);
  }
  std::erase_if(shapes_, [&](const auto& each) {
    if (is_unused(each.second.get())) shape_bytes_ -= each.second->bytes;
    return is_unused(each.second.get());
  });
  sweep_at_ = shapes_.size() + shapes_.size() / 4 + kUnusedShapesMin;
}

size_t Board::bytes() const {
  constexpr size_t kPlacedBytes = sizeof(Placed) + 250;    // with its names
  constexpr size_t kNodeBytes = sizeof(BoardNode) + 1000;  // with the usual labels and images
  return shape_bytes_ + placed_.size() * kPlacedBytes + nodes_.size() * kNodeBytes;
}

void Board::forget_areas() {
  for (const auto& [key, shape] : shapes_)
    shape->areas.clear();
  maps_.clear();
  area_lists_ = 0;
}

void Board::tidy() {
  constexpr size_t kAreaListsMax = 4096;
  constexpr size_t kMapsMax = 64;
  if (area_lists_ > kAreaListsMax || maps_.size() > kMapsMax) forget_areas();
}

const Shape::Areas& Board::areas_of(const Shape& shape, std::string_view key) const {
  if (const auto known = shape.areas.find(key); known != shape.areas.end()) return known->second;
  Shape::Areas& areas = shape.areas[std::string(key)];
  ++area_lists_;
  for (const auto& [id, count] : shape.counts) {
    const std::string* area = node_by_id(id).offer.label(key);
    if (area == nullptr) continue;
    Shape::Count& sum = areas[*area];
    sum.all += count.all;
    sum.deleting += count.deleting;
  }
  return areas;
}

const Board::Map& Board::map_of(std::string_view key) const {
  if (const auto known = maps_.find(key); known != maps_.end()) return known->second;
  Map& map = maps_[std::string(key)];
  for (const BoardNode* node : nodes()) {
    const std::string* area = node->offer.label(key);
    if (area == nullptr) continue;
    ++map.nodes;
    map.areas.push_back(*area);
  }
  sort(map.areas);
  map.areas.erase(std::unique(map.areas.begin(), map.areas.end()), map.areas.end());
  return map;
}

BoardNode* Board::find(std::string_view name) {
  const auto found = nodes_.find(name);
  return found == nodes_.end() ? nullptr : &found->second;
}

void Board::count(const Placed& pod, int by) {
  BoardNode* const at = pod.at != nullptr ? pod.at : find(pod.node);
  if (at == nullptr) return;
  BoardNode& node = *at;
  Shape::Count& count = pod.shape->counts[node.id];
  for (auto& [key, areas] : pod.shape->areas) {
    const std::string* label = node.offer.label(key);
    if (label == nullptr) continue;
    Shape::Count& area = areas[*label];
    area.all += static_cast<uint32_t>(by);
    area.deleting += pod.deleting ? static_cast<uint32_t>(by) : 0;
    if (area.all == 0) areas.erase(*label);
  }
  const PodNeeds& needs = pod.shape->needs;
  if (by > 0) {
    ++count.all;
    count.deleting += pod.deleting ? 1 : 0;
    use(node.offer, needs);
    node.pods.push_back(&pod);
  } else {
    --count.all;
    count.deleting -= pod.deleting ? 1 : 0;
    give_back(node.offer, needs);
    std::erase(node.pods, &pod);
    if (count.all == 0) pod.shape->counts.erase(node.id);
  }
}

void Board::place(Placed pod) {
  release(pod.name);
  pod.at = find(pod.node);
  seat(placed_.emplace(pod.name, std::move(pod)).first->second);
}

void Board::seat(const Placed& pod) {
  ++pod.shape->pods;
  aloof_pods_ += is_aloof(pod.shape->needs) ? 1 : 0;
  choosy_pods_ += is_choosy(pod.shape->needs) ? 1 : 0;
  count(pod, 1);
}

void Board::lift(const Placed& pod) {
  count(pod, -1);
  --pod.shape->pods;
  aloof_pods_ -= is_aloof(pod.shape->needs) ? 1 : 0;
  choosy_pods_ -= is_choosy(pod.shape->needs) ? 1 : 0;
}

bool Board::release(const PodName& pod) {
  const auto found = placed_.find(pod);
  if (found == placed_.end()) return false;
  lift(found->second);
  placed_.erase(found);
  return true;
}

const BoardNode* Board::node(std::string_view name) const {
  const auto found = nodes_.find(name);
  return found == nodes_.end() ? nullptr : &found->second;
}

const Placed* Board::placed(const PodName& pod) const {
  const auto found = placed_.find(pod);
  return found == placed_.end() ? nullptr : &found->second;
}

const std::vector<Shape*>& Board::shapes_in(std::string_view ns) const {
  static constexpr std::vector<Shape*> kNone;
  const auto found = by_ns_.find(ns);
  return found == by_ns_.end() ? kNone : found->second;
}

uint32_t Board::nodes_with_image(const std::string& image) const {
  const auto found = images_.find(image);
  return found == images_.end() ? 0 : found->second;
}

// Of those whose pods should not all be in one place (upstream helper.DefaultSelector).
std::optional<api::LabelSelector> Board::selector_of_controller(const Shape& shape) const {
  const std::string_view controller = shape.controller;
  const size_t slash = std::min(controller.find('/'), controller.size());
  for (const api::Kind* kind :
       {&api::kReplicaSet, &api::kStatefulSet, &api::kReplicationController}) {
    if (controller.substr(0, slash) != kind->name) continue;
    const api::ObjectRef object = state_->get(*kind, shape.ns, controller.substr(slash + 1));
    if (!object) return std::nullopt;
    json::Tree tree;
    const auto selector = tree.parse(api::skim_value(object->text(), {"spec", "selector"}));
    if (!selector) return std::nullopt;
    return api::LabelSelector::from_object(*selector);
  }
  return std::nullopt;
}

std::vector<api::LabelSelector> Board::family_selectors(const Shape& shape) const {
  if (state_ == nullptr) return {};
  if (std::exchange(shape.served_at, services_age_) != services_age_) {
    shape.served_by.clear();
    api::for_each(*state_, api::kService, shape.ns, [&](const api::ObjectRef& service) {
      json::Tree tree;
      auto selector = api::LabelSelector::from_map(service->parse(tree)["spec"]["selector"]);
      if (selector.matches(shape.labels)) shape.served_by.push_back(std::move(selector));
    });
  }
  std::vector<api::LabelSelector> selectors = shape.served_by;
  if (!shape.controller_selects) shape.controller_selects = selector_of_controller(shape);
  if (shape.controller_selects) selectors.push_back(*shape.controller_selects);
  return selectors;
}

}  // namespace coracle::scheduler
