// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/node_authorizer.h"

#include <algorithm>

#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "api/network/attachments.h"
#include "api/pod/claims.h"
#include "api/pod/image_name.h"
#include "api/pod/image_policy.h"
#include "api/selector.h"
#include "api/skim.h"
#include "apiserver/auth/pod_references.h"
#include "base/bytes.h"
#include "base/search.h"
#include "image/api/image_access.h"
#include "storage/api/replication.h"

namespace coracle::apiserver {
namespace {

struct Question {
  const api::State& state;
  NodePods& pods;
  std::string_view node;
  const Attributes& asked;
};

Decision allow(const Question&) {
  return {true, {}};
}

Decision if_related(const Question& question, bool (*is_related)(const Question&)) {
  if (question.asked.name.empty()) return {false, "No Object name found"};
  if (is_related(question)) return {true, {}};
  return {false,
          join({"no relationship found between node '", question.node, "' and this object"})};
}

// Whether `test` holds for one of the node's Pods in `ns` (empty: in any namespace) whose text
// contains `hint`. Mirror Pods do not count, because the node itself creates them.
template <class Test>
bool any_pod(const Question& question, std::string_view ns, std::string_view hint, Test test) {
  struct Search final : api::Visitor {
    Search(std::string_view hint_in, Test& test_in) : text(hint_in), holds(test_in) {}
    bool visit(const api::ObjectRef& object) override {
      if (!contains(object->text(), text)) return true;
      json::Tree tree;
      const json::Node pod = object->parse(tree);
      found = !is_mirror_pod(pod) && holds(pod);
      return !found;
    }
    std::string_view text;
    Test& holds;
    bool found = false;
  } search(hint, test);
  question.pods.visit(question.node, ns, search);
  return search.found;
}

template <class Names>
bool has(const Names& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

bool uses_claim(const Question& question, std::string_view ns, std::string_view name) {
  return !ns.empty() && any_pod(question, ns, "\"volumes\"",
                                [&](json::Node pod) { return has(api::claims_of(pod), name); });
}

// Pod -> claim -> volume -> Secret. The Secret may be in another namespace than the Pod.
bool mounts_with_secret(const Question& question, json::Node pod) {
  const std::string_view ns = pod["metadata"]["namespace"].string();
  for (const std::string& name : api::claims_of(pod)) {
    const api::ObjectRef claim = question.state.get(api::kPersistentVolumeClaim, ns, name);
    const std::string_view bound = claim ? api::skim(claim->text(), {"spec", "volumeName"}) : "";
    if (bound.empty()) continue;
    const api::ObjectRef object = question.state.get(api::kPersistentVolume, {}, bound);
    if (!object) continue;
    json::Tree tree;
    const json::Node volume = object->parse(tree);
    const json::Node holder = volume["spec"]["claimRef"];
    if (holder["namespace"].string() == ns && holder["name"].string() == name &&
        volume_mounts_with_secret(volume, question.asked.ns, question.asked.name))
      return true;
  }
  return false;
}

bool is_named_by_pod(const Question& question, const api::Kind& kind) {
  const Attributes& asked = question.asked;
  const api::Key key{&kind, std::string(asked.ns), std::string(asked.name)};
  return question.pods.has_cached_reference(question.node, key) ||
         any_pod(question, asked.ns, asked.name, [&](json::Node pod) {
           if (!has(&kind == &api::kSecret ? secrets_of(pod) : config_maps_of(pod), asked.name))
             return false;
           question.pods.cache_references(question.node, pod);
           return true;
         });
}

bool is_secret_of_own_replica(const Question& question) {
  const std::string_view name = question.asked.name;
  if (question.asked.ns != api::kReplicationSecretNamespace) return false;
  const api::ObjectRef volume =
      question.state.get(api::kPersistentVolume, {}, name.substr(0, name.rfind('.')));
  const auto record = volume ? api::replication_of(*volume) : std::nullopt;
  return record && record->on(question.node) != nullptr &&
         record->secret_name(volume->name()) == name;
}

bool is_own_secret(const Question& question) {
  if (question.asked.ns.empty()) return false;
  return is_named_by_pod(question, api::kSecret) || is_secret_of_own_replica(question) ||
         any_pod(question, {}, "\"volumes\"",
                 [&](json::Node pod) { return mounts_with_secret(question, pod); });
}

bool is_own_config_map(const Question& question) {
  if (api::is_image_policy(api::kConfigMap, question.asked.ns, question.asked.name)) return true;
  return !question.asked.ns.empty() && is_named_by_pod(question, api::kConfigMap);
}

bool is_own_account(const Question& question) {
  const Attributes& asked = question.asked;
  return !asked.ns.empty() && any_pod(question, asked.ns, asked.name, [&](json::Node pod) {
    return pod["spec"]["serviceAccountName"].string() == asked.name;
  });
}

bool is_own_claim(const Question& question) {
  return uses_claim(question, question.asked.ns, question.asked.name);
}

bool is_own_volume(const Question& question) {
  const api::ObjectRef volume = question.state.get(api::kPersistentVolume, {}, question.asked.name);
  return volume &&
         uses_claim(question, api::skim(volume->text(), {"spec", "claimRef", "namespace"}),
                    api::skim(volume->text(), {"spec", "claimRef", "name"}));
}

bool is_own_attachment(const Question& question) {
  const api::ObjectRef object = question.state.get(api::kVolumeAttachment, {}, question.asked.name);
  return object && api::skim(object->text(), {"spec", "nodeName"}) == question.node;
}

bool is_own_resource_claim(const Question& question) {
  const Attributes& asked = question.asked;
  return !asked.ns.empty() && any_pod(question, asked.ns, asked.name, [&](json::Node pod) {
    return api::uses_resource_claim(pod, asked.name);
  });
}

// The node must see a definition of another namespace to learn whether it is shared.
bool is_own_network(const Question& question) {
  return any_pod(question, {}, api::kNetworksAnnotation, [&](json::Node pod) {
    return std::ranges::any_of(api::attachments_of(pod), [&](const api::Key& key) {
      return key.ns == question.asked.ns && key.name == question.asked.name;
    });
  });
}

bool is_own_slice(const Question& question) {
  const api::ObjectRef slice = question.state.get(api::kResourceSlice, {}, question.asked.name);
  return slice && api::skim(slice->text(), {"spec", "nodeName"}) == question.node;
}

bool is_own_pod(const Question& question) {
  const api::ObjectRef pod = question.state.get(api::kPod, question.asked.ns, question.asked.name);
  return pod && api::node_of(*pod) == question.node;
}

bool is_own_image(const Question& question) {
  const auto is_asked = [&](json::Node reference) {
    const Result<std::string> name = api::normal_image_name(reference.string());
    return name && *name == question.asked.name;
  };
  return any_pod(question, {}, "\"image\"", [&](json::Node pod) {
    for (const std::string_view list : {"initContainers", "containers", "ephemeralContainers"}) {
      for (const json::Node container : pod["spec"][list]) {
        if (is_asked(container["image"])) return true;
      }
    }
    for (const json::Node volume : pod["spec"]["volumes"]) {
      if (is_asked(volume["image"]["reference"])) return true;
    }
    return false;
  });
}

template <bool (*kIsRelated)(const Question&)>
Decision related(const Question& question) {
  return if_related(question, kIsRelated);
}

Decision list_pods(const Question& question) {
  const Result<api::FieldSelector> fields =
      api::FieldSelector::parse(api::kPod, question.asked.fields);
  if (fields && fields->required("spec.nodeName") == question.node) return {true, {}};
  if (!question.asked.name.empty()) return if_related(question, is_own_pod);
  return {false, "can only list/watch pods with spec.nodeName field selector"};
}

Decision list_slices(const Question& question) {
  const Result<api::FieldSelector> fields =
      api::FieldSelector::parse(api::kResourceSlice, question.asked.fields);
  if (fields && fields->required("spec.nodeName") == question.node) return {true, {}};
  return {false,
          "can only list/watch/deletecollection resourceslices with nodeName field selector"};
}

Decision read_node(const Question& question) {
  const std::string_view name = question.asked.name;
  if (name == question.node) return {true, {}};
  const std::string what = name.empty() ? std::string("all nodes") : join({"'", name, "'"});
  return {false,
          join({"node '", question.node, "' cannot read ", what, ", only its own Node object"})};
}

// The name of an object that is created is only known at admission.
bool is_named_after_node(const Question& question) {
  return question.asked.verb == "create" || question.asked.name == question.node;
}

Decision own_lease(const Question& question) {
  if (question.asked.ns != "kube-node-lease")
    return {false, "can only access leases in the \"kube-node-lease\" system namespace"};
  if (is_named_after_node(question)) return {true, {}};
  return {false, "can only access node lease with the same name as the requesting node"};
}

Decision own_csi_node(const Question& question) {
  if (is_named_after_node(question)) return {true, {}};
  return {false, "can only access CSINode with the same name as the requesting node"};
}

// The first row that matches decides.
struct Row {
  Rule rule;
  Decision (*decide)(const Question& question);
};

constexpr std::string_view kRead = "get,list,watch";
constexpr std::string_view kOneObject = "get,create,update,patch,delete";
constexpr std::string_view kStorage = "storage.k8s.io";
constexpr std::string_view kResourceGroup = "resource.k8s.io";

constexpr Row kRows[] = {
    // More than upstream gives to a kubelet; tests/access/exceptions.txt has each with its reason.
    // The agent is also the node's kube-proxy, DNS server, network plugin and local provisioner.
    {{"watch", "-", "nodes,persistentvolumes"}, allow},
    {{"watch", "discovery.k8s.io", "endpointslices"}, allow},
    {{"watch", "networking.k8s.io", "networkpolicies,servicecidrs"}, allow},
    {{"watch", "-", "persistentvolumeclaims"}, related<is_own_claim>},
    {{"watch", kResourceGroup, "resourceclaims"}, related<is_own_resource_claim>},
    {{"patch", "-", "persistentvolumes"}, allow},
    {{"get", api::kImageAccessGroup, api::kImageAccessResource}, related<is_own_image>},
    {{kRead, api::kAttachmentGroup, api::kAttachmentPlural}, related<is_own_network>},

    {{kRead, "-", "secrets"}, related<is_own_secret>},
    {{kRead, "-", "configmaps"}, related<is_own_config_map>},
    {{"get", "-", "serviceaccounts"}, related<is_own_account>},
    {{"create", "-", "serviceaccounts/token"}, related<is_own_account>},
    {{"get", "-", "persistentvolumeclaims"}, related<is_own_claim>},
    {{"update,patch", "-", "persistentvolumeclaims/status"}, related<is_own_claim>},
    {{"get", "-", "persistentvolumes"}, related<is_own_volume>},
    {{"get", kStorage, "volumeattachments"}, related<is_own_attachment>},
    {{"get", kResourceGroup, "resourceclaims"}, related<is_own_resource_claim>},
    {{"create", kResourceGroup, "resourceslices"}, allow},
    {{"get,update,patch,delete", kResourceGroup, "resourceslices"}, related<is_own_slice>},
    {{"list,watch,deletecollection", kResourceGroup, "resourceslices"}, list_slices},
    {{"get", "-", "pods"}, related<is_own_pod>},
    {{"list,watch", "-", "pods"}, list_pods},
    {{"create,delete", "-", "pods"}, allow},
    {{"update,patch", "-", "pods/status"}, allow},
    {{"create", "-", "pods/eviction"}, allow},
    {{kRead, "-", "nodes"}, read_node},
    {{"create,update,patch", "-", "nodes"}, allow},
    {{"update,patch", "-", "nodes/status"}, allow},
    {{kOneObject, "coordination.k8s.io", "leases"}, own_lease},
    {{kOneObject, kStorage, "csinodes"}, own_csi_node},
    {{"create", "authentication.k8s.io", "tokenreviews"}, allow},
    {{"create", "authorization.k8s.io", "subjectaccessreviews,localsubjectaccessreviews"}, allow},
    {{kRead, "-", "services"}, allow},
    {{"get", "-", "endpoints"}, allow},
    {{"create,update,patch", "-", "events"}, allow},
    {{"create,get,list,watch", "certificates.k8s.io", "certificatesigningrequests"}, allow},
    {{kRead, kStorage, "csidrivers"}, allow},
    {{kRead, "node.k8s.io", "runtimeclasses"}, allow},
};

}  // namespace

Decision authorize_node(const api::State& state,
                        NodePods& pods,
                        std::string_view node,
                        const Attributes& asked) {
  ASSERT(!node.empty());  // An empty name would match every Pod that has no node.
  if (asked.is_network_view && asked.verb == "watch" && asked.subresource.empty())
    return {true, {}};
  for (const Row& row : kRows) {
    if (rule_allows(row.rule, asked)) return row.decide({state, pods, node, asked});
  }
  return {};
}

}  // namespace coracle::apiserver
