// SPDX-License-Identifier: GPL-2.0-or-later
// The parts of validate_pod_spec, one file each.
#pragma once

#include <set>
#include <string_view>

#include "api/schema/errors.h"
#include "json/tree.h"

namespace coracle::api {

// What a container may refer to, and what was seen so far.
struct PodRules {
  std::set<std::string_view> volumes;
  std::set<std::string_view> empty_dirs;  // some of the volumes
  std::set<std::string_view> claims;      // likewise
  std::set<std::string_view> containers;  // init containers too: names are unique over both
  std::set<std::string> host_ports;       // "0.0.0.0/80/TCP"
  bool host_network = false;
  bool host_users = true;
  bool never_restarts = false;
  int64_t grace_seconds = 0;  // hooks may sleep
};

// Adds the names of the volumes to `rules`.                        volume_validation.cc
void check_volumes(json::Node volumes, std::string_view path, PodRules& rules, Errors& errors);
void check_volume_devices(json::Node container,
                          std::string_view path,
                          const PodRules& rules,
                          Errors& errors);
void check_volume_mounts(json::Node container,
                         std::string_view path,
                         const PodRules& rules,
                         Errors& errors);
void check_field_ref(json::Node ref, std::string_view path, bool in_volume, Errors& errors);
void check_resource_ref(json::Node ref, std::string_view path, bool in_volume, Errors& errors);

// Of spec.initContainers or spec.containers.                       container_validation.cc
void check_containers(json::Node containers,
                      std::string_view path,
                      PodRules& rules,
                      Errors& errors);
void check_init_containers(json::Node containers,
                           std::string_view path,
                           PodRules& rules,
                           Errors& errors);
void check_ephemeral_containers(json::Node containers,
                                std::string_view path,
                                PodRules& rules,
                                Errors& errors);
void check_resources(json::Node resources, std::string_view path, Errors& errors);

//                                                                  pod_resources.cc
void default_pod_resources(json::Node spec);
void check_pod_resources(json::Node spec, std::string_view path, Errors& errors);

//                                                                  restart_validation.cc
void check_restart_rules(json::Node container, std::string_view path, Errors& errors);

//                                                                  security_validation.cc
void check_pod_security(json::Node context, std::string_view path, Errors& errors);
void check_container_security(json::Node context,
                              std::string_view path,
                              const PodRules& rules,
                              Errors& errors);
// Of the Pod and all its containers.                               windows_validation.cc
void check_windows_options(json::Node spec, std::string_view path, Errors& errors);

// Copies the annotations that preceded appArmorProfile into that field.
void apply_app_armor_annotations(json::Node pod);

//                                                                  probe_validation.cc
void check_probes(json::Node container, std::string_view path, Errors& errors);
void check_lifecycle(json::Node lifecycle,
                     std::string_view path,
                     const PodRules& rules,
                     Errors& errors);

//                                                                  scheduling_validation.cc
void check_scheduling(json::Node spec, std::string_view path, Errors& errors);

// Exactly one member of `object` out of `names` ('|'-separated) must be there.
enum class Choice : uint8_t { kNone, kOne, kMany };
Choice count_choices(json::Node object, std::string_view names);

}  // namespace coracle::api
