// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/claim.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/members.h"
#include "api/kinds/pod/volume_plugins.h"
#include "api/kinds/storage/csi.h"
#include "api/meta.h"
#include "api/pod/volume_transfer.h"
#include "api/quantity.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kSecretReferenceFields[] = {
    text("name", 1),
    text("namespace", 2),
};
constexpr Message kSecretReference{"io.k8s.api.core.v1.SecretReference", kSecretReferenceFields};

void check_azure_file_volume(const Members& of) {
  of.require("secretName|shareName");
  if (of["secretNamespace"]) of.require("secretNamespace");
}

constexpr Field kAzureFileFields[] = {
    text("secretName", 1).listed(),
    text("shareName", 2).listed(),
    boolean("readOnly", 3).or_zero(),
    text("secretNamespace", 4),
};
constexpr Message kAzureFile =
    Message{"io.k8s.api.core.v1.AzureFilePersistentVolumeSource", kAzureFileFields}
        .with_strict_rules(check_azure_file_volume);

void check_ceph_fs_volume(const Members& of) {
  of.require("monitors");
}

constexpr Field kCephFSFields[] = {
    list_of("monitors", 1, Type::kString).listed(),
    text("path", 2),
    text("user", 3),
    text("secretFile", 4),
    object("secretRef", 5, kSecretReference),
    boolean("readOnly", 6).or_zero(),
};
constexpr Message kCephFS =
    Message{"io.k8s.api.core.v1.CephFSPersistentVolumeSource", kCephFSFields}.with_strict_rules(
        check_ceph_fs_volume);

void check_cinder_volume(const Members& of) {
  of.require("volumeID");
  of.below("secretRef").require("name|namespace");
}

constexpr Field kCinderFields[] = {
    text("volumeID", 1).listed(),
    text("fsType", 2),
    boolean("readOnly", 3).or_zero(),
    object("secretRef", 4, kSecretReference),
};
constexpr Message kCinder =
    Message{"io.k8s.api.core.v1.CinderPersistentVolumeSource", kCinderFields}.with_strict_rules(
        check_cinder_volume);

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

constexpr Field kCSIFields[] = {
    text("driver", 1).required().about("Name of the driver."),
    text("volumeHandle", 2).required().about("Name of the volume for the driver."),
    boolean("readOnly", 3).or_zero(),
    text("fsType", 4),
    map_of("volumeAttributes", 5, Type::kString),
    object("controllerPublishSecretRef", 6, kSecretReference),
    object("nodeStageSecretRef", 7, kSecretReference),
    object("nodePublishSecretRef", 8, kSecretReference),
    object("controllerExpandSecretRef", 9, kSecretReference),
    object("nodeExpandSecretRef", 10, kSecretReference),
};
constexpr Message kCSI =
    Message{"io.k8s.api.core.v1.CSIPersistentVolumeSource", kCSIFields}.with_strict_rules(
        check_csi_volume);

void check_flex_volume(const Members& of) {
  of.require("driver");
}

constexpr Field kFlexFields[] = {
    text("driver", 1).listed(),
    text("fsType", 2),
    object("secretRef", 3, kSecretReference),
    boolean("readOnly", 4).or_zero(),
    map_of("options", 5, Type::kString),
};
constexpr Message kFlex =
    Message{"io.k8s.api.core.v1.FlexPersistentVolumeSource", kFlexFields}.with_strict_rules(
        check_flex_volume);

void check_glusterfs_volume(const Members& of) {
  of.require("endpoints|path");
  of.check("endpointsNamespace", check_label_name);
}

constexpr Field kGlusterfsFields[] = {
    text("endpoints", 1).listed(),
    text("path", 2).listed(),
    boolean("readOnly", 3).or_zero(),
    text("endpointsNamespace", 4),
};
constexpr Message kGlusterfs =
    Message{"io.k8s.api.core.v1.GlusterfsPersistentVolumeSource", kGlusterfsFields}
        .with_strict_rules(check_glusterfs_volume);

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

