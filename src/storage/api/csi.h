// SPDX-License-Identifier: GPL-2.0-or-later
// What the attach/detach controller and the nodes agree on about CSI volumes. The names are
// upstream's, because sidecars and an ordinary control plane compute them too.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::api {

struct CsiVolumeId {
  std::string driver;
  std::string handle;

  static CsiVolumeId of(const Object& persistent_volume);  // empty unless it is a CSI volume
  static std::optional<CsiVolumeId> parse(std::string_view unique_name);
  std::string unique_name() const;  // in a Node's volumesInUse and volumesAttached
  std::string attachment_name(std::string_view node) const;
};

// So does a driver without a CSIDriver object.
bool needs_attachment(const State& state, std::string_view driver);
bool has_access_mode(json::Node spec, std::string_view mode);
// The item of that list of a Node's status; null if there is none.
json::Node find_volume_in_use(json::Node node, std::string_view unique_name);
json::Node find_attached_volume(json::Node node, std::string_view unique_name);

}  // namespace coracle::api
