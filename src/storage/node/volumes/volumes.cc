// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/volumes.h"

#include <algorithm>
#include <map>

#include "api/pod/claims.h"
#include "api/quantity.h"
#include "archive/rooted_path.h"
#include "base/bytes.h"
#include "node/api/cgroup_limits.h"
#include "node/api/spec.h"
#include "node/disk/mount_table.h"
#include "node/host/run_share.h"
#include "node/host/users.h"
#include "storage/node/volumes/claims.h"
#include "storage/node/volumes/projection.h"
#include "storage/node/volumes/propagation.h"
#include "storage/node/volumes/unused_volumes.h"
#include "storage/node/volumes/volume_type.h"

namespace coracle::node {

namespace {

constexpr size_t kVolumesPerPodMax = 1024;
constexpr size_t kMountsPerContainerMax = 1024;
constexpr size_t kTokensPerPodMax = 64;
constexpr size_t kSubPathBytesMax = 4096;  // PATH_MAX
constexpr size_t kSubPathPartsMax = 2048;  // Each may have to be created.

}  // namespace

std::string volume_path(const std::string& base, json::Node volume) {
  return join({base, "/volumes/", volume["name"].string()});
}

bool is_memory(json::Node volume) {
  return volume["emptyDir"]["medium"].string() == "Memory";
}

bool is_external(json::Node volume) {
  return volume["hostPath"] || volume["csi"] || is_claim(volume);
}

json::Node find_volume(json::Node pod, std::string_view name) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (volume["name"].string() == name) return volume;
  }
  return {};
}

Result<> make_open_directory(const VolumeContext& context, const std::string& path, uint32_t mode) {
  if (context.disk.stat(path)) return {};
  TRY(context.disk.make_directories(path, 0755));
  const std::unique_ptr<port::Tree> tree = TRY(context.disk.tree(path));
  const auto group = fs_group(context.pod);
  if (group) TRY(tree->set_owner(".", 0, *group));
  return tree->set_mode(".", group ? mode | 02000 : mode);
}

namespace {

std::string share_item(json::Node volume) {
  return join({"volume ", volume["name"].string()});
}

// Writes the volumes that come from the API, within the Pod's limits.
class ProjectionWriter {
 public:
  explicit ProjectionWriter(const VolumeContext& context)
      : context_(context),
        cost_(context),
        share_(context.disk, context.run_directory, context.pod["metadata"]["namespace"].string()) {
  }

  Result<> write(json::Node volume) {
    const AtomicFiles files = TRY(project(context_, volume, cost_));
    uint64_t bytes = 3 * run_file_bytes(0);  // two directories and ..data
    for (const AtomicFile& file : files.files) {
      const auto directories = static_cast<uint64_t>(std::ranges::count(file.path, '/'));
      bytes += run_file_bytes(file.content.size()) + (directories + 1) * run_file_bytes(0);
    }
    TRY(share_.charge(share_item(volume), bytes));
    const std::string path = volume_path(context_.run_directory, volume);
    TRY(make_open_directory(context_, path, volume["configMap"] ? 0777 : 01777));
    TRY(write_atomically(context_.disk, path, files, context_.now));
    return {};
  }

  // A Pod that is too large to start must not hold on to its share.
  void remove_all() {
    share_.release("pod files");
    for (const json::Node volume : context_.pod["spec"]["volumes"]) {
      if (is_projection(volume) &&
          context_.disk.remove_tree(volume_path(context_.run_directory, volume)))
        share_.release(share_item(volume));
    }
  }

  // The parts of the spec that the node copies into hosts, resolv.conf and its own records.
  Result<> charge_pod_files() {
    const json::Node spec = context_.pod["spec"];
    uint64_t bytes =
        json::write(spec["hostAliases"]).size() + json::write(spec["dnsConfig"]).size();
    for (const ContainerSpec& container : containers_of(context_.pod)) {
      for (const char* part : {"lifecycle", "ports", "resources"})
        bytes += json::write(container.node[part]).size();
    }
    constexpr uint64_t kFiles = 8;
    return share_.charge("pod files", 2 * bytes + kFiles * run_file_bytes(1));
  }