constexpr Field kISCSIFields[] = {
    text("targetPortal", 1).listed(),
    text("iqn", 2).listed(),
    int32("lun", 3).listed(),
    text("iscsiInterface", 4).otherwise("\"default\""),
    text("fsType", 5),
    boolean("readOnly", 6).or_zero(),
    list_of("portals", 7, Type::kString),
    boolean("chapAuthDiscovery", 8).or_zero(),
    object("secretRef", 10, kSecretReference),
    boolean("chapAuthSession", 11).or_zero(),
    text("initiatorName", 12),
};
constexpr Message kISCSI =
    Message{"io.k8s.api.core.v1.ISCSIPersistentVolumeSource", kISCSIFields}.with_strict_rules(
        check_iscsi);

void check_no_backsteps(json::Node value, std::string_view path, Errors& errors) {
  if (has_word(value.string(), '/', "..")) errors.invalid(path, value, "must not contain '..'");
}

void check_local_source(const Members& of) {
  of.check("path", check_no_backsteps);
}

constexpr Field kLocalFields[] = {
    text("path", 1).required().about("Path on the node."),
    text("fsType", 2).about("File system, if the path is a block device."),
};
constexpr Message kLocal =
    Message{"io.k8s.api.core.v1.LocalVolumeSource", kLocalFields}.with_strict_rules(
        check_local_source);

constexpr Field kVolumeNodeAffinityFields[] = {
    object("required", 1, kNodeSelector).about("What a node must match."),
};
constexpr Message kVolumeNodeAffinity{"io.k8s.api.core.v1.VolumeNodeAffinity",
                                      kVolumeNodeAffinityFields};

void check_rbd_volume(const Members& of) {
  of.require("monitors|image");
}

constexpr Field kRBDFields[] = {
    list_of("monitors", 1, Type::kString).listed(),
    text("image", 2).listed(),
    text("fsType", 3),
    text("pool", 4).otherwise("\"rbd\""),
    text("user", 5).otherwise("\"admin\""),
    text("keyring", 6).otherwise("\"/etc/ceph/keyring\""),
    object("secretRef", 7, kSecretReference),
    boolean("readOnly", 8).or_zero(),
};
constexpr Message kRBD =
    Message{"io.k8s.api.core.v1.RBDPersistentVolumeSource", kRBDFields}.with_strict_rules(
        check_rbd_volume);

void check_scale_io_volume(const Members& of) {
  of.require("gateway|system|volumeName");
}

constexpr Field kScaleIOFields[] = {
    text("gateway", 1).listed(),
    text("system", 2).listed(),
    object("secretRef", 3, kSecretReference).listed(),
    boolean("sslEnabled", 4).or_zero(),
    text("protectionDomain", 5),
    text("storagePool", 6),
    text("storageMode", 7).otherwise("\"ThinProvisioned\""),
    text("volumeName", 8),
    text("fsType", 9).otherwise("\"xfs\""),
    boolean("readOnly", 10).or_zero(),
};
constexpr Message kScaleIO =
    Message{"io.k8s.api.core.v1.ScaleIOPersistentVolumeSource", kScaleIOFields}.with_strict_rules(
        check_scale_io_volume);

void check_storage_os_volume(const Members& of) {
  of.require("volumeName");
  of.check("volumeName|volumeNamespace", check_label_name);
  of.below("secretRef").require("name|namespace");
}

constexpr Field kStorageOSFields[] = {
    text("volumeName", 1),
    text("volumeNamespace", 2),
    text("fsType", 3),
    boolean("readOnly", 4).or_zero(),
    object("secretRef", 5, kObjectReference),
};
constexpr Message kStorageOS =
    Message{"io.k8s.api.core.v1.StorageOSPersistentVolumeSource", kStorageOSFields}
        .with_strict_rules(check_storage_os_volume);

