// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/controller/manifest_record.h"

#include <algorithm>

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kManifestNamespace = "kube-system";
constexpr std::string_view kManifestRecordPrefix = "coracle-manifest-";

std::string manifest_record_name(std::string_view file) {
  return join({kManifestRecordPrefix, hex(pki::sha256(file).substr(0, 8))});
}

ManifestRecord parse_manifest_record(const api::Object& object) {
  json::Tree tree;
  const json::Node data = object.parse(tree)["data"];
  ManifestRecord record;
  record.file = data["file"].string();
  record.digest = data["digest"].string();
  record.generation = parse_unsigned(data["generation"].string()).value_or(0);
  record.is_applied = data["state"].string() == "applied";
  record.version = object.version();
  json::Tree part;
  if (part.parse(data["servers"].string())) {
    for (const json::Node server : part.root())
      record.servers.emplace(server.key(), server.string());
  }
  if (!part.parse(data["objects"].string())) return record;
  for (const json::Node id : part.root()) {
    const auto word = [&](size_t index) { return std::string(id.at(index).string()); };
    record.objects.insert({word(0), word(1), word(2), word(3)});
  }
  return record;
}

}  // namespace

bool is_manifest_record(const api::Object& object) {
  return &object.kind() == &api::kConfigMap && object.ns() == kManifestNamespace &&
         object.name().starts_with(kManifestRecordPrefix);
}

ManifestRecords read_manifest_records(const api::State& state) {
  ManifestRecords records;
  api::for_each(state, api::kConfigMap, kManifestNamespace, [&](const api::ObjectRef& object) {
    if (!is_manifest_record(*object)) return;
    const ManifestRecord record = parse_manifest_record(*object);
    if (object->name() == manifest_record_name(record.file)) records[record.file] = record;
  });
  return records;
}

ManifestRecord read_manifest_record(const api::State& state, const std::string& file) {
  const api::ObjectRef object =
      state.get(api::kConfigMap, kManifestNamespace, manifest_record_name(file));
  ManifestRecord record = object ? parse_manifest_record(*object) : ManifestRecord();
  record.file = file;
  return record;
}

api::Call write_manifest_record(const ManifestRecord& record) {
  api::Call call;
  call.key = {&api::kConfigMap, std::string(kManifestNamespace), manifest_record_name(record.file)};
  call.expected_version = record.version;
  if (record.digest.empty() && record.is_applied) {
    call.verb = api::CallVerb::kDelete;
    return call;
  }
  json::Tree tree;
  const json::Node map = tree.make_object();
  map.set("apiVersion", "v1");
  map.set("kind", "ConfigMap");
  map.object("metadata").set("name", call.key.name);
  map.object("metadata").object("labels").set("coracle.io/manifest-record", "true");
  const json::Node data = map.object("data");
  data.set("file", record.file);
  data.set("digest", record.digest);
  data.set("generation", std::to_string(record.generation));
  data.set("state", std::string_view(record.is_applied ? "applied" : "pending"));
  const json::Node servers = tree.detached_object();
  for (const auto& [server, digest] : record.servers)
    servers.set(server, std::string_view(digest));
  data.set("servers", json::write(servers));
  const json::Node objects = tree.detached_array();
  for (const ManifestObjectId& id : record.objects) {
    const json::Node words = objects.append(tree.detached_array());
    for (const std::string* word : {&id.group, &id.kind, &id.ns, &id.name})
      words.append(std::string_view(*word));
  }
  data.set("objects", json::write(objects));
  call.verb = record.version == 0 ? api::CallVerb::kCreate : api::CallVerb::kMergePatch;
  call.body = json::write(map);
  return call;
}

// A file whose only server has left the cluster was not removed by anybody, so it is not pruned.
ManifestRecord with_own_digest(ManifestRecord record,
                               const std::string& digest,
                               const ManifestServers& servers) {
  const auto own = record.servers.find(servers.self);
  const bool had_file = own != record.servers.end();
  if (!had_file && digest.empty()) return record;
  const bool has_changed = had_file && own->second != digest;
  record.servers[servers.self] = digest;
  std::erase_if(record.servers, [&](const auto& server) {
    return server.second.empty() ||
           (server.first != servers.self && !servers.members.contains(server.first));
  });
  const bool is_held = std::ranges::any_of(
      record.servers, [&](const auto& server) { return server.second == record.digest; });
  const bool prevails = digest.empty() ? record.servers.empty() : has_changed || !is_held;
  if (prevails && record.digest != digest) {
    record.digest = digest;
    record.apply_again();
  }
  return record;
}

}  // namespace coracle::cluster
