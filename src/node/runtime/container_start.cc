// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/container_start.h"

#include <algorithm>

#include "archive/rooted_path.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/sort.h"
#include "image/node/store/lower_directories.h"
#include "node/api/container_paths.h"
#include "node/host/run_share.h"
#include "node/host/users.h"
#include "node/logs/log_buffers.h"
#include "node/logs/log_links.h"
#include "node/runtime/app_armor.h"
#include "node/runtime/bundle.h"
#include "node/runtime/bundle_devices.h"
#include "node/runtime/environment.h"
#include "node/runtime/isolation.h"
#include "node/runtime/kept_layer.h"
#include "node/runtime/run_directory.h"
#include "node/runtime/user_namespace.h"
#include "node/runtime/writable_layer.h"

namespace coracle::node {

namespace {

constexpr size_t kMountOptionBytesMax = 4000;  // mount(2) takes one page, which may be 4 KiB

size_t depth_of(const std::string& path) {
  return static_cast<size_t>(std::count(path.begin(), path.end(), '/')) -
         (path.ends_with('/') ? 1 : 0);
}

// "data/", "/./data" -> "/data"; the root is "".
std::string clean_target(std::string_view path) {
  const std::string clean = clean_path(path);
  return clean.empty() ? clean : "/" + clean;
}

// mount_setattr(2) came with Linux 5.12.
bool has_recursive_read_only(std::string_view kernel_version) {
  const std::vector<std::string_view> parts =
      split(kernel_version.substr(0, kernel_version.find_first_not_of("0123456789.")), '.');
  return parts.size() >= 2 &&
         std::pair(parse_unsigned(parts[0]).value_or(0), parse_unsigned(parts[1]).value_or(0)) >=
             std::pair<uint64_t, uint64_t>(5, 12);
}

class Starter {
 public:
  // `layer` names a KeptLayer, which is new if it is the container's ID. It may be empty.
  Starter(const ContainerConfig& config, const ShimFacts& shim, std::string layer)
      : c_(config),
        shim_(shim),
        files_(config.files),
        uid_(config.record.uid),
        first_host_id_(first_host_id(config.pod, config.record)),
        layer_(std::move(layer)),
        directory_(layer_.empty() ? config.id : layer_) {}
  Result<PreparedBundle> run();

 private:
  Result<std::vector<BindMount>> binds();
  Result<> check_recursive_read_only(std::vector<BindMount>& all);
  std::string stage(const std::string& source, IdMapping mapping);
  Result<> pin_sub_path(BindMount& bind);
  Result<> pin_image(BindMount& bind);
  Result<std::string> lower_option(const Image& image, std::string_view mount);
  Result<LayerStack> open_image(const Image& image) const;
  Result<> add_image_volumes(std::vector<BindMount>& all);
  Result<int64_t> target_pid() const;
  const std::vector<std::string>& layer_paths(const Image& image) const {
    return c_.facts.layer_paths.find(&image)->second;
  }
  bool reuses_layer() const { return directory_ != c_.id; }
  PodDirectories directories() const {
    return {files_.pod_directory(uid_), files_.pod_run_directory(uid_)};
  }
  Result<> mount_root(const std::string& bundle);
  Result<> keep_layer(const std::vector<BindMount>& all);
  Result<> write_bundle(const std::string& bundle, const ProcessUser& user);