constexpr Field kPersistentVolumeSpecFields[] = {
    map_of("capacity", 1, Type::kQuantity).about("Size of the volume."),
    object("gcePersistentDisk", 1, kGCEPersistentDiskVolumeSource).within(2),
    object("awsElasticBlockStore", 2, kAWSElasticBlockStoreVolumeSource).within(2),
    object("hostPath", 3, kHostPathVolumeSource).within(2).about("A directory of the node."),
    object("glusterfs", 4, kGlusterfs).within(2),
    object("nfs", 5, kNFSVolumeSource).within(2).about("A directory of an NFS server."),
    object("rbd", 6, kRBD).within(2),
    object("iscsi", 7, kISCSI).within(2),
    object("cinder", 8, kCinder).within(2),
    object("cephfs", 9, kCephFS).within(2),
    object("fc", 10, kFCVolumeSource).within(2),
    object("flocker", 11, kFlockerVolumeSource).within(2),
    object("flexVolume", 12, kFlex).within(2),
    object("azureFile", 13, kAzureFile).within(2),
    object("vsphereVolume", 14, kVsphereVirtualDiskVolumeSource).within(2),
    object("quobyte", 15, kQuobyteVolumeSource).within(2),
    object("azureDisk", 16, kAzureDiskVolumeSource).within(2),
    object("photonPersistentDisk", 17, kPhotonPersistentDiskVolumeSource).within(2),
    object("portworxVolume", 18, kPortworxVolumeSource).within(2),
    object("scaleIO", 19, kScaleIO).within(2),
    object("local", 20, kLocal).within(2).about("A directory or disk of one node."),
    object("storageos", 21, kStorageOS).within(2),
    object("csi", 22, kCSI).within(2).about("A volume of a CSI driver."),
    list_of("accessModes", 3, Type::kString).about("How the volume can be accessed."),
    object("claimRef", 4, kObjectReference).about("The claim that the volume is bound to."),
    text("persistentVolumeReclaimPolicy", 5)
        .otherwise("\"Retain\"")
        .one_of("Delete|Recycle|Retain")
        .about("What happens to the volume when its claim is gone."),
    text("storageClassName", 6).about("Class of the storage."),
    list_of("mountOptions", 7, Type::kString).about("Options of the mount."),
    text("volumeMode", 8)
        .otherwise("\"Filesystem\"")
        .one_of("Block|Filesystem")
        .about("Filesystem or Block."),
    object("nodeAffinity", 9, kVolumeNodeAffinity).about("Nodes that can use the volume."),
    text("volumeAttributesClassName", 10),
};

void check_volume_spec(const Members& spec) {
  spec.below("nodeAffinity").require("required");
  spec.below("hostPath").check("path", check_no_backsteps);
  spec.check("volumeAttributesClassName", check_subdomain_name);
  if (spec["volumeAttributesClassName"]) spec.require("csi");
}

}  // namespace

constinit const Message kPersistentVolumeSpec =
    Message{"io.k8s.api.core.v1.PersistentVolumeSpec", kPersistentVolumeSpecFields,
            "PersistentVolumeSpec describes a volume."}
        .with_strict_rules(check_volume_spec);

namespace {

constexpr Field kPersistentVolumeStatusFields[] = {
    text("phase", 1)
        .otherwise("\"Pending\"")
        .about("Pending, Available, Bound, Released or Failed."),
    text("message", 2).about("Human-readable details."),
    text("reason", 3).about("Machine-readable reason of the phase."),
    time("lastPhaseTransitionTime", 4).about("When the phase last changed."),
};
constexpr Message kPersistentVolumeStatus{"io.k8s.api.core.v1.PersistentVolumeStatus",
                                          kPersistentVolumeStatusFields};

constexpr Field kPersistentVolumeFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kPersistentVolumeSpec).about("The volume."),
    object("status", 3, kPersistentVolumeStatus).about("Its current state."),
};
constexpr Message kPersistentVolumeMessage{"io.k8s.api.core.v1.PersistentVolume",
                                           kPersistentVolumeFields,
                                           "PersistentVolume is storage that outlives Pods."};

void modes_cell(json::Node volume, Wall, json::Writer& out) {
  out.value(access_modes_text(volume["spec"]["accessModes"]));
}

void claim_cell(json::Node volume, Wall, json::Writer& out) {
  const json::Node claim = volume["spec"]["claimRef"];
  if (!claim) return out.value("");
  out.value(join({claim["namespace"].string(), "/", claim["name"].string()}));
}

