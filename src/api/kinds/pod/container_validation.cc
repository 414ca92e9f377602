// SPDX-License-Identifier: GPL-2.0-or-later
// Containers (kubernetes pkg/apis/core/validation, validateContainers, validateInitContainers).
#include <algorithm>

#include "api/kinds/checks.h"
#include "api/kinds/core/data.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/pod/pod_validation.h"
#include "api/quantity.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kEnvNameWords =
    "a valid environment variable name must consist only of printable ASCII characters other than "
    "'='";
constexpr std::string_view kStandardResources[] = {"cpu", "memory", "ephemeral-storage"};

bool is_env_name(std::string_view name) {
  for (const char c : name) {
    if (c < ' ' || c > '~' || c == '=') return false;
  }
  return true;
}

void check_image(json::Node container, std::string_view path, Errors& errors) {
  const json::Node image = container["image"];
  if (image.string().empty()) return errors.required(field(path, "image"));
  if (trim(image.string()) != image.string())
    errors.invalid(field(path, "image"), image, "must not have leading or trailing whitespace");
}

void check_host_port(json::Node port, std::string_view path, PodRules& rules, Errors& errors) {
  const json::Node host = port["hostPort"];
  if (host.integer() == 0) return;
  is_port(host, field(path, "hostPort"), errors);
  if (rules.host_network && port["containerPort"].integer() != host.integer())
    errors.invalid(field(path, "containerPort"), port["containerPort"],
                   "must match `hostPort` when `hostNetwork` is true");
  if (says_something(port["hostIP"])) check_ip(port["hostIP"], field(path, "hostIP"), errors);
  const std::string address(port["hostIP"].string().empty() ? "0.0.0.0" : port["hostIP"].string());
  const std::string key =
      join({address, "/", std::to_string(host.integer()), "/", port["protocol"].string()});
  if (!rules.host_ports.insert(key).second) errors.duplicate(field(path, "hostPort"), host);
}

void check_ports(json::Node ports, std::string_view path, PodRules& rules, Errors& errors) {
  std::set<std::string_view> names;
  size_t index = 0;
  for (json::Node port : ports) {
    const std::string at = item(path, index++);
    const json::Node name = port["name"];
    if (!name.string().empty()) {
      check_port_name(name, field(at, "name"), errors);
      if (!names.insert(name.string()).second) errors.duplicate(field(at, "name"), name);
    }
    check_host_port(port, at, rules, errors);
  }
}

void check_key_ref(json::Node ref, std::string_view path, Errors& errors) {
  if (!ref) return;
  if (ref["name"].string().empty()) {
    errors.required(field(path, "name"));
  } else {
    check_subdomain_name(ref["name"], field(path, "name"), errors);
  }
  const std::string_view key = ref["key"].string();
  if (!key.empty()) check_data_key(key, field(path, "key"), errors);
}

void check_file_key_ref(json::Node ref,
                        std::string_view path,
                        const PodRules& rules,
                        Errors& errors) {
  if (!is_env_name(ref["key"].string()))
    errors.invalid(field(path, "key"), ref["key"], kEnvNameWords);
  if (has_word(ref["path"].string(), '/', ".."))
    errors.invalid(field(path, "path"), ref["path"], "must not contain '..'");
  const std::string_view volume = ref["volumeName"].string();
  if (volume.empty() || rules.empty_dirs.contains(volume)) return;
  if (rules.volumes.contains(volume))
    errors.invalid(field(path, "volumeName"), volume, "referenced volume must be of type emptyDir");
  else
    errors.not_found(field(path, "volumeName"), volume);
}

