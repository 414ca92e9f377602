// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/projection.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "node/api/spec.h"
#include "node/host/users.h"

namespace coracle::node {

namespace {

constexpr size_t kFilesMax = 4096;
constexpr size_t kBytesMax = 8 * 1024 * 1024;
constexpr size_t kFilesPerPodMax = 8192;
constexpr size_t kBytesPerPodMax = size_t{32} * 1024 * 1024;

class Projection {
 public:
  Projection(const VolumeContext& context, ProjectionCost& cost, AtomicFiles& out)
      : context_(context),
        cost_(cost),
        out_(out) {}
  Result<> config_map(json::Node source, std::string_view name, uint32_t mode) {
    return object(api::kConfigMap, source, name, mode);
  }
  Result<> secret(json::Node source, std::string_view name, uint32_t mode) {
    return object(api::kSecret, source, name, mode);
  }
  Result<> downward(json::Node items, uint32_t mode);
  Result<> token(json::Node source, uint32_t mode);
  Result<> projected(json::Node source);

 private:
  Result<> object(const api::Kind& kind, json::Node source, std::string_view name, uint32_t mode);
  Result<AtomicFile*> add(std::string_view path, std::string content, uint32_t mode);

  const VolumeContext& context_;
  ProjectionCost& cost_;
  AtomicFiles& out_;
  std::map<std::string, size_t> positions_;  // in out_.files, by path
  size_t bytes_ = 0;
};

uint32_t mode_or(json::Node mode, uint32_t otherwise) {
  return mode.is_integer() ? static_cast<uint32_t>(mode.integer()) & 0777 : otherwise;
}

Result<> check_pod_cost(const ProjectionCost& cost) {
  if (cost.files <= kFilesPerPodMax && cost.bytes <= kBytesPerPodMax) return {};
  return fail(Code::kTooLarge, "the Pod's volumes exceed the limit of 8192 files or 32 MiB");
}

Result<AtomicFile*> Projection::add(std::string_view path, std::string content, uint32_t mode) {
  bytes_ += content.size();
  cost_.bytes += content.size();
  cost_.files += 1 + static_cast<size_t>(std::ranges::count(path, '/'));
  if (out_.files.size() >= kFilesMax || bytes_ > kBytesMax)
    return fail(Code::kTooLarge, "the volume exceeds the limit of 4096 files or 8 MiB");
  TRY(check_pod_cost(cost_));
  const auto [position, is_new] = positions_.try_emplace(std::string(path), out_.files.size());
  if (is_new) out_.files.emplace_back();
  AtomicFile& file = out_.files[position->second];  // a later source wins
  file = {std::string(path), std::move(content), mode, std::nullopt};
  return &file;
}

std::string content_of(json::Node entry, bool is_base64) {
  return is_base64 ? from_base64(entry.string()).value_or("") : std::string(entry.string());
}

Result<> Projection::object(const api::Kind& kind,
                            json::Node source,
                            std::string_view name,
                            uint32_t mode) {
  const bool is_secret = &kind == &api::kSecret;
  const std::string_view kind_name = is_secret ? "secret" : "configmap";
  const bool optional = source["optional"].boolean();
  const json::Node found = TRY(cost_.sources.find(kind, name));
  if (!found) {
    if (optional) return {};
    return fail(Code::kNotFound, join({kind_name, " \"", name, "\" not found"}));
  }
  const json::Node data = found["data"];
  const json::Node binary = found["binaryData"];
  const json::Node items = source["items"];
  if (!items.first()) {
    for (const json::Node entry : data)
      TRY(add(entry.key(), content_of(entry, is_secret), mode));
    for (const json::Node entry : binary)
      TRY(add(entry.key(), content_of(entry, true), mode));
    return {};
  }
  for (const json::Node item : items) {
    const std::string_view key = item["key"].string();
    const json::Node text = data[key];
    if (const json::Node entry = text ? text : binary[key])
      TRY(add(item["path"].string(), content_of(entry, is_secret || !text),
              mode_or(item["mode"], mode)));
    else if (!optional)
      return fail(Code::kNotFound,
                  join({is_secret ? "references non-existent secret key: "
                                  : "configmap references non-existent config key: ",
                        key}));
  }
  return {};
}

Result<> Projection::downward(json::Node items, uint32_t mode) {
  for (const json::Node item : items) {
    std::string value;
    if (item["fieldRef"])
      value =
          TRY(field_value(context_.pod, item["fieldRef"]["fieldPath"].string(), context_.place));
    else
      value = TRY(resource_value(context_.pod, item["resourceFieldRef"], {}, context_.place));
    TRY(add(item["path"].string(), std::move(value), mode_or(item["mode"], mode)));
  }
  return {};
}

// The uid that all containers run as, if it is one: the token can then be for it alone.
std::optional<uint32_t> only_user(json::Node pod) {
  std::optional<int64_t> uid;
  for (const ContainerSpec& container : containers_of(pod)) {
    const json::Node own = container.node["securityContext"]["runAsUser"];
    const json::Node wanted = own ? own : pod["spec"]["securityContext"]["runAsUser"];
    if (!wanted.is_integer() || (uid && *uid != wanted.integer())) return std::nullopt;
    uid = wanted.integer();
  }
  if (!uid) return std::nullopt;
  return static_cast<uint32_t>(*uid);
}

Result<> Projection::token(json::Node source, uint32_t mode) {
  const TokenWanted wanted{std::string(source["audience"].string()),
                           source["expirationSeconds"].integer(3600)};
  for (const TokenText& token : context_.tokens) {
    if (!(token.wanted == wanted)) continue;
    AtomicFile& file = *TRY(add(source["path"].string(), token.text, mode));
    file.uid = only_user(context_.pod);
    if (file.uid || out_.group) file.mode = 0600;  // the group is given the right to read later
    return {};
  }
  return fail(Code::kUnavailable, "failed to fetch token: waiting for the API server");
}

Result<> Projection::projected(json::Node volume) {
  const uint32_t mode = mode_or(volume["defaultMode"], 0644);
  for (const json::Node source : volume["sources"]) {
    if (const json::Node from = source["configMap"])
      TRY(config_map(from, from["name"].string(), mode));
    else if (const json::Node hidden = source["secret"])
      TRY(secret(hidden, hidden["name"].string(), mode));
    else if (source["downwardAPI"])
      TRY(downward(source["downwardAPI"]["items"], mode));
    else if (source["serviceAccountToken"])
      TRY(token(source["serviceAccountToken"], mode));
    else
      return fail(Code::kBadRequest,
                  join({"projected source \"", source.first().key(), "\" is not supported"}));
  }
  return {};
}

}  // namespace

bool is_projection(json::Node volume) {
  return volume["configMap"] || volume["secret"] || volume["downwardAPI"] || volume["projected"];
}

Result<AtomicFiles> project(const VolumeContext& context, json::Node volume, ProjectionCost& cost) {
  TRY(check_pod_cost(cost));
  AtomicFiles files;
  files.group = fs_group(context.pod);
  Projection projection(context, cost, files);
  if (const json::Node map = volume["configMap"]) {
    TRY(projection.config_map(map, map["name"].string(), mode_or(map["defaultMode"], 0644)));
  } else if (const json::Node secret = volume["secret"]) {
    TRY(projection.secret(secret, secret["secretName"].string(),
                          mode_or(secret["defaultMode"], 0644)));
  } else if (const json::Node downward = volume["downwardAPI"]) {
    TRY(projection.downward(downward["items"], mode_or(downward["defaultMode"], 0644)));
  } else {
    TRY(projection.projected(volume["projected"]));
  }
  return files;
}

}  // namespace coracle::node
