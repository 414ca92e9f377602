// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods that need a PersistentVolume on their node.
#pragma once

#include <string>
#include <vector>

#include "controllers/controller.h"

namespace coracle::controllers {

struct VolumeUser {
  api::ObjectRef pod;  // only a reference, for Events
  std::string node;
  bool is_terminating = false;
};

// The claim that is bound to the volume; null if there is none.
api::ObjectRef bound_claim(const api::State& state, const api::Object& volume);
api::ObjectRef bound_volume(const api::State& state, std::string_view ns, std::string_view claim);
// Those that have a node and have not ended.
std::vector<VolumeUser> volume_users(const api::State& state, const api::Object& volume);
// These wake the CSI volumes whose users may have changed.
void wake_volumes_of_pod(const News& change, const api::State& state, Keys& keys);
void wake_volume_of_claim(const News& change, const api::State& state, Keys& keys);
void wake_volumes_of_driver(const api::State& state, std::string_view driver, Keys& keys);

}  // namespace coracle::controllers