void check_value_from(json::Node variable,
                      std::string_view path,
                      const PodRules& rules,
                      Errors& errors) {
  const json::Node source = variable["valueFrom"];
  if (!source) return;
  const Choice choice =
      count_choices(source, "fieldRef|resourceFieldRef|configMapKeyRef|secretKeyRef|fileKeyRef");
  if (choice == Choice::kNone)
    errors.invalid(path, "",
                   "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or "
                   "`secretKeyRef`");
  if (choice == Choice::kMany)
    errors.invalid(path, "", "may not have more than one field specified at a time");
  if (says_something(variable["value"]))
    errors.invalid(path, "", "may not be specified when `value` is not empty");
  if (source["fieldRef"])
    check_field_ref(source["fieldRef"], field(path, "fieldRef"), false, errors);
  if (source["resourceFieldRef"])
    check_resource_ref(source["resourceFieldRef"], field(path, "resourceFieldRef"), false, errors);
  check_key_ref(source["configMapKeyRef"], field(path, "configMapKeyRef"), errors);
  check_key_ref(source["secretKeyRef"], field(path, "secretKeyRef"), errors);
  if (source["fileKeyRef"])
    check_file_key_ref(source["fileKeyRef"], field(path, "fileKeyRef"), rules, errors);
}

void check_env(json::Node container, std::string_view path, const PodRules& rules, Errors& errors) {
  size_t index = 0;
  for (json::Node variable : container["env"]) {
    const size_t number = index++;
    const bool named = is_env_name(variable["name"].string());
    if (named && !variable["valueFrom"]) continue;  // one of very many: no path is made for it
    const std::string at = item(field(path, "env"), number);
    if (!named) errors.invalid(field(at, "name"), variable["name"], kEnvNameWords);
    check_value_from(variable, field(at, "valueFrom"), rules, errors);
  }
  index = 0;
  for (json::Node source : container["envFrom"]) {
    const std::string at = item(field(path, "envFrom"), index++);
    if (!is_env_name(source["prefix"].string()))
      errors.invalid(field(at, "prefix"), source["prefix"], kEnvNameWords);
    const Choice choice = count_choices(source, "configMapRef|secretRef");
    if (choice == Choice::kNone)
      errors.invalid(at, "", "must specify one of: `configMapRef` or `secretRef`");
    if (choice == Choice::kMany)
      errors.invalid(at, "", "may not have more than one field specified at a time");
    check_key_ref(source["configMapRef"], field(at, "configMapRef"), errors);
    check_key_ref(source["secretRef"], field(at, "secretRef"), errors);
  }
}

// Devices and their like; upstream's IsExtendedResourceName.
bool is_extended(std::string_view name) {
  return name.find('/') != std::string_view::npos &&
         name.find("kubernetes.io/") == std::string_view::npos;
}

void check_resource_names(json::Node list, std::string_view path, Errors& errors) {
  for (json::Node amount : list) {
    const std::string_view name = amount.key();
    const std::string at = entry(path, name);
    const bool standard =
        std::ranges::find(kStandardResources, name) != std::end(kStandardResources);
    check_qualified_name_text(name, at, errors);
    if (!standard && !name.starts_with("hugepages-") && name.find('/') == std::string_view::npos)
      errors.invalid(at, name, "must be a standard resource for containers");
    if (amount.string().starts_with('-'))
      errors.invalid(at, amount, "must be greater than or equal to 0");
    if (is_extended(name) && quantity_millis(amount.string()).value_or(0) % 1000 != 0)
      errors.invalid(at, amount, "must be an integer");
  }
}

}  // namespace

void check_resources(json::Node resources, std::string_view path, Errors& errors) {
  const json::Node limits = resources["limits"];
  for (std::string_view name : {"limits", "requests"}) {
    const size_t count = resources[name].size();
    if (count > kResourcesMax) return errors.too_many(field(path, name), count, kResourcesMax);
  }
  check_resource_names(limits, field(path, "limits"), errors);
  check_resource_names(resources["requests"], field(path, "requests"), errors);
  for (json::Node request : resources["requests"]) {
    const json::Node limit = limits[request.key()];
    const bool exact = is_extended(request.key()) || request.key().starts_with("hugepages-");
    if (!limit && exact)
      errors.required(field(path, "limits"), "Limit must be set for non overcommitable resources");
    if (!limit || !canonical_quantity(limit.string()) || !canonical_quantity(request.string()))
      continue;
    const int order = compare_quantities(request.string(), limit.string());
    if (order > 0 || (exact && order < 0))
      errors.invalid(field(path, "requests"), request,
                     join({exact ? "must be equal to " : "must be less than or equal to ",
                           request.key(), " limit of ", limit.string()}));
  }
}