constexpr Column kColumns[] = {
    text_column("Capacity", text_at<"spec.capacity.storage">),
    text_column("Access Modes", modes_cell),
    text_column("Reclaim Policy", text_at<"spec.persistentVolumeReclaimPolicy">),
    text_column("Status", phase_cell),
    text_column("Claim", claim_cell),
    text_column("StorageClass", text_at<"spec.storageClassName">),
    text_column("VolumeAttributesClass", attributes_class_cell),
    text_column("Reason", text_at<"status.reason">),
    kAgeColumn,
    text_column("VolumeMode", text_at<"spec.volumeMode">, true),
};

void prepare(json::Node volume, json::Node old) {
  if (old) return;
  volume.remove("status");
  volume.object("status").set("phase", "Pending");
  volume["status"].set("lastPhaseTransitionTime", volume["metadata"]["creationTimestamp"]);
}

// The members of the spec that Go embeds: one of them is the volume.
bool is_source(std::string_view name) {
  const Field* field = kPersistentVolumeSpec.find(name);
  return field != nullptr && field->embedded_in != 0;
}

void check_source(json::Node spec, Errors& errors) {
  size_t sources = 0;
  for (const json::Node child : spec) {
    if (!is_source(child.key())) continue;
    if (++sources > 1)
      errors.forbidden(field("spec", child.key()), "may not specify more than 1 volume type");
  }
  if (sources == 0) errors.required("spec", "must specify a volume type");
  if (spec["local"] && !spec["nodeAffinity"])
    errors.required("spec.nodeAffinity", "Local volume requires node affinity");
  const std::string_view path = spec["hostPath"]["path"].string();
  if (path == "/" && spec["persistentVolumeReclaimPolicy"].string() == "Recycle")
    errors.forbidden("spec.persistentVolumeReclaimPolicy",
                     "may not be 'recycle' for a hostPath mount of '/'");
}

void validate(json::Node volume, Errors& errors) {
  const json::Node spec = volume["spec"];
  check_access_modes(spec["accessModes"], "spec.accessModes", errors);
  const json::Node capacity = spec["capacity"];
  if (capacity.size() == 0) errors.required("spec.capacity");
  if (capacity.size() > 0 && (!capacity["storage"] || capacity.size() > 1))
    errors.not_supported("spec.capacity", capacity, "storage");
  const std::string_view storage = capacity["storage"].string();
  if (canonical_quantity(storage) && compare_quantities(storage, "0") <= 0)
    errors.invalid(entry("spec.capacity", "storage"), storage, "must be greater than zero");
  check_source(spec, errors);
  const json::Node name = spec["storageClassName"];
  if (!name.string().empty()) check_subdomain_name(name, "spec.storageClassName", errors);
}

void validate_update(json::Node volume, json::Node old, Errors& errors) {
  const json::Node spec = volume["spec"];
  const json::Node before = old["spec"];
  // Not in upstream: the write that commits a move or an import changes the path and the node.
  const bool moves = is_movable(old) && transfer_of(old).phase == TransferPhase::kVerified &&
                     transfer_of(volume).phase == TransferPhase::kInstalling;
  for (const Field& each : kPersistentVolumeSpecFields) {
    if (moves && std::string_view(each.name) == "local") continue;
    if (each.embedded_in == 0 || json::equal(spec[each.name], before[each.name])) continue;
    errors.forbidden("spec.persistentvolumesource",
                     "spec.persistentvolumesource is immutable after creation");
    break;
  }
  check_immutable(spec["volumeMode"], before["volumeMode"], "spec.volumeMode", errors);
  if (before["nodeAffinity"] && !moves)
    check_immutable(spec["nodeAffinity"], before["nodeAffinity"], "spec.nodeAffinity", errors);
}

}  // namespace

constinit const Kind kPersistentVolume{.group = "",
                                       .version = "v1",
                                       .name = "PersistentVolume",
                                       .plural = "persistentvolumes",
                                       .singular = "persistentvolume",
                                       .short_names = "pv",
                                       .namespaced = false,
                                       .message = &kPersistentVolumeMessage,
                                       .columns = kColumns,
                                       .subresources = bit(Subresource::kStatus),
                                       .has_status = true,
                                       .prepare = prepare,
                                       .validate = validate,
                                       .validate_update = validate_update,
                                       .warn = warn_of_storage_ways};

}  // namespace coracle::api
