// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/pod_admission.h"

#include <optional>

#include "api/pod/pod_amounts.h"
#include "api/pod/runtime_handler.h"
#include "api/quantity.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/consulted_objects.h"
#include "apiserver/auth/pod_references.h"
#include "apiserver/rest/metadata.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kTokenPath = "/var/run/secrets/kubernetes.io/serviceaccount";
constexpr int64_t kTokenSeconds = 3607;  // upstream: one hour and a bit, so that it is recognizable
constexpr int64_t kTolerationSeconds = 300;
constexpr std::string_view kOverheadAlone =
    "Pod Overhead set without corresponding RuntimeClass defined Overhead";
constexpr std::string_view kOverheadDiffers =
    "Pod's Overhead doesn't match RuntimeClass's defined Overhead";

// plugin/pkg/admission/serviceaccount: whoever creates it, a mirror Pod has no credentials.
Result<> check_mirror_pod(const Request& request) {
  const json::Node spec = request.object["spec"];
  if (!spec["serviceAccountName"].string(spec["serviceAccount"].string()).empty())
    return forbidden(request, "a mirror pod may not reference service accounts");
  if (!secrets_of(request.object).empty())
    return forbidden(request, "a mirror pod may not reference secrets");
  if (!token_audiences_of(request.object).empty())
    return forbidden(request, "a mirror pod may not use ServiceAccountToken volume projections");
  return {};
}

bool wants_token(json::Node spec, json::Node account) {
  if (const json::Node own = spec["automountServiceAccountToken"]; own) return own.boolean();
  if (const json::Node its = account["automountServiceAccountToken"]; its) return its.boolean();
  return true;
}

bool mounts_token(json::Node container) {
  for (const json::Node mount : container["volumeMounts"]) {
    if (mount["mountPath"].string() == kTokenPath) return true;
  }
  return false;
}

// plugin/pkg/admission/serviceaccount TokenVolumeSource
void add_token_volume(json::Node spec, std::string_view name) {
  const json::Node volume = spec.array("volumes").append_object();
  volume.set("name", name);
  const json::Node projected = volume.object("projected");
  projected.set("defaultMode", 420);
  const json::Node sources = projected.array("sources");
  const json::Node token = sources.append_object().object("serviceAccountToken");
  token.set("expirationSeconds", kTokenSeconds);
  token.set("path", "token");
  const json::Node authority = sources.append_object().object("configMap");
  authority.set("name", "kube-root-ca.crt");
  const json::Node item = authority.array("items").append_object();
  item.set("key", "ca.crt");
  item.set("path", "ca.crt");
  const json::Node downward = sources.append_object().object("downwardAPI");
  const json::Node ns = downward.array("items").append_object();
  ns.set("path", "namespace");
  const json::Node field = ns.object("fieldRef");
  field.set("apiVersion", "v1");
  field.set("fieldPath", "metadata.namespace");
}

bool add_token_mounts(json::Node containers, std::string_view volume) {
  bool added = false;
  for (const json::Node container : containers) {
    if (!container.is_object() || mounts_token(container)) continue;
    const json::Node mount = container.array("volumeMounts").append_object();
    mount.set("name", volume);
    mount.set("readOnly", true);
    mount.set("mountPath", kTokenPath);
    added = true;
  }
  return added;
}

std::string token_volume_name(Parts& parts, json::Node volumes) {
  for (const json::Node volume : volumes) {
    const std::string_view name = volume["name"].string();
    if (name.starts_with("kube-api-access-")) return std::string(name);
  }
  return "kube-api-access-" + generated_suffix(parts.random);
}

bool tolerates(json::Node tolerations, std::string_view key) {
  for (const json::Node toleration : tolerations) {
    const std::string_view its_key = toleration["key"].string();
    const std::string_view effect = toleration["effect"].string();
    if ((its_key == key || its_key.empty()) && (effect == "NoExecute" || effect.empty())) {
      return true;
    }
  }
  return false;
}

struct Priority {
  std::string name;
  int64_t value = 0;
  std::string preemption = "PreemptLowerPriority";
};

Priority read_priority(json::Node node) {
  return {std::string(node["metadata"]["name"].string()), node["value"].integer(),
          std::string(node["preemptionPolicy"].string("PreemptLowerPriority"))};
}