  Result<> save() { return share_.save(); }

 private:
  const VolumeContext& context_;
  ProjectionCost cost_;
  RunShare share_;
};

Result<> prepare_one(const VolumeContext& context, const VolumeSource& source) {
  const VolumeType* type = TRY(volume_type(source));
  const VolumeLocation location = TRY(type->locate(context, source));
  return type->prepare != nullptr ? type->prepare(context, source, location) : Result<>();
}

// It stops at the first one beyond the limit.
std::vector<TokenWanted> distinct_tokens(json::Node pod) {
  std::vector<TokenWanted> wanted;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    for (const json::Node source : volume["projected"]["sources"]) {
      const json::Node token = source["serviceAccountToken"];
      if (!token) continue;
      TokenWanted one{std::string(token["audience"].string()),
                      token["expirationSeconds"].integer(3600)};
      if (std::ranges::find(wanted, one) == wanted.end()) wanted.push_back(std::move(one));
      if (wanted.size() > kTokensPerPodMax) return wanted;
    }
  }
  return wanted;
}

}  // namespace

std::vector<TokenWanted> tokens_wanted(json::Node pod) {
  std::vector<TokenWanted> wanted = distinct_tokens(pod);
  if (wanted.size() > kTokensPerPodMax) wanted.clear();  // prepare_volumes() refuses the Pod.
  return wanted;
}

namespace {

bool source_refers_to(json::Node source, bool is_secret, std::string_view name) {
  if (is_secret) {
    const json::Node secret = source["secret"];
    return secret["secretName"].string() == name || secret["name"].string() == name;
  }
  return source["configMap"]["name"].string() == name;
}

bool container_refers_to(json::Node container, bool is_secret, std::string_view name) {
  for (const json::Node source : container["envFrom"]) {
    if (source[is_secret ? "secretRef" : "configMapRef"]["name"].string() == name) return true;
  }
  for (const json::Node entry : container["env"]) {
    const json::Node from = entry["valueFrom"];
    if (from[is_secret ? "secretKeyRef" : "configMapKeyRef"]["name"].string() == name) return true;
  }
  return false;
}

}  // namespace

bool refers_to(json::Node pod, const api::Kind& kind, std::string_view name) {
  const std::string_view own = pod["metadata"]["name"].string();
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (!is_claim(volume)) continue;
    if (&kind == &api::kPersistentVolume) return true;  // which one, only its claim says
    if (&kind == &api::kPersistentVolumeClaim && api::claim_of(volume, own) == name) return true;
  }
  if (&kind != &api::kSecret && &kind != &api::kConfigMap) return false;
  const bool is_secret = &kind == &api::kSecret;
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (source_refers_to(volume, is_secret, name)) return true;
    for (const json::Node source : volume["projected"]["sources"]) {
      if (source_refers_to(source, is_secret, name)) return true;
    }
  }
  for (const ContainerSpec& container : containers_of(pod)) {
    if (container_refers_to(container.node, is_secret, name)) return true;
  }
  return false;
}

Result<> explain_set_up(std::string_view volume, Result<> outcome) {
  return std::move(outcome).with(join({"MountVolume.SetUp failed for volume \"", volume, "\" "}));
}

namespace {

Result<> prepare_each(const VolumeContext& context, ProjectionWriter& writer) {
  TRY(writer.charge_pod_files());
  const UnusedVolumes unused(context.pod);
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    json::Tree tree;
    const VolumeSource source = TRY(volume_source(context.state, context.pod, volume, tree));
    if (unused.contains(source)) continue;
    TRY(explain_set_up(source.name(), is_projection(volume) ? writer.write(volume)
                                                            : prepare_one(context, source)));
  }
  return {};
}