  const ContainerConfig& c_;
  const ShimFacts& shim_;
  const NodeFiles& files_;
  const std::string& uid_;
  const uint32_t first_host_id_;
  const std::string layer_;
  const std::string directory_;  // the name of the bundle
  std::string bundle_;           // in the run directory
  ContainerDevices devices_ = c_.facts.devices;
  LayerStack root_;
  std::vector<port::SandboxMount> pins_;  // what the sandbox mounts for the container, in order
  bool recursive_read_only_ = false;
};

Result<PreparedBundle> Starter::run() {
  const json::Node container = c_.container.node;
  port::Disk& disk = files_.disk;
  root_ = TRY(open_image(c_.image));
  const AccountFiles accounts = read_accounts(root_);
  ProcessUser user = TRY(process_user(c_.pod, container, c_.image, accounts));
  TRY(add_cdi_devices(disk, devices_, user));
  if (port::Runtime* runtime = shim_.crun.get()) {
    const port::RuntimeFeatures features = TRY(runtime->features());
    TRY(check_isolation(features, c_.pod, container, user));
  }
  if (!c_.facts.cgroup_features.memory && c_.limits.memory_bytes > 0) return no_memory_controller();
  if (reuses_layer()) {
    bundle_ = join({directories().run, "/bundles/", layer_});
    TRY(disk.remove_tree(bundle_ + "/sub"));
  } else {
    bundle_ = TRY(prepare_bundle_directory(disk, directories(), c_.id));
    TRY(mount_root(bundle_path(files_, uid_, c_.id)));
  }
  TRY(write_bundle(bundle_, user));
  port::ContainerStart start;
  start.id = c_.id;
  start.bundle = bundle_;
  start.mounts = std::move(pins_);
  start.log_path = c_.log_path;
  start.log_bytes_max = limits::kLogBytesMax;
  start.log_files_max = static_cast<uint32_t>(limits::kLogFilesMax);
  start.input = container["stdin"].boolean();
  start.terminal = container["tty"].boolean();
  return PreparedBundle{std::move(start), {user_status(user), recursive_read_only_, layer_}};
}

std::string Starter::stage(const std::string& source, IdMapping mapping) {
  return stage_mount(pins_,
                     join({std::to_string(c_.container.index), ".", std::to_string(c_.attempt)}),
                     source, mapping);
}

Result<> Starter::check_recursive_read_only(std::vector<BindMount>& all) {
  if (std::ranges::none_of(all, &BindMount::recursive_read_only)) return {};
  recursive_read_only_ = has_recursive_read_only(c_.facts.machine.kernel_version);
  if (recursive_read_only_) return {};
  for (const json::Node mount : c_.container.node["volumeMounts"]) {
    if (mount["recursiveReadOnly"].string() == "Enabled")
      return fail(Code::kUnavailable, "recursiveReadOnly: Enabled needs Linux 5.12 or later");
  }
  for (BindMount& bind : all)
    bind.recursive_read_only = false;
  return {};
}

Result<LayerStack> Starter::open_image(const Image& image) const {
  return LayerStack::open(files_.disk, layer_paths(image));
}

Result<std::string> Starter::lower_option(const Image& image, std::string_view mount) {
  std::vector<std::string> layers = layer_paths(image);
  if (mount.empty())
    layers.insert(layers.begin(), TRY(mount_point_layer(files_.disk, files_.data_directory, root_,
                                                        c_.container.node)));
  if (mount.empty() && !layer_.empty())
    layers.insert(layers.begin(),
                  KeptLayer(files_.disk, directories(), layer_).mount_point_directory());
  for (size_t i = 0; first_host_id_ > 0 && i < layers.size(); ++i) {
    const std::string layer = layers[i];
    if (layer.starts_with(kStagingDirectory)) continue;  // an overlay takes each directory once
    std::ranges::replace(layers, layer, stage(layer, IdMapping::kApply));
  }
  return lower_directories(
      files_.disk, layers,
      {files_.pod_directory(uid_) + "/sandbox", join({std::to_string(c_.container.index), mount})});
}

Result<> Starter::mount_root(const std::string& bundle) {
  port::Disk& disk = files_.disk;
  for (const std::string_view part : {"/upper", "/work"})
    TRY(disk.make_directories(bundle + std::string(part), 0755));
  if (first_host_id_ > 0) {  // it gives the root directory its owner
    const std::unique_ptr<port::Tree> upper = TRY(disk.tree(bundle + "/upper"));
    TRY(upper->set_owner(".", first_host_id_, first_host_id_));
  }
  const std::string lower = TRY(lower_option(c_.image, ""));
  port::SandboxMount mount{
      layer_.empty() ? "overlay" : "layer", "overlay", bundle_ + "/rootfs",
      join({"lowerdir=", lower, ",upperdir=", bundle, "/upper,workdir=", bundle, "/work"})};
  if (may_be_volatile(c_.pod, c_.facts.machine.kernel_version)) mount.options += ",volatile";
  if (!layer_.empty()) mount.options += ",noatime";
  if (mount.options.size() > kMountOptionBytesMax)
    return fail(Code::kTooLarge, "the image has too many layers for one overlay mount");
  pins_.push_back(std::move(mount));
  return {};
}

Result<> Starter::keep_layer(const std::vector<BindMount>& all) {
  port::Disk& disk = files_.disk;
  std::string source;  // an image that was removed and loaded again has other directories
  for (const std::string& path : layer_paths(c_.image)) {
    const port::FileStat found = TRY(disk.stat(path));
    source += join(
        {path, " ", std::to_string(found.inode), " ", std::to_string(found.modified.ns), "\n"});
  }
  const std::vector<std::string> mount_points = missing_mount_points(
      disk, root_, all, c_.container.node["workingDir"].string(c_.image.work_directory));
  KeptLayer layer(disk, directories(), layer_);
  if (!reuses_layer()) TRY(layer.create(source, mount_points));
  if (!layer.matches(source, mount_points))
    return fail(Code::kConflict, "the writable layer does not fit the container");
  layer.add_stamps(pins_);
  // Without room in the run directory, the log is on the data disk from the start.
  const std::string name(c_.container.name());
  if (Result<port::SandboxMount> buffer = prepare_log_buffer(files_, uid_, name, c_.attempt))
    pins_.push_back(std::move(*buffer));
  return {};
}

Result<std::vector<BindMount>> Starter::binds() {
  std::vector<BindMount> all;
  if (!c_.termination_message_path.empty()) {
    const std::string path = termination_path(files_, uid_, directory_);
    if (!reuses_layer()) TRY(create_termination_file(files_.disk, path));
    all.push_back({path, c_.termination_message_path});
  }
  for (BindMount bind : c_.mounts) {
    if (!bind.image.empty()) TRY(pin_image(bind));
    if (!bind.sub_path.empty()) TRY(pin_sub_path(bind));
    all.push_back(std::move(bind));
  }
  add_log_mount(files_, all);
  add_device_mounts(devices_, all);
  TRY(add_image_volumes(all));
  TRY(check_recursive_read_only(all));
  for (BindMount& bind : all) {
    if (first_host_id_ > 0 && (bind.cdi_type.empty() || bind.cdi_type == "bind"))
      bind.source =
          stage(bind.source, bind.is_mapped ? IdMapping::kAlreadyApplied : IdMapping::kApply);
  }
  // A mount on /a must not hide an earlier one on /a/b.
  sort(all, [](const BindMount& a, const BindMount& b) {
    return depth_of(a.target) < depth_of(b.target);
  });
  if (!layer_.empty()) TRY(keep_layer(all));
  return all;
}

// The sandbox binds it to a place of the bundle that no container can reach, and the runtime takes
// it from there.
Result<> Starter::pin_sub_path(BindMount& bind) {
  port::Disk& disk = files_.disk;
  const std::string directory = bundle_ + "/sub";
  const std::string place = join({directory, "/", std::to_string(pins_.size())});
  TRY(disk.make_directories(bind.is_file || bind.is_remote ? directory : place, 0700));
  if (bind.is_file) TRY(disk.write_file(place, {}, 0600));
  pins_.push_back({bind.is_remote ? "subdir" : "subpath", bind.source, place, bind.sub_path});
  bind.source = place;
  return {};
}

// An overlay that nobody writes to wants two lower directories at least.
Result<> Starter::pin_image(BindMount& bind) {
  const Image& image = *c_.images.find(bind.image)->second;
  const std::string directory = bundle_ + "/sub/";
  bind.source = directory + std::to_string(pins_.size());
  for (const std::string& each : {bind.source, directory + "none"})
    TRY(files_.disk.make_directories(each, 0700));
  const std::string lower = TRY(lower_option(image, "." + std::to_string(pins_.size())));
  pins_.push_back(
      {"overlay", "overlay", bind.source, join({"ro,lowerdir=", lower, ":", directory, "none"})});
  bind.is_mapped = true;
  if (bind.sub_path.empty()) return {};
  const LayerStack content = TRY(open_image(image));
  const std::optional<LayerStack::Entry> found = content.resolve(bind.sub_path);
  if (!found)
    return fail(Code::kNotFound,
                join({"subPath \"", bind.sub_path, "\" is not in image \"", bind.image, "\""}));
  bind.is_file = found->stat.type != port::FileType::kDirectory;
  bind.sub_path = found->path;
  return {};
}

// A VOLUME of the image is writable even on a read-only root, starts with the image's content and
// lasts as long as the container, as with containerd. It is a second mount of the container's own
// directory, so nothing is copied.
Result<> Starter::add_image_volumes(std::vector<BindMount>& all) {
  const std::string bundle = bundle_path(files_, uid_, directory_);
  const bool read_only = c_.container.node["securityContext"]["readOnlyRootFilesystem"].boolean();
  for (const std::string& volume : c_.image.volumes) {
    const std::optional<LayerStack::Entry> found = root_.resolve(volume);
    const std::string target = clean_target(found ? found->path : volume);
    const bool is_covered = std::ranges::any_of(all, [&](const BindMount& bind) {
      return join({target, "/"}).starts_with(clean_target(bind.target) + "/") ||
             clean_target(volume) == clean_target(bind.target);
    });
    if (is_covered || target.empty() || (found && !read_only)) continue;
    BindMount bind{bundle_ + "/rootfs", target};
    if (found) {
      bind.sub_path = found->path;
      bind.is_mapped = true;
      bind.is_file = found->stat.type != port::FileType::kDirectory;
      TRY(pin_sub_path(bind));
    } else {
      bind.source = join({bundle, "/volumes/", std::to_string(all.size())});
      TRY(files_.disk.make_directories(bind.source, 0755));
      const std::unique_ptr<port::Tree> tree = TRY(files_.disk.tree(bind.source));
      TRY(tree->set_mode(".", 0755));  // whatever the umask is
    }
    all.push_back(std::move(bind));
  }
  return {};
}

// Of the container that an ephemeral one is to look into, or of all; 0: of none.
Result<int64_t> Starter::target_pid() const {
  const std::string_view name = c_.container.node["targetContainerName"].string();
  if (name.empty() || shim_.first_pid > 0) return shim_.first_pid;
  const ContainerState* target = c_.record.find(name);
  if (target != nullptr && target->run == RunState::kRunning && target->pid > 0) return target->pid;
  return fail(Code::kUnavailable, join({"container \"", name, "\" is not running"}));
}

Result<> Starter::write_bundle(const std::string& directory, const ProcessUser& user) {
  const json::Node container = c_.container.node;
  std::vector<std::string> arguments = process_arguments(c_.image, container, c_.variables);
  if (arguments.empty())
    return fail(Code::kBadRequest, "no command specified in the image or the container");
  std::vector<std::string> environment = process_environment(c_.image, c_.variables);
  add_cdi_environment(devices_, environment);
  const auto add_default = [&](const std::string& name, const std::string& value) {
    const bool known = std::ranges::any_of(
        environment, [&](const std::string& line) { return line.starts_with(name + "="); });
    if (!known) environment.push_back(join({name, "=", value}));
  };
  add_default("HOSTNAME", c_.hostname);
  add_default("HOME", user.home);
  if (container["tty"].boolean()) add_default("TERM", "xterm");
  std::vector<BindMount> mounts = TRY(binds());
  const int64_t target = TRY(target_pid());
  std::string app_armor = TRY(prepare_app_armor(files_.disk, c_.pod, container, directory, pins_));
  const std::string root =
      first_host_id_ > 0 ? stage(directory + "/rootfs", IdMapping::kAlreadyApplied) : "rootfs";
  const bool hook_protects_root =
      container["securityContext"]["readOnlyRootFilesystem"].boolean() &&
      protect_root_after_hooks(devices_, first_host_id_ > 0 ? root : directory + "/rootfs");
  const Bundle bundle{.pod = c_.pod,
                      .container = container,
                      .image = c_.image,
                      .user = user,
                      .arguments = std::move(arguments),
                      .environment = std::move(environment),
                      .binds = std::move(mounts),
                      .devices = device_files(devices_, files_.disk, container, user),
                      .sandbox_pid = shim_.pid,
                      .target_pid = target,
                      .cgroup_path = c_.facts.cgroup_path,
                      .oom_score_adjust = c_.oom_score_adjust,
                      .capabilities = c_.facts.machine.capabilities,
                      .selinux = c_.facts.machine.selinux,
                      .cgroup_features = c_.facts.cgroup_features,
                      .seccomp = c_.seccomp,
                      .app_armor = std::move(app_armor),
                      .root = root,
                      .first_host_id = first_host_id_,
                      .hooks = oci_hooks(devices_),
                      .hook_protects_root = hook_protects_root,
                      .hides_cmdline = c_.facts.machine.has_secret_cmdline};
  const std::string config = oci_config(bundle);
  TRY(charge_container_config(files_.disk, directories().run, c_.record.ns, c_.container.name(),
                              config.size()));
  return files_.disk.write_file(directory + "/config.json", config, 0600);
}

// It has waited for a back-off, and its last run was short.
bool is_in_crash_loop(const ContainerState& state) {
  if (!state.ended || !state.back_off.is_active()) return false;
  return state.ended->started.ns == 0 ||
         state.ended->finished - state.ended->started < kLogBufferAgeMax;
}

}  // namespace

Result<PreparedBundle> prepare_bundle(const ContainerConfig& config, const ShimFacts& shim) {
  const NodeFiles& files = config.files;
  port::Disk& disk = files.disk;
  const ContainerState& state = *config.record.find(config.container.name());
  const PodDirectories pod{files.pod_directory(config.record.uid),
                           files.pod_run_directory(config.record.uid)};
  if (!is_in_crash_loop(state) || !may_keep_layer(disk, pod, config.pod, config.container.node))
    return Starter(config, shim, {}).run();
  if (!state.layer.empty() && KeptLayer(disk, pod, state.layer).is_unchanged()) {
    if (Result<PreparedBundle> reused = Starter(config, shim, state.layer).run()) return reused;
  }
  return Starter(config, shim, config.id).run();
}

}  // namespace coracle::node
