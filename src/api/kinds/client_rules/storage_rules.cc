// SPDX-License-Identifier: GPL-2.0-or-later
// Client rules for volumes and claims (kubernetes pkg/apis/core/validation).
#include "api/kinds/checks.h"
#include "api/kinds/client_rules/members.h"
#include "api/kinds/storage/csi.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void check_no_backsteps(json::Node value, std::string_view path, Errors& errors) {
  if (has_word(value.string(), '/', "..")) errors.invalid(path, value, "must not contain '..'");
}

// Of a LUN or a partition.
void check_byte_range(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 0 || value.integer() > 255)
    errors.invalid(path, value, "must be between 0 and 255, inclusive");
}

void check_iscsi_name(json::Node value, std::string_view path, Errors& errors) {
  const std::string_view name = value.string();
  if (!name.starts_with("iqn") && !name.starts_with("eui") && !name.starts_with("naa"))
    errors.invalid(path, value, "must be valid format");
}

void check_iscsi(const Members& source) {
  source.require("targetPortal|iqn");
  source.check("iqn|initiatorName", check_iscsi_name);
  source.check("lun", check_byte_range);
  if (source["chapAuthDiscovery"].boolean() || source["chapAuthSession"].boolean())
    source.require("secretRef");
  source.below("secretRef").require("name");
}

void check_fibre_channel(const Members& source) {
  if (!source["wwids"]) source.require("targetWWNs");
  if (!source["targetWWNs"]) return;
  source.forbid("wwids", "targetWWNs and wwids can not be specified simultaneously");
  source.require("lun");
  source.check("lun", check_byte_range);
}

void check_flocker(const Members& source) {
  if (!source["datasetUUID"]) source.require("datasetName");
  if (source["datasetName"])
    source.forbid("datasetUUID", "datasetName and datasetUUID can not be specified simultaneously");
  if (source["datasetName"].string().find('/') != std::string_view::npos)
    source.invalid("datasetName", "must not contain '/'");
}

void check_quobyte(const Members& source) {
  source.require("registry|volume");
  for (const std::string_view address : split(source["registry"].string(), ',')) {
    if (address.find(':') == std::string_view::npos)
      return source.invalid("registry", "must be host:port pairs, separated by commas");
  }
}

void check_azure_disk(const Members& source) {
  source.require("diskName|diskURI");
  source.one_of("cachingMode", "None|ReadOnly|ReadWrite");
  source.one_of("kind", "Dedicated|Managed|Shared");
  const std::string_view prefix =
      source["kind"].string() == "Managed" ? "/subscriptions/" : "https://";
  if (!source["diskURI"].string().starts_with(prefix))
    source.invalid("diskURI", join({"must begin with ", prefix}));
}

void check_csi_volume(const Members& source) {
  source.check("driver", check_driver_name);
  for (const std::string_view name : {"controllerPublishSecretRef", "controllerExpandSecretRef",
                                      "nodePublishSecretRef", "nodeExpandSecretRef"}) {
    const Members secret = source.below(name);
    secret.require("name|namespace");
    secret.check("name", check_subdomain_name);
    secret.check("namespace", check_label_name);
  }
}

void check_volume_spec(const Members& spec) {
  spec.below("nodeAffinity").require("required");
  spec.below("hostPath").check("path", check_no_backsteps);
  spec.check("volumeAttributesClassName", check_subdomain_name);
  if (spec["volumeAttributesClassName"]) spec.require("csi");
}