std::string pod_files_path(const VolumeContext& context) {
  return context.run_directory + "/pod-files";
}

}  // namespace

Result<> prepare_volumes(const VolumeContext& context) {
  if (context.pod["spec"]["volumes"].size() > kVolumesPerPodMax)
    return fail(Code::kTooLarge, "the Pod exceeds the limit of 1024 volumes");
  if (distinct_tokens(context.pod).size() > kTokensPerPodMax)
    return fail(Code::kTooLarge, "the Pod exceeds the limit of 64 different ServiceAccount tokens");
  ProjectionWriter writer(context);
  Result<> prepared = prepare_each(context, writer);
  if (!prepared && prepared.error().code == Code::kTooLarge) writer.remove_all();
  Result<> saved = writer.save();
  TRY(std::move(prepared));
  TRY(std::move(saved));
  return context.disk.make_directories(pod_files_path(context), 0755);
}

// Each by itself: what one of them lacks must not keep the others old.
Result<> update_volumes(const VolumeContext& context) {
  ProjectionWriter writer(context);
  Result<> all;
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    if (!is_projection(volume)) continue;
    Result<> fresh = explain_set_up(volume["name"].string(), writer.write(volume));
    if (all && !fresh) all = std::move(fresh);
  }
  Result<> saved = writer.save();
  return all ? std::move(saved) : std::move(all);
}

std::vector<port::SandboxMount> memory_volumes(const VolumeContext& context) {
  std::vector<port::SandboxMount> mounts;
  const auto group = fs_group(context.pod);
  const int64_t pod_memory_bytes = pod_limits(context.pod).memory_bytes;
  for (const json::Node volume : context.pod["spec"]["volumes"]) {
    if (!is_memory(volume)) continue;
    std::string options = group ? join({"mode=3777,gid=", std::to_string(*group)}) : "mode=1777";
    const std::string_view limit = volume["emptyDir"]["sizeLimit"].string();
    int64_t bytes = context.place.memory_bytes;
    for (const int64_t bound : {api::quantity_value(limit).value_or(0), pod_memory_bytes}) {
      if (bound > 0 && (bytes <= 0 || bound < bytes)) bytes = bound;
    }
    if (bytes > 0) options += join({",size=", std::to_string(bytes)});
    mounts.push_back(
        {"tmpfs", "tmpfs", volume_path(context.run_directory, volume), std::move(options)});
  }
  mounts.push_back({"tmpfs", "etc", pod_files_path(context), "nosuid,nodev,mode=755,size=4m"});
  return mounts;
}

Result<std::string> pod_file_source(const VolumeContext& context, std::string_view name) {
  std::string original = join({context.data_directory, "/etc/", name});
  const Result<std::unique_ptr<port::Tree>> mounted = context.disk.tree(
      join({"/proc/", std::to_string(context.sandbox_pid), "/root", pod_files_path(context)}));
  if (!mounted) return original;  // An earlier release has created the sandbox.
  port::Tree& tree = **mounted;
  const std::string file(name);
  if (!tree.stat(file)) {
    const std::string text = TRY(context.disk.read_file(original));
    const std::unique_ptr<port::File> copy = TRY(tree.open("new", port::OpenMode::kTruncate, 0644));
    TRY(copy->append(text));
    TRY(tree.set_mode("new", 0644));  // whatever the umask is
    TRY(tree.rename("new", file));
  }
  return join({pod_files_path(context), "/", name});
}

// A tmpfs is mounted in the sandbox only.
std::string empty_dir_path(const VolumeContext& context, std::string_view name) {
  const json::Node volume = find_volume(context.pod, name);
  if (!is_memory(volume)) return volume_path(context.data_directory, volume);
  return join({"/proc/", std::to_string(context.sandbox_pid), "/root",
               volume_path(context.run_directory, volume)});
}

// --- Mounts of a container

