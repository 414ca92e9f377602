// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/static_manifests.h"

#include <algorithm>

#include "api/pod/runtime_handler.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "manifests/api/manifest_file.h"
#include "pki/digest.h"

namespace coracle::node {

namespace {

Result<> check_self_contained(json::Node pod, const StaticSource& source) {
  if (const std::string_view resource = source.referenced_resource(pod); !resource.empty())
    return fail(Code::kInvalid, join({"static Pods may not reference ", resource}));
  const std::string_view node = pod["spec"]["nodeName"].string();
  if (!node.empty() && node != source.node_name)
    return fail(Code::kInvalid, join({"spec.nodeName is \"", node, "\", which is not this node"}));
  for (const char* field : {"finalizers", "ownerReferences", "deletionTimestamp"}) {
    if (pod["metadata"][field])
      return fail(Code::kInvalid, join({"static Pods may not have metadata.", field}));
  }
  return {};
}

// What the kubelet adds, and what admission would.
void complete_static_pod(json::Node pod, const api::ManifestObject& object, std::string_view node) {
  const json::Node metadata = pod["metadata"];
  metadata.set("name", join({object.name, "-", node}));
  if (object.ns.empty()) metadata.set("namespace", "default");
  metadata.object("annotations").set("kubernetes.io/config.source", "file");
  metadata["annotations"].remove(kMirrorAnnotation);
  const json::Node spec = pod.object("spec");
  spec.set("nodeName", node);
  const json::Node toleration = spec.array("tolerations").append_object();
  toleration.set("operator", "Exists");
  toleration.set("effect", "NoExecute");
  const std::string_view priority = spec["priorityClassName"].string();
  if (priority == "system-node-critical") spec.set("priority", 2'000'001'000);
  if (priority == "system-cluster-critical") spec.set("priority", 2'000'000'000);
  api::assume_runtime_handler(pod);
  api::apply_defaults(api::kPod, pod);
}

Result<> add_static_pod(const api::ManifestObject& object,
                        const std::string& file,
                        const StaticSource& source,
                        StaticManifests& manifests) {
  if (object.api_version != "v1" || object.kind != "Pod")
    return fail(Code::kInvalid,
                join({"expected a v1 Pod, not ", object.api_version, " ", object.kind}));
  json::Tree tree;
  const json::Node pod = TRY(tree.parse(object.json));
  pod.remove("status");
  const std::vector<std::string> unknown = TRY(api::check_fields(api::kPod, pod));
  if (!unknown.empty()) return fail(Code::kInvalid, unknown.front());
  TRY(check_self_contained(pod, source));
  // Without the defaults, which another release may fill in differently.
  std::string hash = hex(pki::sha256(json::write_yaml(pod)).substr(0, 16));
  complete_static_pod(pod, object, source.node_name);
  TRY(api::validate_create(api::kPod, pod));
  PodName name(pod["metadata"]["namespace"].string(), pod["metadata"]["name"].string());
  const auto [other, is_new] = manifests.try_emplace(
      std::move(name), StaticManifest{file, std::move(hash), json::write(pod)});
  if (is_new) return {};
  return fail(Code::kConflict,
              join({"Pod \"", object.name, "\" is already defined in ", other->second.file}));
}

// All Pods of the file, or none.
Result<> add_static_file(port::Disk& disk,
                         const StaticSource& source,
                         const std::string& file,
                         StaticManifests& manifests) {
  const std::vector<api::ManifestObject> objects =
      TRY(api::read_manifest(disk, join({source.directory, "/", file})));
  for (const api::ManifestObject& object : objects) {
    Result<> added = add_static_pod(object, file, source, manifests);
    if (added) continue;
    std::erase_if(manifests, [&](const auto& each) { return each.second.file == file; });
    return std::move(added).with("line " + std::to_string(object.line));
  }
  return {};
}

}  // namespace

StaticScan scan_static_manifests(port::Disk& disk,
                                 const StaticSource& source,
                                 const StaticManifests& before) {
  if (source.directory.empty()) return {};
  Result<api::ManifestListing> listing = api::list_manifests(disk, source.directory);
  if (!listing) return {before, {join({source.directory, ": ", listing.error().message})}};
  StaticScan scan;
  const auto report = [&](const std::string& file, std::string_view problem) {
    scan.problems.push_back(join({source.directory, "/", file, ": ", problem}));
  };
  for (const std::string& file : listing->skipped)
    report(file, "not read, because its name does not end with .yaml, .yml or .json");
  StaticManifests kept;
  for (const auto& [path, cause] : listing->unreachable) {
    report(path, cause);
    for (const auto& [name, manifest] : before) {
      if (manifest.file.starts_with(path + "/")) kept.emplace(name, manifest);
    }
  }
  // The first definition of a Pod counts, and a copy in a subdirectory must not be the first.
  std::ranges::sort(listing->files, {}, [](const std::string& file) {
    return std::pair(std::ranges::count(file, '/'), std::string_view(file));
  });
  for (const std::string& file : listing->files) {
    const Result<> added = add_static_file(disk, source, file, scan.manifests);
    if (added) continue;
    report(file, added.error().message);
    for (const auto& [name, manifest] : before) {
      if (manifest.file == file) scan.manifests.emplace(name, manifest);
    }
  }
  scan.manifests.merge(kept);
  return scan;
}

bool is_static_uid(std::string_view uid) {
  return uid.size() == 32 && uid.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace coracle::node
