// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/pod/volume_plugins.h"
#include "api/kinds/storage/csi.h"
#include "api/meta.h"

namespace coracle::api {
namespace {

constexpr Field kVolumeErrorFields[] = {
    time("time", 1),
    text("message", 2),
    int32("errorCode", 3),
};
constexpr Message kVolumeError{"io.k8s.api.storage.v1.VolumeError", kVolumeErrorFields};

constexpr Field kVolumeAttachmentSourceFields[] = {
    text("persistentVolumeName", 1).about("The PersistentVolume."),
    object("inlineVolumeSpec", 2, kPersistentVolumeSpec),
};
constexpr Message kVolumeAttachmentSource{"io.k8s.api.storage.v1.VolumeAttachmentSource",
                                          kVolumeAttachmentSourceFields};

constexpr Field kVolumeAttachmentSpecFields[] = {
    text("attacher", 1).required().must(check_driver_name).about("The CSI driver that attaches."),
    object("source", 2, kVolumeAttachmentSource).listed().about("The volume."),
    text("nodeName", 3).required().must(check_subdomain_name).about("Where it is attached to."),
};
constexpr Message kVolumeAttachmentSpec{"io.k8s.api.storage.v1.VolumeAttachmentSpec",
                                        kVolumeAttachmentSpecFields};

constexpr Field kVolumeAttachmentStatusFields[] = {
    boolean("attached", 1).listed().about("Whether the volume is attached."),
    map_of("attachmentMetadata", 2, Type::kString),
    object("attachError", 3, kVolumeError).about("Why it could not be attached."),
    object("detachError", 4, kVolumeError).about("Why it could not be detached."),
};
constexpr Message kVolumeAttachmentStatus{"io.k8s.api.storage.v1.VolumeAttachmentStatus",
                                          kVolumeAttachmentStatusFields};

constexpr Field kVolumeAttachmentFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kVolumeAttachmentSpec).listed().about("What is to be attached, and where."),
    object("status", 3, kVolumeAttachmentStatus).about("What the driver says."),
};
constexpr Message kVolumeAttachmentMessage{
    "io.k8s.api.storage.v1.VolumeAttachment", kVolumeAttachmentFields,
    "VolumeAttachment asks a CSI driver to attach a volume to a node."};

constexpr Column kColumns[] = {
    text_column("Attacher", text_at<"spec.attacher">),
    text_column("PV", text_at<"spec.source.persistentVolumeName">),
    text_column("Node", text_at<"spec.nodeName">),
    flag_column("Attached", flag_at<"status.attached">),
    kAgeColumn,
};

void prepare(json::Node attachment, json::Node old) {
  if (old) return;
  attachment.remove("status");
  attachment.object("status").set("attached", false);
}

void validate(json::Node attachment, Errors& errors) {
  constexpr std::string_view kOne =
      "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  const json::Node source = attachment["spec"]["source"];
  const json::Node name = source["persistentVolumeName"];
  if (!name && !source["inlineVolumeSpec"]) errors.required("spec.source", kOne);
  if (name && source["inlineVolumeSpec"]) errors.forbidden("spec.source", kOne);
  if (name) check_subdomain_name(name, "spec.source.persistentVolumeName", errors);
}

void validate_update(json::Node attachment, json::Node old, Errors& errors) {
  check_immutable(attachment["spec"], old["spec"], "spec", errors);
}

void validate_status(json::Node attachment, json::Node, Errors& errors) {
  constexpr size_t kMessageBytesMax = 1024;
  for (std::string_view name : {"attachError", "detachError"}) {
    if (attachment["status"][name]["message"].string().size() > kMessageBytesMax)
      errors.too_long(field(field("status", name), "message"), kMessageBytesMax);
  }
}

}  // namespace

constinit const Kind kVolumeAttachment{.group = "storage.k8s.io",
                                       .version = "v1",
                                       .name = "VolumeAttachment",
                                       .plural = "volumeattachments",
                                       .singular = "volumeattachment",
                                       .namespaced = false,
                                       .message = &kVolumeAttachmentMessage,
                                       .columns = kColumns,
                                       .subresources = bit(Subresource::kStatus),
                                       .has_status = true,
                                       .prepare = prepare,
                                       .validate = validate,
                                       .validate_update = validate_update,
                                       .validate_status = validate_status};

}  // namespace coracle::api