void check_claim_sources(const Members& spec) {
  if (says_something(spec["volumeAttributesClassName"]))
    spec.check("volumeAttributesClassName", check_subdomain_name);
  for (const std::string_view name : {"dataSource", "dataSourceRef"}) {
    if (!spec[name]) continue;
    const Members source = spec.below(name);
    source.require("name|kind");
    if (says_something(source["apiGroup"])) {
      source.check("apiGroup", check_subdomain_name);
    } else if (source["kind"].string() != "PersistentVolumeClaim") {
      source.invalid("kind",
                     "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
    }
  }
}

void check_claim_status(const Members& status) {
  status.check("capacity|allocatedResources", check_amount);
  status.check_keys("allocatedResources|allocatedResourceStatuses");
  status.one_of("allocatedResourceStatuses",
                "ControllerResizeInProgress|ControllerResizeInfeasible|NodeResizeInProgress|"
                "NodeResizeInfeasible|NodeResizePending");
}

constexpr TypeRule kStorageRules[] = {
    {"PersistentVolumeSpec", check_volume_spec},
    {"PersistentVolumeClaimSpec", check_claim_sources},
    {"PersistentVolumeClaimStatus", check_claim_status},
    {"ImageVolumeSource",
     [](const Members& of) { of.one_of("pullPolicy", "Always|IfNotPresent|Never"); }},
    {"LocalVolumeSource", [](const Members& of) { of.check("path", check_no_backsteps); }},
    {"NFSVolumeSource",
     [](const Members& of) {
       of.require("server");
       if (!of["path"].string().starts_with('/')) of.invalid("path", "must be an absolute path");
     }},
    {"CSIVolumeSource",
     [](const Members& of) {
       of.require("driver");
       of.check("driver", check_driver_name);
       of.below("nodePublishSecretRef").require("name");
     }},
    {"CSIPersistentVolumeSource", check_csi_volume},
    {"AWSElasticBlockStoreVolumeSource",
     [](const Members& of) {
       of.require("volumeID");
       of.check("partition", check_byte_range);
     }},
    {"AzureDiskVolumeSource", check_azure_disk},
    {"AzureFilePersistentVolumeSource",
     [](const Members& of) {
       of.require("secretName|shareName");
       if (of["secretNamespace"]) of.require("secretNamespace");
     }},
    {"CephFSPersistentVolumeSource", [](const Members& of) { of.require("monitors"); }},
    {"CinderPersistentVolumeSource",
     [](const Members& of) {
       of.require("volumeID");
       of.below("secretRef").require("name|namespace");
     }},
    {"FCVolumeSource", check_fibre_channel},
    {"FlexPersistentVolumeSource", [](const Members& of) { of.require("driver"); }},
    {"FlockerVolumeSource", check_flocker},
    {"GCEPersistentDiskVolumeSource",
     [](const Members& of) {
       of.require("pdName");
       of.check("partition", check_byte_range);
     }},
    {"GlusterfsPersistentVolumeSource",
     [](const Members& of) {
       of.require("endpoints|path");
       of.check("endpointsNamespace", check_label_name);
     }},
    {"ISCSIPersistentVolumeSource", check_iscsi},
    {"PhotonPersistentDiskVolumeSource", [](const Members& of) { of.require("pdID"); }},
    {"PortworxVolumeSource", [](const Members& of) { of.require("volumeID"); }},
    {"QuobyteVolumeSource", check_quobyte},
    {"RBDPersistentVolumeSource", [](const Members& of) { of.require("monitors|image"); }},
    {"ScaleIOPersistentVolumeSource",
     [](const Members& of) { of.require("gateway|system|volumeName"); }},
    {"StorageOSPersistentVolumeSource",
     [](const Members& of) {
       of.require("volumeName");
       of.check("volumeName|volumeNamespace", check_label_name);
       of.below("secretRef").require("name|namespace");
     }},
    {"VsphereVirtualDiskVolumeSource", [](const Members& of) { of.require("volumePath"); }},
    {"TopologySelectorTerm", [](const Members& of) { of.require("matchLabelExpressions"); }},
    {"TopologySelectorLabelRequirement",
     [](const Members& of) {
       of.require("values");
       of.check("key", check_qualified_name);
     }},
};

}  // namespace

std::span<const TypeRule> storage_rules() {
  return kStorageRules;
}

}  // namespace coracle::api
