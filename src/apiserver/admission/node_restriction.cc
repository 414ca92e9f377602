// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/node_restriction.h"

#include <algorithm>
#include <map>

#include "api/certificate_signers.h"
#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "api/network/attachments.h"
#include "api/node_labels.h"
#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "api/pod/shared_images.h"
#include "api/pod/volume_transfer.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/auth/pod_references.h"
#include "base/bytes.h"
#include "base/unsupported_release.h"
#include "storage/api/data_history.h"
#include "storage/api/replication.h"

namespace coracle::apiserver {
namespace {

// Servers record in these which device holds a node's name, and administrators its images.
constexpr std::string_view kServerAnnotations[] = {"coracle.io/identity", "coracle.io/instance",
                                                   api::kSharedImagesAnnotation};

Error refuse(const Request& request, std::string_view node, std::string_view what) {
  return forbidden(request, join({"node \"", node, "\" ", what}));
}

// An absent, a null and an empty list or map are the same.
bool differs(json::Node one, json::Node other) {
  const auto is_empty = [](json::Node value) {
    return !value || value.is_null() ||
           ((value.is_object() || value.is_array()) && value.size() == 0);
  };
  return !(is_empty(one) && is_empty(other)) && !json::equal(one, other);
}

bool changes(const Request& request, std::string_view part, std::string_view field) {
  return differs(request.object[part][field], request.old[part][field]);
}

// Whether a member other than the comma-separated `exempt` ones differs.
bool differs_except(json::Node one, json::Node other, std::string_view exempt) {
  for (const json::Node side : {one, other}) {
    for (const json::Node member : side) {
      const std::string_view key = member.key();
      if (!has_word(exempt, ',', key) && differs(one[key], other[key])) return true;
    }
  }
  return false;
}

// The sorted keys of the labels that are added, changed or removed, and not the node's to set.
std::string forbidden_labels(const Request& request) {
  std::map<std::string_view, json::Node> changed;
  for (const json::Node label : request.old["metadata"]["labels"])
    changed[label.key()] = label;
  for (const json::Node label : request.object["metadata"]["labels"]) {
    const auto [at, is_new] = changed.try_emplace(label.key(), label);
    if (!is_new && json::equal(at->second, label)) changed.erase(at);
  }
  std::string keys;
  for (const auto& [key, value] : changed) {
    if (!api::node_may_set_label(key)) keys += join({keys.empty() ? "" : ", ", key});
  }
  return keys;
}

Result<> check_labels(const Request& request, std::string_view node) {
  // A server's own agent calls in process. Its device holds the CA's key, so there is nothing to
  // protect, and `--node-label node-role.kubernetes.io/...` keeps working there.
  if (request.http.path.empty()) return {};
  const std::string keys = forbidden_labels(request);
  if (keys.empty()) return {};
  if (!request.creating())
    return forbidden(request, join({"is not allowed to modify labels: ", keys}));
  return refuse(request, node, join({"is not allowed to set the following labels: ", keys}));
}

Result<> check_own_name(const Request& request, std::string_view node) {
  if (request.kind == &api::kLease && request.ns != "kube-node-lease")
    return forbidden(request, "can only access leases in the \"kube-node-lease\" system namespace");
  if (request.name == node) return {};
  if (request.kind == &api::kNode)
    return refuse(request, node, join({"is not allowed to modify node \"", request.name, "\""}));
  return forbidden(
      request, join({"can only access ", request.kind == &api::kLease ? "node lease" : "CSINode",
                     " with the same name as the requesting node"}));
}

Result<> check_node(const Request& request, std::string_view node) {
  TRY(check_own_name(request, node));
  if (request.object["spec"]["configSource"].is_object() &&
      changes(request, "spec", "configSource"))
    return refuse(request, node, "is not allowed to set configSource");
  for (const std::string_view key : kServerAnnotations) {
    if (differs(request.object["metadata"]["annotations"][key],
                request.old["metadata"]["annotations"][key]))
      return refuse(request, node, join({"is not allowed to modify the annotation ", key}));
  }
  if (!request.creating()) {
    if (changes(request, "spec", "taints"))
      return refuse(request, node, "is not allowed to modify taints");
    // CVE-2025-5187: an owner that does not exist has the garbage collector delete the node.
    if (changes(request, "metadata", "ownerReferences"))
      return refuse(request, node, "is not allowed to modify ownerReferences");
  }
  return check_labels(request, node);
}

Result<> check_mirror_owner(Parts& parts, const Request& request, std::string_view node) {
  const json::Node owners = request.object["metadata"]["ownerReferences"];
  const json::Node owner = owners.first();
  if (owners.size() > 1)
    return refuse(request, node,
                  "can only create pods with a single owner reference set to itself");
  if (owner["apiVersion"].string() != "v1" || owner["kind"].string() != "Node" ||
      owner["name"].string() != node)
    return refuse(request, node, "can only create pods with an owner reference set to itself");
  if (!owner["controller"].boolean())
    return refuse(request, node,
                  "can only create pods with a controller owner reference set to itself");
  if (owner["blockOwnerDeletion"].boolean())
    return refuse(request, node, "must not set blockOwnerDeletion on an owner reference");
  const api::ObjectRef self = parts.store.get(api::kNode, {}, node);
  if (!self) return not_found("nodes", node);
  if (owner["uid"].string() == self->uid()) return {};
  return forbidden(request, join({"node ", node, " UID mismatch: expected ", owner["uid"].string(),
                                  " got ", self->uid()}));
}

// A mirror Pod may refer to nothing: the node could otherwise read whatever it names there.
Result<> check_new_pod(Parts& parts, const Request& request, std::string_view node) {
  if (!is_mirror_pod(request.object)) {
    return forbidden(
        request, join({"pod does not have \"", kMirrorAnnotation, "\" annotation, node \"", node,
                       "\" can only create mirror pods"}));
  }
  if (request.object["spec"]["nodeName"].string() != node)
    return refuse(request, node, "can only create pods with spec.nodeName set to itself");
  TRY(check_mirror_owner(parts, request, node));
  const std::string_view resource = referenced_resource(request.object);
  if (resource.empty()) return {};
  return refuse(request, node, join({"can not create pods that reference ", resource}));
}

Result<> check_pod(Parts& parts, const Request& request, std::string_view node) {
  if (request.creating()) return check_new_pod(parts, request, node);
  if (request.subresource == api::Subresource::kNone) {
    return forbidden(request, join({"unexpected operation \"UPDATE\", node \"", node,
                                    "\" can only create and delete mirror pods"}));
  }
  if (request.subresource != api::Subresource::kStatus) {
    return forbidden(request, join({"unexpected pod subresource \"", request.subresource_text,
                                    "\", only 'status' and 'eviction' are allowed"}));
  }
  if (request.old["spec"]["nodeName"].string() != node)
    return refuse(request, node,
                  "can only update pod status for pods with spec.nodeName set to itself");
  // With other labels the Pod would join other Services.
  if (changes(request, "metadata", "labels"))
    return refuse(request, node, "cannot update labels through pod status");
  // The node could read any definition that it names there.
  if (differs(request.object["metadata"]["annotations"][api::kNetworksAnnotation],
              request.old["metadata"]["annotations"][api::kNetworksAnnotation]))
    return refuse(request, node, join({"cannot update the annotation ", api::kNetworksAnnotation}));
  for (const char* field : {"resourceClaimStatuses", "extendedResourceClaimStatus",
                            "nodeAllocatableResourceClaimStatuses"}) {
    if (changes(request, "status", field))
      return refuse(request, node, join({"cannot update status.", field}));
  }
  return {};
}

bool changes_metadata_except(const Request& request, std::string_view exempt) {
  return differs_except(request.object["metadata"], request.old["metadata"],
                        join({"resourceVersion,managedFields,", exempt}));
}

Result<> check_claim(const Request& request, std::string_view node) {
  if (request.subresource != api::Subresource::kStatus)
    return forbidden(request, "may only update PVC status");
  if (!changes_metadata_except(request, {}) &&
      !differs_except(request.object["status"], request.old["status"],
                      "capacity,conditions,allocatedResources,allocatedResourceStatuses"))
    return {};
  return refuse(request, node,
                "is not allowed to update fields other than status.capacity and status.conditions");
}

bool only_marks_directory_created(const Request& request) {
  const json::Node before = request.old["metadata"]["annotations"];
  const json::Node after = request.object["metadata"]["annotations"];
  return before[api::kProvisionedBy].string() == api::kLocalPath &&
         after[api::kDirectoryCreated].string() == "true" &&
         !differs_except(after, before, api::kDirectoryCreated) &&
         !changes_metadata_except(request, "annotations");
}

bool changes_only_annotations(const Request& request, std::string_view keys) {
  return !differs_except(request.object["metadata"]["annotations"],
                         request.old["metadata"]["annotations"], keys) &&
         !changes_metadata_except(request, "annotations") &&
         !differs_except(request.object, request.old, "apiVersion,kind,metadata");
}

bool only_advances_transfer(const Request& request, std::string_view node) {
  return api::is_step_of_target(request.old, request.object, node) &&
         changes_only_annotations(request,
                                  join({api::kTransferAnnotation, ",", api::kVolumeLocked}));
}

bool only_updates_own_replica(const Request& request, std::string_view node) {
  const auto before = api::replication_of(request.old);
  const auto after = api::replication_of(request.object);
  return before && after && api::is_change_allowed(*before, *after, node) &&
         changes_only_annotations(request, api::kReplication);
}

// An offer alone moves nothing: the volume's own node must confirm that it has no directory.
bool only_offers_newer_copy(const Request& request, std::string_view node) {
  return api::is_movable(request.old) &&
         request.object["metadata"]["annotations"][api::kNewerCopy].string() == node &&
         changes_only_annotations(request, api::kNewerCopy);
}

// Not in upstream, where a node writes no volumes. A node annotates a local-path volume when it has
// made the directory, and removes the finalizer when it has removed it. The target of a transfer
// reports its steps, and a node with a replica its state. After a restore, nodes say who has the
// data (storage/api/data_history.h). A node may change nothing else.
Result<> check_volume(Parts& parts, const Request& request, std::string_view node) {
  if (only_advances_transfer(request, node) || only_updates_own_replica(request, node) ||
      only_offers_newer_copy(request, node))
    return {};
  json::Tree tree;
  const json::Node remaining = tree.detached_array();
  const json::Node before = request.old["metadata"];
  for (const json::Node finalizer : before["finalizers"]) {
    if (finalizer.string() != api::kLocalPath) remaining.append(finalizer);
  }
  const bool releases = before["deletionTimestamp"] &&
                        remaining.size() < before["finalizers"].size() &&
                        !differs(remaining, request.object["metadata"]["finalizers"]) &&
                        !changes_metadata_except(request, "finalizers");
  const bool is_allowed = (releases || only_marks_directory_created(request) ||
                           changes_only_annotations(request, api::kDirectoryMissing)) &&
                          !differs_except(request.object, request.old, "apiVersion,kind,metadata");
  const api::ObjectRef self = parts.store.get(api::kNode, {}, node);
  const json::Node terms = request.old["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"];
  json::Tree node_tree;
  if (is_allowed && self && api::any_term_matches(terms, self->parse(node_tree))) return {};
  return refuse(request, node, "can only remove the finalizer of deleted local volumes on itself");
}

Result<> check_certificate_request(const Request& request, std::string_view node) {
  const json::Node spec = request.object["spec"];
  const std::string_view signer = spec["signerName"].string();
  if (!request.creating() ||
      (signer != api::kNodeClientSigner && signer != api::kNodeServingSigner))
    return {};
  const auto pem = from_base64(spec["request"].string());
  const auto wanted = pki::read_signing_request(pem ? std::string_view(*pem) : std::string_view());
  if (!wanted) return forbidden(request, join({"unable to parse csr: ", wanted.error().message}));
  const std::string own = join({"system:node:", node});
  if (wanted->common_name == own) return {};
  return forbidden(request, join({"can only create a node CSR with CN=", own}));
}

// The CSI driver behind a volume of the Pod; empty if it has none.
std::string csi_driver_of(const api::State& state, const api::Object& pod, json::Node volume) {
  const std::string name = api::claim_of(volume, pod.name());
  if (name.empty()) return std::string(volume["csi"]["driver"].string());
  const api::ObjectRef claim = state.get(api::kPersistentVolumeClaim, pod.ns(), name);
  const std::string_view bound = claim ? api::skim(claim->text(), {"spec", "volumeName"}) : "";
  if (bound.empty()) return {};
  const api::ObjectRef backing = state.get(api::kPersistentVolume, {}, bound);
  return std::string(backing ? api::skim(backing->text(), {"spec", "csi", "driver"}) : "");
}

bool uses_audience(const api::State& state, const api::Object& object, std::string_view audience) {
  json::Tree tree;
  const json::Node pod = object.parse(tree);
  const std::vector<std::string_view> projected = token_audiences_of(pod);
  if (std::ranges::find(projected, audience) != projected.end()) return true;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    const std::string name = csi_driver_of(state, object, volume);
    const api::ObjectRef driver =
        name.empty() ? api::ObjectRef() : state.get(api::kCSIDriver, {}, name);
    if (!driver) continue;
    json::Tree driver_tree;
    for (const json::Node wanted : driver->parse(driver_tree)["spec"]["tokenRequests"]) {
      if (wanted["audience"].string() == audience) return true;
    }
  }
  return false;
}

Result<> check_audience(Parts& parts,
                        const Request& request,
                        const api::Object& pod,
                        json::Node audiences) {
  if (audiences.size() > 1) return forbidden(request, "node may only request 0 or 1 audiences");
  const std::string_view audience = audiences.first().string();
  if (uses_audience(parts.store, pod, audience)) return {};
  Attributes asked;
  asked.verb = "request-serviceaccounts-token-audience";
  asked.resource = audience;
  asked.ns = request.ns;
  asked.name = request.name;
  if (audience.empty()) asked.resource = "*";  // an empty resource would mean a path
  if (parts.authorizer.decide(request.user, asked).allowed) return {};
  return forbidden(request,
                   join({request.user.name, " is not authorized to request tokens for audience \"",
                         audience, "\""}));
}

// spec.nodeName is immutable, and the authorizer allows updates of the node's own slices only.
Result<> check_slice(const Request& request, std::string_view node) {
  if (!request.creating()) return {};
  const std::string_view name = request.name;
  const size_t mark = name.rfind(api::kSliceNameMark);
  if (mark != std::string_view::npos &&
      name.substr(0, mark + api::kSliceNameMark.size()) != api::slice_name_prefix(node))
    return refuse(request, node, "cannot take the name of another node's ResourceSlice");
  if (request.object["spec"]["nodeName"].string() == node) return {};
  return forbidden(request,
                   "can only create ResourceSlice with the same NodeName as the requesting node");
}

Result<> check_slice_deletion(Parts& parts, const Request& request, std::string_view node) {
  const api::ObjectRef slice = parts.store.get(api::kResourceSlice, {}, request.name);
  if (!slice || api::skim(slice->text(), {"spec", "nodeName"}) == node) return {};
  return forbidden(request,
                   "can only delete ResourceSlice with the same NodeName as the requesting node");
}

// Release 0.1.0 reports a version without its number. Such an agent can write neither its status
// nor heartbeats, so its Node becomes NotReady. Its first status after an upgrade ends that.
Result<> check_agent_release(Parts& parts, const Request& request, std::string_view node) {
  if (request.http.path.empty()) return {};  // A server's own agent calls in process.
  const bool is_status =
      request.kind == &api::kNode && request.subresource == api::Subresource::kStatus;
  const api::ObjectRef stored =
      request.kind == &api::kLease ? parts.store.get(api::kNode, {}, node) : api::ObjectRef();
  std::string_view version;
  if (is_status) version = request.object["status"]["nodeInfo"]["kubeletVersion"].string();
  if (stored) version = api::skim(stored->text(), {"status", "nodeInfo", "kubeletVersion"});
  if (!version.ends_with("+coracle")) return {};
  return forbidden(request, unsupported_release(join({"node \"", node, "\""})));
}

bool is_named_after_node(const api::Kind* kind) {
  return kind == &api::kNode || kind == &api::kLease || kind == &api::kCSINode;
}

}  // namespace

