// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/api/csi.h"

#include "api/skim.h"
#include "base/bytes.h"
#include "pki/digest.h"
#include "storage/api/replication.h"

namespace coracle::api {
namespace {

constexpr std::string_view kCsiNamePrefix = "kubernetes.io/csi/";

}  // namespace

CsiVolumeId CsiVolumeId::of(const Object& persistent_volume) {
  json::Tree tree;
  const Result<json::Node> csi = tree.parse(skim_value(persistent_volume.text(), {"spec", "csi"}));
  if (!csi) return {};
  return {std::string((*csi)["driver"].string()), std::string((*csi)["volumeHandle"].string())};
}

std::optional<CsiVolumeId> CsiVolumeId::parse(std::string_view unique_name) {
  if (!unique_name.starts_with(kCsiNamePrefix)) return std::nullopt;
  unique_name.remove_prefix(kCsiNamePrefix.size());
  const size_t mark = unique_name.find('^');
  if (mark == std::string_view::npos) return std::nullopt;
  return CsiVolumeId{std::string(unique_name.substr(0, mark)),
                     std::string(unique_name.substr(mark + 1))};
}

std::string CsiVolumeId::unique_name() const {
  return join({kCsiNamePrefix, driver, "^", handle});
}

std::string CsiVolumeId::attachment_name(std::string_view node) const {
  return "csi-" + hex(pki::sha256(join({handle, driver, node})));
}

bool needs_attachment(const State& state, std::string_view driver) {
  if (driver.empty() || driver == kReplicatedDriver) return false;
  const ObjectRef object = state.get(kCSIDriver, {}, driver);
  return !object || skim_value(object->text(), {"spec", "attachRequired"}) != "false";
}

bool has_access_mode(json::Node spec, std::string_view mode) {
  for (const json::Node each : spec["accessModes"]) {
    if (each.string() == mode) return true;
  }
  return false;
}

json::Node find_volume_in_use(json::Node node, std::string_view unique_name) {
  for (const json::Node each : node["status"]["volumesInUse"]) {
    if (each.string() == unique_name) return each;
  }
  return {};
}

json::Node find_attached_volume(json::Node node, std::string_view unique_name) {
  for (const json::Node each : node["status"]["volumesAttached"]) {
    if (each["name"].string() == unique_name) return each;
  }
  return {};
}

}  // namespace coracle::api
