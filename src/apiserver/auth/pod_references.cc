// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/pod_references.h"

#include "api/network/attachments.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

using Names = std::vector<std::string_view>;

void add(Names& names, json::Node name) {
  if (!name.string().empty()) names.push_back(name.string());
}

void add_from_environment(Names& names,
                          json::Node spec,
                          std::string_view whole,
                          std::string_view single) {
  for (const char* list : {"containers", "initContainers", "ephemeralContainers"}) {
    for (const json::Node container : spec[list]) {
      for (const json::Node source : container["envFrom"])
        add(names, source[whole]["name"]);
      for (const json::Node variable : container["env"])
        add(names, variable["valueFrom"][single]["name"]);
    }
  }
}

// Volume types that name no API object, except Secrets that secrets_of() finds. A type that is
// added later is refused until it is listed here.
constexpr std::string_view kSelfContainedVolumes =
    "awsElasticBlockStore,azureDisk,cephfs,cinder,downwardAPI,emptyDir,fc,flexVolume,flocker,"
    "gcePersistentDisk,gitRepo,hostPath,image,iscsi,nfs,photonPersistentDisk,portworxVolume,"
    "quobyte,rbd,scaleIO,storageos,vsphereVolume";

constexpr std::string_view kReferringSources[][2] = {
    {"configMap", "configmaps (via configmap volumes)"},
    {"secret", "secrets (via secret volumes)"},
    {"csi", "csidrivers (via CSI volumes)"},
    {"glusterfs", "endpoints (via glusterFS volumes)"},
    {"persistentVolumeClaim", "persistentvolumeclaims"},
    {"ephemeral", "persistentvolumeclaims (via ephemeral volumes)"},
    {"azureFile", "secrets (via azureFile volumes)"},
    {"serviceAccountToken", "serviceaccounts (via projected volumes)"},
    {"clusterTrustBundle", "clustertrustbundles"},
    {"podCertificate", "podcertificates"},
};

// `sources` is a volume or one source of a projected volume.
std::string_view resource_of_sources(json::Node sources) {
  for (const json::Node source : sources) {
    if (!source.is_object() || has_word(kSelfContainedVolumes, ',', source.key())) continue;
    if (source.key() == "projected") continue;
    for (const auto& [type, resource] : kReferringSources) {
      if (source.key() == type) return resource;
    }
    return "volumes of an unknown type";
  }
  return {};
}

}  // namespace

bool is_mirror_pod(json::Node pod) {
  return static_cast<bool>(pod["metadata"]["annotations"][kMirrorAnnotation]);
}

std::vector<std::string_view> secrets_of(json::Node pod) {
  const json::Node spec = pod["spec"];
  Names names;
  for (const json::Node pull : spec["imagePullSecrets"])
    add(names, pull["name"]);
  add_from_environment(names, spec, "secretRef", "secretKeyRef");
  for (const json::Node volume : spec["volumes"]) {
    for (const json::Node source : volume) {
      add(names, source["secretName"]);
      add(names, source["secretRef"]["name"]);
      add(names, source["nodePublishSecretRef"]["name"]);
    }
    for (const json::Node source : volume["projected"]["sources"])
      add(names, source["secret"]["name"]);
  }
  return names;
}

std::vector<std::string_view> config_maps_of(json::Node pod) {
  const json::Node spec = pod["spec"];
  Names names;
  add_from_environment(names, spec, "configMapRef", "configMapKeyRef");
  for (const json::Node volume : spec["volumes"]) {
    add(names, volume["configMap"]["name"]);
    for (const json::Node source : volume["projected"]["sources"])
      add(names, source["configMap"]["name"]);
  }
  return names;
}

std::vector<std::string_view> token_audiences_of(json::Node pod) {
  Names audiences;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    for (const json::Node source : volume["projected"]["sources"]) {
      const json::Node token = source["serviceAccountToken"];
      if (token.is_object()) audiences.push_back(token["audience"].string());
    }
  }
  return audiences;
}

std::string_view referenced_resource(json::Node pod) {
  const json::Node spec = pod["spec"];
  if (!spec["serviceAccountName"].string().empty() || !spec["serviceAccount"].string().empty())
    return "serviceaccounts";
  if (!secrets_of(pod).empty()) return "secrets";
  if (!config_maps_of(pod).empty()) return "configmaps";
  if (spec["resourceClaims"].size() > 0) return "resourceclaims";
  if (api::asks_for_networks(pod) && !spec["hostNetwork"].boolean()) return api::kAttachmentPlural;
  for (const json::Node volume : spec["volumes"]) {
    std::string_view resource = resource_of_sources(volume);
    for (const json::Node source : volume["projected"]["sources"]) {
      if (resource.empty()) resource = resource_of_sources(source);
    }
    if (!resource.empty()) return resource;
  }
  return {};
}

bool volume_mounts_with_secret(json::Node volume, std::string_view ns, std::string_view name) {
  const json::Node spec = volume["spec"];
  const auto is_wanted = [&](json::Node its_ns, json::Node its_name) {
    const json::Node place = its_ns.string().empty() ? spec["claimRef"]["namespace"] : its_ns;
    return its_name.string() == name && place.string() == ns;
  };
  for (const json::Node source : spec) {
    if (is_wanted(source["secretNamespace"], source["secretName"])) return true;
    for (const char* field :
         {"secretRef", "nodeStageSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"}) {
      if (is_wanted(source[field]["namespace"], source[field]["name"])) return true;
    }
  }
  return false;
}

}  // namespace coracle::apiserver