namespace {

// Where a mount comes from: a directory or file, or what lies beneath it.
struct VolumePath {
  std::string root;
  std::string sub_path;
  bool is_file = false;  // what sub_path names
};

// The directory or file beneath `root` that subPath names. Symlinks are followed while they stay in
// the volume; what is missing is made as a directory that is as open as the volume (upstream's
// SafeMakeDir). A container may change the path after this: the sandbox binds it without ever
// leaving `root`.
Result<VolumePath> safe_sub_path(const VolumeContext& context,
                                 const std::string& root,
                                 std::string_view sub_path) {
  if (has_parent_component(sub_path))
    return fail(Code::kBadRequest, join({"subPath \"", sub_path, "\" must not contain '..'"}));
  const std::unique_ptr<port::Tree> tree = TRY(context.disk.tree(root));
  const uint32_t mode = TRY(tree->stat(".")).mode;
  bool is_file = false;
  bool has_disk_failed = false;
  const auto find_or_create = [&](const std::string& path) -> Result<SymlinkTarget> {
    const Result<port::FileStat> found = tree->stat(path);
    if (found && found->type == port::FileType::kSymlink)
      return SymlinkTarget(TRY(tree->read_link(path)));
    if (!found && found.error().code != Code::kNotFound) return found.error();
    if (!found) TRY(tree->make_directory(path, mode));
    if (!found) TRY(tree->set_mode(path, mode));  // whatever the umask is
    is_file = found && found->type != port::FileType::kDirectory;
    return SymlinkTarget();
  };
  Result<std::string> resolved =
      resolve_below_root(sub_path, RootEscape::kRefuse, [&](const PathEntry& entry) {
        Result<SymlinkTarget> target = find_or_create(entry.path);
        has_disk_failed = !target;
        return target;
      });
  if (resolved) return VolumePath{root, std::move(*resolved), is_file};
  if (has_disk_failed) return resolved.error();
  const bool leaves = resolved.error().code == Code::kForbidden;
  return fail(Code::kForbidden, join({"subPath \"", sub_path, "\" leads through ",
                                      leaves ? "a symbolic link that leaves the volume"
                                             : "too many symbolic links"}));
}

Result<VolumePath> beneath(const VolumeContext& context,
                           std::string root,
                           std::string_view sub_path) {
  if (sub_path.empty()) return VolumePath{std::move(root), {}, false};
  return safe_sub_path(context, root, sub_path);
}

bool has_optional_source(json::Node volume) {
  if (volume["configMap"]["optional"].boolean() || volume["secret"]["optional"].boolean())
    return true;
  for (const json::Node source : volume["projected"]["sources"]) {
    if (has_optional_source(source)) return true;
  }
  return false;
}

Result<VolumePath> mount_source(const VolumeContext& context,
                                json::Node volume,
                                const VolumeLocation& location,
                                std::string_view sub_path) {
  std::string root = location.path;
  if (volume["image"] || location.remote_mount)
    return VolumePath{std::move(root), std::string(sub_path), false};
  if (volume["hostPath"]) {
    VolumePath at = TRY(beneath(context, std::move(root), sub_path));
    std::string peer = peer_mount_path(context, volume);
    if (context.disk.stat(peer) && is_mounted_with(context.pod, volume, "Bidirectional"))
      at.root = std::move(peer);
    return at;
  }
  if (!is_projection(volume)) {
    if (!is_memory(volume) || sub_path.empty()) return beneath(context, std::move(root), sub_path);
    const std::string reachable = empty_dir_path(context, volume["name"].string());
    VolumePath at = TRY(safe_sub_path(context, reachable, sub_path));
    at.root = std::move(root);
    return at;
  }
  if (sub_path.empty()) return VolumePath{std::move(root), {}, false};
  // Only the agent writes here: the link is its own. As upstream, a subPath keeps the files it
  // started with, and one that an optional source lacks is an empty directory.
  const std::unique_ptr<port::Tree> tree = TRY(context.disk.tree(root));
  const std::string current = TRY(tree->read_link("..data"));
  const std::string inside = join({current, "/", sub_path});
  if (tree->stat(inside)) return safe_sub_path(context, root, inside);
  if (!has_optional_source(volume))
    return fail(Code::kNotFound, join({"subPath \"", sub_path, "\" is not in the volume"}));
  const std::string empty = context.run_directory + "/empty";
  TRY(make_open_directory(context, empty));
  return VolumePath{empty, {}, false};
}

std::string propagation_of(json::Node mount) {
  const std::string_view propagation = mount["mountPropagation"].string();
  if (propagation == "HostToContainer") return "rslave";
  return propagation == "Bidirectional" ? "rshared" : "rprivate";
}

// As with runc, a writable volume keeps the restrictions that the node has mounted it with. Not so
// the data directory: whether a Pod can run its own files must not depend on that.
std::string restrictions_of(const VolumeContext& context,
                            json::Node volume,
                            const VolumeLocation& location,
                            const BindMount& bind) {
  if (bind.read_only || !is_external(volume)) return {};
  if (is_claim(volume) && bind.source.starts_with(context.node_directory + "/")) return {};
  const std::optional<NodeMount> mount =
      mount_of(context.disk, join({location.path, "/", bind.sub_path}));
  return mount ? mount_restrictions(mount->options) : std::string();
}

}  // namespace

