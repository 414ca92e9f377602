// SPDX-License-Identifier: GPL-2.0-or-later
// What the built-in provisioners share.
#pragma once

#include "storage/controller/volumes.h"

namespace coracle::controllers {

inline constexpr std::string_view kReplicasFinalizer = "coracle.io/replicas";

// What the claim asks for beyond a file system for one node; empty: nothing.
std::string_view unsupported_in_claim(json::Node claim);
// A PersistentVolume for the claim, without a source.
json::Node new_volume(json::Tree& tree,
                      const Parsed& claim,
                      json::Node storage_class,
                      std::string_view provisioner,
                      std::string_view finalizer);
void add_provisioning(const Parsed& claim, api::Call creation, api::Plan& plan);
void fail_provisioning(const Parsed& claim, std::string_view why, api::Plan& plan);

std::string provisioned_volume_name(const api::Object& claim);

}  // namespace coracle::controllers