Result<> admit_node_write(Parts& parts, Request& request) {
  const std::string_view node = request.user.node();
  if (node.empty()) return {};
  TRY(check_agent_release(parts, request, node));
  const api::Kind* kind = request.kind;
  if (kind == &api::kNode) return check_node(request, node);
  if (is_named_after_node(kind)) return check_own_name(request, node);
  if (kind == &api::kPod) return check_pod(parts, request, node);
  if (kind == &api::kPersistentVolumeClaim) return check_claim(request, node);
  if (kind == &api::kPersistentVolume) return check_volume(parts, request, node);
  if (kind == &api::kResourceSlice) return check_slice(request, node);
  if (kind == &api::kCertificateSigningRequest) return check_certificate_request(request, node);
  return {};
}

Result<> admit_node_delete(Parts& parts, Request& request) {
  const std::string_view node = request.user.node();
  if (node.empty()) return {};
  if (is_named_after_node(request.kind)) return check_own_name(request, node);
  if (request.kind == &api::kPersistentVolumeClaim)
    return forbidden(request, "may only update PVC status");
  if (request.kind == &api::kResourceSlice) return check_slice_deletion(parts, request, node);
  if (request.kind != &api::kPod) return {};
  const api::ObjectRef pod = parts.store.get(api::kPod, request.ns, request.name);
  if (!pod || api::node_of(*pod) == node) return {};  // 404 comes later
  const bool evicts = request.subresource == api::Subresource::kEviction;
  return refuse(
      request, node,
      join({"can only ", evicts ? "evict" : "delete", " pods with spec.nodeName set to itself"}));
}

Result<> admit_node_token(Parts& parts, const Request& request, json::Node body) {
  const std::string_view node = request.user.node();
  if (node.empty()) return {};
  const json::Node bound = body["spec"]["boundObjectRef"];
  const std::string_view name = bound["name"].string();
  const std::string_view uid = bound["uid"].string();
  if (bound["apiVersion"].string() != "v1" || bound["kind"].string() != "Pod" || name.empty())
    return forbidden(request, "node requested token not bound to a pod");
  if (uid.empty())
    return forbidden(request, "node requested token with a pod binding without a uid");
  const api::ObjectRef pod = parts.store.get(api::kPod, request.ns, name);
  if (!pod) return not_found("pods", name);
  if (pod->uid() != uid) {
    return forbidden(request, join({"the UID in the bound object reference (", uid,
                                    ") does not match the UID in record. The object might have "
                                    "been deleted and then recreated"}));
  }
  if (api::node_of(*pod) != node)
    return forbidden(request, "node requested token bound to a pod scheduled on a different node");
  return check_audience(parts, request, *pod, body["spec"]["audiences"]);
}

}  // namespace coracle::apiserver
