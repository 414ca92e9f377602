// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/controller/provisioning.h"

#include "api/pod/claims.h"
#include "base/bytes.h"

namespace coracle::controllers {

std::string_view unsupported_in_claim(json::Node claim) {
  const json::Node spec = claim["spec"];
  if (spec["volumeMode"].string() == "Block") return "volumeMode Block is not supported";
  if (spec["selector"]) return "claim.spec.selector is not supported";
  if (spec["dataSource"] || spec["dataSourceRef"]) return "data sources are not supported";
  for (const json::Node mode : spec["accessModes"]) {
    if (mode.string() != "ReadWriteOnce" && mode.string() != "ReadWriteOncePod")
      return "only ReadWriteOnce and ReadWriteOncePod access modes are supported";
  }
  return {};
}

json::Node new_volume(json::Tree& tree,
                      const Parsed& claim,
                      json::Node storage_class,
                      std::string_view provisioner,
                      std::string_view finalizer) {
  const std::string name = provisioned_volume_name(*claim.ref);
  const json::Node volume = tree.make_object();
  volume.set("kind", "PersistentVolume");
  volume.set("apiVersion", "v1");
  const json::Node metadata = volume.object("metadata");
  metadata.set("name", std::string_view(name));
  metadata.object("annotations").set(api::kProvisionedBy, provisioner);
  metadata.array("finalizers").append(kVolumeProtection);
  metadata["finalizers"].append(finalizer);
  const json::Node spec = volume.object("spec");
  spec.object("capacity").set("storage", claim.node["spec"]["resources"]["requests"]["storage"]);
  spec.set("accessModes", claim.node["spec"]["accessModes"]);
  spec.set("persistentVolumeReclaimPolicy", storage_class["reclaimPolicy"].string("Delete"));
  spec.set("storageClassName", api::storage_class_of(claim.node));
  spec.set("volumeMode", "Filesystem");
  const json::Node reference = spec.object("claimRef");
  reference.set("kind", "PersistentVolumeClaim");
  reference.set("apiVersion", "v1");
  reference.set("namespace", claim.ref->ns());
  reference.set("name", claim.ref->name());
  reference.set("uid", claim.ref->uid());
  reference.set("resourceVersion", std::string_view(std::to_string(claim.ref->version())));
  return volume;
}

void fail_provisioning(const Parsed& claim, std::string_view why, api::Plan& plan) {
  plan.notes.push_back({claim.ref,
                        true,
                        "ProvisioningFailed",
                        join({"failed to provision volume with StorageClass \"",
                              api::storage_class_of(claim.node), "\": ", why}),
                        {}});
}

void add_provisioning(const Parsed& claim, api::Call creation, api::Plan& plan) {
  plan.add(std::move(creation), {claim.ref,
                                 false,
                                 "ProvisioningSucceeded",
                                 join({"Successfully provisioned volume pvc-", claim.ref->uid()}),
                                 {}});
}

std::string provisioned_volume_name(const api::Object& claim) {
  return join({"pvc-", claim.uid()});
}

}  // namespace coracle::controllers