Result<std::vector<BindMount>> container_volumes(const VolumeContext& context,
                                                 json::Node container,
                                                 const Variables& variables) {
  if (container["volumeMounts"].size() > kMountsPerContainerMax)
    return fail(Code::kTooLarge, "the container exceeds the limit of 1024 volumeMounts");
  std::map<std::string_view, json::Node> volumes;
  for (const json::Node volume : context.pod["spec"]["volumes"])
    volumes.emplace(volume["name"].string(), volume);
  std::vector<BindMount> mounts;
  size_t sub_path_parts = 0;
  for (const json::Node mount : container["volumeMounts"]) {
    const std::string_view name = mount["name"].string();
    const json::Node volume = volumes[name];
    if (!volume) return fail(Code::kNotFound, join({"volume \"", name, "\" not found"}));
    std::string sub_path(mount["subPath"].string());
    if (mount["subPathExpr"]) sub_path = expand(mount["subPathExpr"].string(), variables);
    sub_path_parts += static_cast<size_t>(std::ranges::count(sub_path, '/'));
    if (sub_path.size() > kSubPathBytesMax || sub_path_parts > kSubPathPartsMax)
      return fail(
          Code::kTooLarge,
          "subPath exceeds the limit of 4096 bytes, or of 2048 directories in one container");
    if (sub_path.starts_with('/'))
      return fail(Code::kBadRequest, join({"subPath \"", sub_path, "\" must be relative"}));
    const VolumeLocation location = TRY(locate_volume(context, volume));
    const std::optional<port::SandboxMount>& remote = location.remote_mount;
    if (remote && has_parent_component(sub_path))
      return fail(Code::kBadRequest, join({"subPath \"", sub_path, "\" must not contain '..'"}));
    Result<VolumePath> source = mount_source(context, volume, location, sub_path);
    if (!source)
      return fail(source.error().code,
                  join({"failed to prepare subPath for volumeMount \"", name, "\" of container \"",
                        container["name"].string(), "\": ", source.error().message}));
    std::string target(mount["mountPath"].string());
    if (!target.starts_with('/')) target.insert(0, "/");
    const std::string_view image = volume["image"]["reference"].string();
    const bool read_only = mount["readOnly"].boolean() || location.is_read_only;
    mounts.push_back({std::move(source->root), std::move(target), read_only, propagation_of(mount),
                      std::move(source->sub_path), source->is_file, std::string(image),
                      mount["recursiveReadOnly"].string("Disabled") != "Disabled",
                      remote.has_value()});
    mounts.back().restrictions = remote ? mount_restrictions(remote->options)
                                        : restrictions_of(context, volume, location, mounts.back());
  }
  return mounts;
}

}  // namespace coracle::node