namespace {

void check_resize_policy(json::Node policies,
                         std::string_view path,
                         const PodRules& rules,
                         Errors& errors) {
  size_t index = 0;
  for (json::Node policy : policies) {
    const std::string at = field(item(path, index++), "restartPolicy");
    if (rules.never_restarts && policy["restartPolicy"].string() == "RestartContainer")
      errors.invalid(at, policy["restartPolicy"],
                     "must be 'NotRequired' when `restartPolicy` is 'Never'");
  }
}

void check_container(json::Node container, std::string_view path, PodRules& rules, Errors& errors) {
  const json::Node name = container["name"];
  if (!name.string().empty()) {
    check_label_name(name, field(path, "name"), errors);
    if (!rules.containers.insert(name.string()).second) errors.duplicate(field(path, "name"), name);
  }
  check_image(container, path, errors);
  check_ports(container["ports"], field(path, "ports"), rules, errors);
  check_env(container, path, rules, errors);
  check_volume_mounts(container, field(path, "volumeMounts"), rules, errors);
  check_volume_devices(container, field(path, "volumeDevices"), rules, errors);
  check_probes(container, path, errors);
  check_lifecycle(container["lifecycle"], field(path, "lifecycle"), rules, errors);
  check_resources(container["resources"], field(path, "resources"), errors);
  check_resize_policy(container["resizePolicy"], field(path, "resizePolicy"), rules, errors);
  check_container_security(container["securityContext"], field(path, "securityContext"), rules,
                           errors);
}

}  // namespace

void check_containers(json::Node containers,
                      std::string_view path,
                      PodRules& rules,
                      Errors& errors) {
  size_t index = 0;
  for (json::Node container : containers) {
    const std::string at = item(path, index++);
    check_container(container, at, rules, errors);
    check_restart_rules(container, at, errors);
  }
}

void check_init_containers(json::Node containers,
                           std::string_view path,
                           PodRules& rules,
                           Errors& errors) {
  size_t index = 0;
  for (json::Node container : containers) {
    const std::string at = item(path, index++);
    // They run one after the other: host ports do not clash.
    rules.host_ports.clear();
    check_container(container, at, rules, errors);
    check_restart_rules(container, at, errors);
    if (container["restartPolicy"].string() == "Always") continue;
    for (std::string_view name : {"lifecycle", "livenessProbe", "readinessProbe", "startupProbe"}) {
      if (container[name])
        errors.forbidden(field(at, name),
                         "may not be set for init containers without restartPolicy=Always");
    }
  }
  rules.host_ports.clear();
}

// `rules` knows the other containers of the Pod.
void check_ephemeral_containers(json::Node containers,
                                std::string_view path,
                                PodRules& rules,
                                Errors& errors) {
  const std::set<std::string_view> targets = rules.containers;
  size_t index = 0;
  for (json::Node container : containers) {
    const std::string at = item(path, index++);
    check_container(container, at, rules, errors);
    for (std::string_view name :
         {"ports", "resources", "livenessProbe", "readinessProbe", "startupProbe", "lifecycle",
          "resizePolicy", "restartPolicy", "restartPolicyRules"}) {
      const json::Node value = container[name];
      if (value.is_string() ? says_something(value) : static_cast<bool>(value.first()))
        errors.forbidden(field(at, name), "cannot be set for an Ephemeral Container");
    }
    const json::Node target = container["targetContainerName"];
    if (!target.string().empty() && !targets.contains(target.string()))
      errors.not_found(field(at, "targetContainerName"), target);
  }
}

}  // namespace coracle::api
