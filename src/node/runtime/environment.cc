// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/environment.h"

#include <algorithm>
#include <optional>

#include "api/quarantine/quarantine.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "node/api/source_objects.h"
#include "node/runtime/env_file.h"

namespace coracle::node {

namespace {

// Linux accepts 2 MiB for a process's arguments and environment with the usual stack limit.
constexpr size_t kEnvironmentBytesMax = size_t{2} * 1024 * 1024;
constexpr size_t kEnvironmentStringsMax = 32'768;

// Collects a container's variables. Values that are replaced later count too, so the limits also
// bound the work.
class EnvironmentBuilder {
 public:
  Result<> set(std::string_view name, std::string value) {
    TRY(charge(name.size() + value.size()));
    variables.push_back({std::string(name), std::move(value)});
    return {};
  }

  Result<> set_expanded(std::string_view name, std::string_view text) {
    TRY(charge(name.size() + expanded_size(text, variables)));
    variables.push_back({std::string(name), expand(text, variables)});
    return {};
  }

  Result<> reserve_expansion(std::string_view text) {
    return charge(expanded_size(text, variables));
  }

  Variables variables;

 private:
  Result<> charge(uint64_t bytes) {
    if (++strings_ > kEnvironmentStringsMax) {
      return fail(Code::kTooLarge,
                  "the container exceeds the limit of 32768 variables and arguments");
    }
    if ((bytes_ += bytes) > kEnvironmentBytesMax) {
      return fail(
          Code::kTooLarge,
          "the container's variables and arguments exceed the limit of 2 MiB after expansion");
    }
    return {};
  }