// Without a name the default of the cluster, if one is marked: the lowest of several.
Result<Priority> find_priority(Parts& parts, const Request& request, std::string_view name) {
  if (!name.empty()) {
    const api::ObjectRef object = parts.store.get(api::kPriorityClass, {}, name);
    ConsultedObject consulted;
    if (object) return read_priority(TRY(consulted.parse(parts, request, *object)));
    // Known even before their objects are made.
    if (name == "system-cluster-critical") return Priority{std::string(name), 2'000'000'000};
    if (name == "system-node-critical") return Priority{std::string(name), 2'000'001'000};
    return forbidden(request, join({"no PriorityClass with name ", name, " was found"}));
  }
  std::optional<Priority> lowest;
  TRY(for_each_consulted(parts, request, api::kPriorityClass, "\"globalDefault\":true",
                         [&](json::Node each) {
                           if (!lowest || each["value"].integer() < lowest->value)
                             lowest = read_priority(each);
                         }));
  return lowest.value_or(Priority{});
}

}  // namespace

Result<> admit_service_account(Parts& parts, Request& request) {
  if (is_mirror_pod(request.object)) return check_mirror_pod(request);
  const json::Node spec = request.object["spec"];
  if (!spec.is_object()) return {};  // validation says so
  std::string name(spec["serviceAccountName"].string(spec["serviceAccount"].string()));
  if (name.empty()) name = "default";
  spec.set("serviceAccountName", name);
  spec.set("serviceAccount", name);
  const api::ObjectRef stored = parts.store.get(api::kServiceAccount, request.ns, name);
  if (!stored) {
    return forbidden(request, join({"error looking up service account ", request.ns, "/", name,
                                    ": serviceaccount \"", name, "\" not found"}));
  }
  ConsultedObject consulted;
  const json::Node account = TRY(consulted.parse(parts, request, *stored));
  if (wants_token(spec, account)) {
    const std::string volume = token_volume_name(parts, spec["volumes"]);
    const bool initial = add_token_mounts(spec["initContainers"], volume);
    const bool added = add_token_mounts(spec["containers"], volume) || initial;
    bool present = false;
    for (const json::Node each : spec["volumes"])
      present |= each["name"].string() == volume;
    if (added && !present) add_token_volume(spec, volume);
  }
  const json::Node pulls = account["imagePullSecrets"];
  if (spec["imagePullSecrets"].size() == 0 && pulls.size() > 0) spec.set("imagePullSecrets", pulls);
  return {};
}

// plugin/pkg/admission/defaulttolerationseconds
Result<> admit_tolerations(Parts&, Request& request) {
  const json::Node spec = request.object["spec"];
  if (!spec.is_object() || request.subresource != api::Subresource::kNone) return {};
  for (const char* key : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"}) {
    if (tolerates(spec["tolerations"], key)) continue;
    const json::Node toleration = spec.array("tolerations").append_object();
    toleration.set("key", key);
    toleration.set("operator", "Exists");
    toleration.set("effect", "NoExecute");
    toleration.set("tolerationSeconds", kTolerationSeconds);
  }
  return {};
}

// plugin/pkg/admission/runtimeclass. The handlers crun and runc mean a node's default runtime.
Result<> admit_runtime_class(Parts& parts, Request& request) {
  // Only the RuntimeClass chooses the handler, so no client may set or remove its annotation.
  if (request.object["spec"]["runtimeClassName"]) {
    const json::Node chosen = request.old["metadata"]["annotations"][api::kRuntimeHandler];
    const json::Node metadata = request.object["metadata"];
    (chosen ? metadata.object("annotations") : metadata["annotations"])
        .set(api::kRuntimeHandler, chosen);
  }
  if (!request.creating()) return {};
  const json::Node spec = request.object["spec"];
  const std::string_view name = spec["runtimeClassName"].string();
  if (name.empty())
    return spec["overhead"] ? forbidden(request, join({"pod rejected: ", kOverheadAlone}))
                            : Result<>();
  const std::string begin = join({"pod rejected: RuntimeClass \"", name, "\" "});
  const api::ObjectRef stored = parts.store.get(api::kRuntimeClass, {}, name);
  if (!stored) return forbidden(request, begin + "not found");
  ConsultedObject consulted;
  const json::Node runtime = TRY(consulted.parse(parts, request, *stored));
  const std::string_view handler = runtime["handler"].string();
  // Nodes do not read RuntimeClasses: the Pod tells them the handler.
  if (handler != "crun" && handler != "runc")
    request.object["metadata"].object("annotations").set(api::kRuntimeHandler, handler);
  const json::Node overhead = runtime["overhead"]["podFixed"];
  if (spec["overhead"] && !json::equal(spec["overhead"], overhead))
    return forbidden(request,
                     join({"pod rejected: ", overhead ? kOverheadDiffers : kOverheadAlone}));
  if (overhead) spec.set("overhead", overhead);
  for (const json::Node label : runtime["scheduling"]["nodeSelector"]) {
    const json::Node selector = spec.object("nodeSelector");
    const json::Node given = selector[label.key()];
    if (given && given.string() != label.string())
      return forbidden(request,
                       join({"conflict: runtimeClass.scheduling.nodeSelector[", label.key(),
                             "] = ", label.string(), "; pod.spec.nodeSelector[", label.key(),
                             "] = ", given.string()}));
    selector.set(label.key(), label);
  }
  for (const json::Node toleration : runtime["scheduling"]["tolerations"]) {
    bool present = false;
    for (const json::Node each : spec["tolerations"])
      present = present || json::equal(each, toleration);
    if (!present) spec.array("tolerations").append(toleration);
  }
  return {};
}

// plugin/pkg/admission/podresize
Result<> admit_resize(Parts& parts, Request& request) {
  const json::Node spec = request.object["spec"];
  const std::string_view name = spec["nodeName"].string();
  if (request.subresource != api::Subresource::kResize || name.empty() ||
      json::equal(spec, request.old["spec"]))
    return {};
  const api::ObjectRef node = parts.store.get(api::kNode, {}, name);
  if (!node) return forbidden(request, join({"node \"", name, "\" not found"}));
  json::Tree tree;
  const json::Node allocatable = node->parse(tree)["status"]["allocatable"];
  std::string excess;
  for (const std::string_view resource : {"cpu", "memory"}) {
    const auto unit = resource == "cpu" ? api::quantity_millis : api::quantity_value;
    const int64_t requested = api::pod_amount(spec, "requests", resource, unit);
    const std::optional<int64_t> most = unit(allocatable[resource].string());
    if (!most || requested <= *most) continue;
    excess +=
        join({excess.empty() ? "" : "; ", resource, ", requested: ", std::to_string(requested),
              ", allocatable: ", std::to_string(*most)});
  }
  if (excess.empty()) return {};
  Error error = forbidden(request, "node didn't have enough allocatable resources: " + excess);
  error.causes.push_back({"NodeCapacity", {}, {}});
  return error;
}

void copy_topology(Parts& parts, std::string_view node, json::Node pod) {
  const api::ObjectRef object = parts.store.get(api::kNode, {}, node);
  if (!object) return;
  for (const std::string_view key :
       {"topology.kubernetes.io/region", "topology.kubernetes.io/zone"}) {
    const std::string_view value = api::skim(object->text(), {"metadata", "labels", key});
    if (!value.empty()) pod["metadata"].object("labels").set(key, value);
  }
}

Result<> admit_topology(Parts& parts, Request& request) {
  const std::string_view node = request.object["spec"]["nodeName"].string();
  if (!node.empty()) copy_topology(parts, node, request.object);
  return {};
}

// plugin/pkg/admission/priority
Result<> admit_priority(Parts& parts, Request& request) {
  const json::Node spec = request.object["spec"];
  if (!spec.is_object()) return {};
  if (!request.creating()) {  // clients that do not know the fields leave them out
    const json::Node old = request.old["spec"];
    for (const char* name : {"priority", "preemptionPolicy"}) {
      if (!spec[name]) spec.set(name, old[name]);
    }
    return {};
  }
  const Priority found = TRY(find_priority(parts, request, spec["priorityClassName"].string()));
  if (const json::Node given = spec["priority"]; given && given.integer() != found.value) {
    return forbidden(request, "the integer value of priority (" + std::to_string(given.integer()) +
                                  ") must not be provided in pod spec; priority admission "
                                  "controller computed " +
                                  std::to_string(found.value) +
                                  " from the given PriorityClass name");
  }
  if (const json::Node given = spec["preemptionPolicy"];
      given && given.string() != found.preemption) {
    return forbidden(request, join({"the string value of PreemptionPolicy (", given.string(),
                                    ") must not be provided in pod spec; priority admission "
                                    "controller computed ",
                                    found.preemption, " from the given PriorityClass name"}));
  }
  if (!found.name.empty()) spec.set("priorityClassName", found.name);
  spec.set("priority", found.value);
  spec.set("preemptionPolicy", found.preemption);
  return {};
}

}  // namespace coracle::apiserver