  uint64_t bytes_ = 0;
  size_t strings_ = 0;
};

std::string upper_name(std::string_view name) {
  std::string upper(name);
  for (char& c : upper) {
    if (c == '-') c = '_';
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return upper;
}

// Upstream pkg/kubelet/envvars: NAME_SERVICE_HOST and the variables of Docker's old links.
Result<> add_service(EnvironmentBuilder& links, const api::Object& object) {
  json::Tree tree;
  const json::Node service = object.parse(tree);
  const std::string_view ip = service["spec"]["clusterIP"].string();
  if (ip.empty() || ip == "None") return {};
  const std::string name = upper_name(service["metadata"]["name"].string());
  TRY(links.set(name + "_SERVICE_HOST", std::string(ip)));
  bool is_first = true;
  for (const json::Node port : service["spec"]["ports"]) {
    const std::string number = std::to_string(port["port"].integer());
    const std::string_view protocol = port["protocol"].string("TCP");
    const std::string lower = lower_case(protocol);
    const std::string url = join({lower, "://", host_and_port(ip, number)});
    if (std::exchange(is_first, false)) {
      TRY(links.set(name + "_SERVICE_PORT", number));
      TRY(links.set(name + "_PORT", url));
    }
    const std::string_view port_name = port["name"].string();
    if (!port_name.empty())
      TRY(links.set(join({name, "_SERVICE_PORT_", upper_name(port_name)}), number));
    const std::string prefix = join({name, "_PORT_", number, "_", protocol});
    TRY(links.set(prefix, url));
    TRY(links.set(prefix + "_PROTO", lower));
    TRY(links.set(prefix + "_PORT", number));
    TRY(links.set(prefix + "_ADDR", std::string(ip)));
  }
  return {};
}

// Services may be named in $(...) of env, but never replace what the pod says.
Result<> add_services(EnvironmentBuilder& out, const api::State& state, json::Node pod) {
  EnvironmentBuilder links;
  if (const api::ObjectRef master = state.get(api::kService, "default", "kubernetes"))
    TRY(add_service(links, *master));
  Result<> added;
  if (pod["spec"]["enableServiceLinks"].boolean(true)) {
    api::for_each(state, api::kService, pod["metadata"]["namespace"].string(),
                  [&](const api::ObjectRef& service) {
                    if (added) added = add_service(links, *service);
                  });
  }
  TRY(std::move(added));
  for (const auto& [name, value] : links.variables) {
    if (out.variables.find(name) == nullptr) TRY(out.set(name, value));
  }
  return {};
}

Error source_not_found(const api::Kind& kind, std::string_view name) {
  return fail(Code::kNotFound,
              join({&kind == &api::kSecret ? "secret" : "configmap", " \"", name, "\" not found"}));
}

std::string decoded(const api::Kind& kind, std::string_view value) {
  if (&kind != &api::kSecret) return std::string(value);
  return from_base64(value).value_or(std::string());
}

// envFrom: every key that the object has.
Result<> add_all(EnvironmentBuilder& out,
                 SourceObjects& sources,
                 const api::Kind& kind,
                 json::Node source,
                 std::string_view prefix) {
  const std::string_view name = source["name"].string();
  const json::Node object = TRY(sources.find(kind, name));
  if (!object) return source["optional"].boolean() ? Result<>() : source_not_found(kind, name);
  for (const json::Node entry : object["data"])
    TRY(out.set(join({prefix, entry.key()}), decoded(kind, entry.string())));
  return {};
}

// Nothing, if the key or its object is optional and missing.
Result<std::optional<std::string>> read_key(SourceObjects& sources,
                                            const api::Kind& kind,
                                            json::Node selector) {
  const std::string_view name = selector["name"].string();
  const std::string_view key = selector["key"].string();
  const json::Node object = TRY(sources.find(kind, name));
  if (const json::Node entry = object["data"][key]; entry.is_string())
    return std::optional(decoded(kind, entry.string()));
  if (selector["optional"].boolean()) return std::optional<std::string>();
  if (!object) return source_not_found(kind, name);
  const std::string_view kind_name = &kind == &api::kSecret ? "Secret" : "ConfigMap";
  return fail(Code::kNotFound,
              join({"couldn't find key ", key, " in ", kind_name, " ", sources.ns(), "/", name}));
}

struct ValueSources {
  SourceObjects objects;
  json::Node pod;
  json::Node container;
  const Place& place;
  const VolumeContext* volumes;
};

Result<> add_one(EnvironmentBuilder& out, ValueSources& sources, json::Node entry) {
  const std::string_view name = entry["name"].string();
  const json::Node from = entry["valueFrom"];
  if (!from) return out.set_expanded(name, entry["value"].string());
  std::optional<std::string> value;
  if (from["fieldRef"]) {
    value = TRY(field_value(sources.pod, from["fieldRef"]["fieldPath"].string(), sources.place));
  } else if (from["resourceFieldRef"]) {
    value = TRY(
        resource_value(sources.pod, from["resourceFieldRef"], sources.container, sources.place));
  } else if (from["configMapKeyRef"]) {
    value = TRY(read_key(sources.objects, api::kConfigMap, from["configMapKeyRef"]));
  } else if (from["secretKeyRef"]) {
    value = TRY(read_key(sources.objects, api::kSecret, from["secretKeyRef"]));
  } else if (from["fileKeyRef"] && sources.volumes != nullptr) {
    value = TRY(read_file_key(*sources.volumes, from["fileKeyRef"], sources.objects));
  } else {
    return fail(Code::kBadRequest, join({"env ", name, ": this valueFrom is not supported"}));
  }
  return value ? out.set(name, std::move(*value)) : Result<>();
}

Result<> reserve_expansions(EnvironmentBuilder& out, json::Node container) {
  for (const char* list : {"command", "args"}) {
    for (const json::Node word : container[list])
      TRY(out.reserve_expansion(word.string()).with(list));
  }
  for (const json::Node mount : container["volumeMounts"]) {
    if (const json::Node expression = mount["subPathExpr"])
      TRY(out.reserve_expansion(expression.string()).with("subPathExpr"));
  }
  return {};
}

}  // namespace

Result<Variables> pod_variables(const api::State& state,
                                json::Node pod,
                                json::Node container,
                                const Place& place,
                                const VolumeContext* volumes) {
  const api::ObjectWork work("kubelet", pod["metadata"]["namespace"].string(),
                             pod["metadata"]["name"].string());
  ValueSources sources{
      {state, pod["metadata"]["namespace"].string()}, pod, container, place, volumes};
  EnvironmentBuilder out;
  for (const json::Node source : container["envFrom"]) {
    const std::string_view prefix = source["prefix"].string();
    if (source["configMapRef"])
      TRY(add_all(out, sources.objects, api::kConfigMap, source["configMapRef"], prefix));
    if (source["secretRef"])
      TRY(add_all(out, sources.objects, api::kSecret, source["secretRef"], prefix));
  }
  TRY(add_services(out, state, pod).with("variables of Services (see enableServiceLinks)"));
  for (const json::Node entry : container["env"])
    TRY(add_one(out, sources, entry));
  TRY(reserve_expansions(out, container));
  for (const auto& [name, value] : out.variables) {
    if (value.find('\0') == std::string::npos) continue;
    return fail(Code::kBadRequest, join({"environment variable ", name,
                                         " contains a NUL byte; mount the value as a file"}));
  }
  return std::move(out.variables);
}

std::vector<std::string> process_environment(const Image& image, const Variables& variables) {
  Variables defaults = {{"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}};
  for (const std::string& entry : image.env) {
    const size_t equal = std::min(entry.find('='), entry.size());
    defaults.push_back({entry.substr(0, equal), entry.substr(std::min(equal + 1, entry.size()))});
  }
  std::vector<std::string> lines;
  for (const auto& [name, value] : defaults) {
    const std::string* own = variables.find(name);
    lines.push_back(join({name, "=", own != nullptr ? *own : value}));
  }
  for (const auto& [name, value] : variables) {
    if (defaults.find(name) == nullptr) lines.push_back(join({name, "=", value}));
  }
  return lines;
}

std::vector<std::string> process_arguments(const Image& image,
                                           json::Node container,
                                           const Variables& variables) {
  const auto expanded = [&](json::Node list) {
    std::vector<std::string> out;
    for (const json::Node item : list)
      out.push_back(expand(item.string(), variables));
    return out;
  };
  std::vector<std::string> all = expanded(container["command"]);
  std::vector<std::string> arguments = expanded(container["args"]);
  if (all.empty()) {
    all = image.entrypoint;
    if (arguments.empty()) arguments = image.command;
  }
  for (std::string& argument : arguments)
    all.push_back(std::move(argument));
  return all;
}

}  // namespace coracle::node
