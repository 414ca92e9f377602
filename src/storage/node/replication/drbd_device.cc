// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/drbd_device.h"

#include <algorithm>

#include "api/quantity.h"
#include "base/bytes.h"
#include "base/search.h"
#include "pki/digest.h"

namespace coracle::node {
namespace {

constexpr std::string_view kDrbdSetup = "drbdsetup-84";
constexpr const char* kDrbdHelperPath = "/sys/module/drbd/parameters/usermode_helper";
// With any other answer of the helper, DRBD might resume writes by itself.
constexpr std::string_view kDrbdHelper = "/bin/true";
constexpr std::string_view kOtherDrbd = "the DRBD module is not the kernel's own, version 8.4";
constexpr int64_t kExt4BlockBytes = 4096;

// Of DRBD as it is loaded.
std::string_view module_obstacle(port::Disk& disk, const std::string& status) {
  // DRBD 9 can present itself as 8.4, and then adds its real version.
  if (!status.starts_with("version: 8.4") || contains(status, "core: ") ||
      contains(status, "compat 8.4"))
    return kOtherDrbd;
  const Result<std::string> helper = disk.read_file(kDrbdHelperPath);
  const bool is_foreign = contains(status, " cs:") && (!helper || trim(*helper) != kDrbdHelper);
  return is_foreign ? "another program uses DRBD" : "";
}

// Of the module that modprobe would load.
std::string_view unloaded_module_obstacle(port::Disk& disk) {
  const Result<std::string> release = disk.read_file("/proc/sys/kernel/osrelease");
  const std::string modules = join({"/lib/modules/", release ? trim(*release) : ""});
  // An added module takes precedence, and only version 9 has transports.
  for (const char* added : {"/updates", "/updates/dkms", "/extra", "/extra/drbd",
                            "/weak-updates/drbd", "/kernel/drivers/block/drbd"}) {
    const Result<std::vector<std::string>> names = disk.list(modules + added);
    for (size_t i = 0; names && i < names->size(); ++i) {
      if ((*names)[i].starts_with("drbd_transport_")) return kOtherDrbd;
    }
  }
  if (disk.stat(modules + "/kernel/drivers/block/drbd") || disk.stat(modules + "/drbd.ko"))
    return {};
  return "the kernel has no DRBD (CONFIG_BLK_DEV_DRBD)";
}

}  // namespace

std::string drbd_obstacle(port::Disk& disk, port::BlockDevices& devices) {
  const Result<std::string> status = disk.read_file(kDrbdStatusPath);
  if (const std::string_view obstacle = status ? "" : unloaded_module_obstacle(disk);
      !obstacle.empty())
    return std::string(obstacle);
  if (!devices.has_program(kDrbdSetup) || !devices.has_program("drbdmeta"))
    return "drbdsetup-84 and drbdmeta are not installed (drbd-utils)";
  if (!devices.has_program("mke2fs")) return "mke2fs is not installed (e2fsprogs)";
  return std::string(status ? module_obstacle(disk, *status) : "");
}

Result<> detach_all_replicas(port::Disk& disk,
                             port::BlockDevices& devices,
                             const std::string& run_directory,
                             const std::string& cgroup) {
  const Result<std::vector<std::string>> volumes = disk.list(run_directory + kReplicasDirectory);
  if (!volumes) return {};
  Result<> all;
  for (const std::string& volume : *volumes) {
    const ReplicaPaths paths({}, run_directory, volume);
    const DrbdTask task{
        .paths = paths, .attachment = read_attachment(disk, paths), .cgroups = {cgroup}};
    if (task.attachment.session.empty()) continue;
    DrbdDevice device(disk, devices, task);
    const auto remove = [&device]() -> Result<> {
      if (device.status().is_suspended) TRY(device.perform(ReplicaStep::kAbort));
      TRY(device.perform(ReplicaStep::kUnmount));
      if (device.status().is_primary) TRY(device.perform(ReplicaStep::kDemote));
      return device.perform(ReplicaStep::kDetach);
    };
    if (Result<> removed = remove(); !removed)
      all = std::move(removed).with("cannot detach " + volume);
  }
  return all;
}

Result<> DrbdDevice::perform(ReplicaStep step) {
  const int64_t id = task_.attachment.id;
  switch (step) {
    case ReplicaStep::kPropose:
      return sync_image();
    case ReplicaStep::kCreate:
      return create();
    case ReplicaStep::kAttach:
      return attach();
    case ReplicaStep::kInitialize:
      return initialize();
    case ReplicaStep::kConnect:
      return connect();
    case ReplicaStep::kDisconnect:
      return disconnect();
    case ReplicaStep::kFence:
      return setup("disk-options", "--fencing=resource-and-stonith");
    case ReplicaStep::kUnfence:
      TRY(setup("disk-options", "--fencing=dont-care"));
      return status().is_suspended ? setup("resume-io") : Result<>();
    case ReplicaStep::kMarkAhead:
      return disk_.replace_file(paths_.ahead_mark(id), {}, 0600);
    case ReplicaStep::kClearAhead:
      TRY(disk_.remove(paths_.ahead_mark(id)));
      return disk_.sync_directory(paths_.data);
    case ReplicaStep::kPromote:
      return setup("primary");
    case ReplicaStep::kDemote:
      TRY(unmount());
      return setup("secondary");
    case ReplicaStep::kAbort:
      return abort_writes();
    case ReplicaStep::kDetach:
      return detach();
    case ReplicaStep::kGrowDevice:
      return grow();
    case ReplicaStep::kRemoveFormer:
      return remove_former_replicas(disk_, paths_, id, task_.record.newest_id());
    case ReplicaStep::kKeepAll:
      break;  // It needs no device; see kept_replicas.h.
    case ReplicaStep::kFormat:
      return format();
    case ReplicaStep::kMount:
      return mount();
    case ReplicaStep::kUnmount:
      return unmount();
    case ReplicaStep::kGrowFileSystem:
      return devices_.grow_ext4(paths_.mount_point(),
                                static_cast<uint64_t>(task_.capacity_bytes / kExt4BlockBytes));
  }
  return {};
}

DrbdStatus DrbdDevice::status() const {
  const Result<std::string> text = disk_.read_file(kDrbdStatusPath);
  return text ? parse_drbd_status(*text, task_.attachment.minor) : DrbdStatus();
}

Result<> DrbdDevice::run(std::initializer_list<std::string_view> words) {
  std::vector<std::string> arguments;
  for (const std::string_view word : words) {
    if (!word.empty()) arguments.emplace_back(word);
  }
  return devices_.run(arguments);
}

Result<> DrbdDevice::setup(std::string_view command, std::string_view option) {
  return run({kDrbdSetup, command, minor_, option}).with(command);
}

// minor_count is no limit. It sizes memory pools, which take 37 MB by default.
Result<> DrbdDevice::load_module() {
  static_cast<void>(disk_.make_directories("/run/lock", 0755));  // drbdmeta's /var/lock leads there
  if (!disk_.stat("/dev/loop-control")) TRY(run({"modprobe", "loop"}));
  if (!disk_.stat(kDrbdStatusPath)) TRY(run({"modprobe", "drbd", "minor_count=1"}));
  const std::string_view obstacle = module_obstacle(disk_, TRY(disk_.read_file(kDrbdStatusPath)));
  if (!obstacle.empty()) return fail(Code::kConflict, std::string(obstacle));
  return disk_.write_file(kDrbdHelperPath, kDrbdHelper, 0644);
}

// It leaves what the node needs to stay out of disk pressure by default.
Result<> DrbdDevice::allocate(const std::string& file) {
  const uint64_t bytes = image_bytes_for(task_.capacity_bytes);
  const Result<port::FileStat> found = disk_.stat(file);
  const uint64_t more = bytes - std::min(bytes, found ? found->size : 0);
  const port::Space space = TRY(disk_.space(paths_.data));
  if (more > 0 && more + std::min(space.total / 10, uint64_t{1} << 30) > space.available)
    return fail(Code::kTooLarge,
                join({"the data disk has no room for ", api::bytes_quantity(task_.capacity_bytes),
                      "; a replica takes its full size, beside what `coracle volume kept` lists"}));
  return devices_.allocate(file, bytes);
}

// What the peer has sent may still be in a cache, and this replica may become the only current one.
Result<> DrbdDevice::sync_image() {
  if (task_.attachment.loop_device.empty() || status().disk != DrbdDisk::kUpToDate) return {};
  return TRY(disk_.open(image_, port::OpenMode::kRead))->sync();
}

Result<> DrbdDevice::create() {
  TRY(load_module());
  const std::string staged = paths_.data + "/new";
  TRY(disk_.make_directories(paths_.data));
  TRY(disk_.remove(staged));
  TRY(disk_.remove(paths_.ahead_mark(task_.attachment.id)));
  TRY(allocate(staged));
  const auto loop = TRY(devices_.attach_loop(staged, image_bytes_for(task_.capacity_bytes)));
  TRY(run({"drbdmeta", "--force", minor_, "v08", loop->path(), "internal", "create-md"}));
  TRY(disk_.sync_file_system(paths_.data));
  TRY(disk_.rename(staged, image_));
  return disk_.sync_directory(paths_.data);
}

Result<> DrbdDevice::attach() {
  TRY(load_module());
  static_cast<void>(run({kDrbdSetup, "down", resource_}));  // of an attempt that broke off
  const std::unique_ptr<port::File> file = TRY(disk_.open(image_, port::OpenMode::kRead));
  const uint64_t bytes = TRY(find_image_end(*file).with(image_));
  static_cast<void>(devices_.allocate(image_, bytes));  // fstrim punches holes
  const auto loop = TRY(devices_.attach_loop(image_, bytes));
  TRY(run({kDrbdSetup, "new-resource", resource_}));
  TRY(run({kDrbdSetup, "new-minor", resource_, minor_, "0"}));
  TRY(run({"drbdmeta", "--force", minor_, "v08", loop->path(), "internal", "apply-al"}));
  TRY(run({kDrbdSetup, "attach", minor_, loop->path(), loop->path(), "internal",
           "--fencing=dont-care", "--on-io-error=detach", "--al-extents=127",
           "--c-fill-target=512k", "--c-min-rate=2M"}));
  // DRBD does not flush the blocks of a resync before it counts them as done.
  if (task_.record.is_formatted && status().disk == DrbdDisk::kInconsistent)
    TRY(setup("invalidate"));
  ReplicaAttachment attachment = task_.attachment;
  attachment.loop_device = loop->path();
  return write_attachment(disk_, paths_, attachment);
}

// The short way works only for metadata that were never used.
Result<> DrbdDevice::initialize() {
  if (!task_.record.is_formatted) TRY(setup("new-current-uuid", "--clear-bitmap"));
  if (status().disk == DrbdDisk::kUpToDate) return {};
  TRY(setup("primary", "--force"));
  return setup("secondary");
}

// A silent peer is noticed within 6 s, and a peer whose disk hangs within 30 s. A resync compares
// checksums, and sends and writes only the blocks that differ.
Result<> DrbdDevice::connect() {
  const api::ReplicationRecord& record = task_.record;
  const api::Replica& own = *record.on(task_.node);
  const std::string family = ip_family(own.address) == "IPv6" ? "ipv6:" : "ipv4:";
  ReplicaAttachment attachment = task_.attachment;
  attachment.connection = connection_key(record);
  attachment.own_endpoint = family + host_and_port(own.address, record.port());
  attachment.peer_endpoint =
      family + host_and_port(record.peer_of(own.node).address, record.port());
  TRY(write_attachment(disk_, paths_, attachment));
  const std::string secret = hex(pki::sha256(attachment.connection + task_.secret)).substr(0, 60);
  return run({kDrbdSetup, "connect", resource_, attachment.own_endpoint, attachment.peer_endpoint,
              "--protocol=C", "--cram-hmac-alg=sha256", "--shared-secret=" + secret,
              "--csums-alg=sha256", "--ping-int=3", "--ping-timeout=30", "--connect-int=3",
              "--timeout=60", "--ko-count=5", "--max-buffers=256",
              own.is_current ? "" : "--discard-my-data"});
}

// Without --force, a secondary would allow the primary to go on alone.
Result<> DrbdDevice::disconnect() {
  if (status().connection == DrbdConnection::kStandAlone) return {};
  return run({kDrbdSetup, "disconnect", task_.attachment.own_endpoint,
              task_.attachment.peer_endpoint, "--force"});
}

// A suspended write that is on the local disk completes without an error, so nobody may be left to
// see that. Later ones fail.
Result<> DrbdDevice::abort_writes() {
  for (const std::string& cgroup : task_.cgroups)
    TRY(devices_.kill_cgroup(cgroup));
  TRY(disconnect());
  if (status().disk != DrbdDisk::kFailed) TRY(setup("detach", "--force"));
  return setup("resume-io");
}

Result<> DrbdDevice::detach() {
  TRY(disconnect());
  if (status().is_suspended) TRY(abort_writes());
  TRY(run({kDrbdSetup, "down", resource_}));
  TRY(disk_.remove(paths_.attachment()));
  return disk_.remove_directory(paths_.run);
}

// The device grows when both nodes have done this. Nothing reads the new blocks before it has
// written them, so they need no resync.
Result<> DrbdDevice::grow() {
  TRY(allocate(image_));
  const uint64_t bytes = TRY(disk_.stat(image_)).size;
  TRY(devices_.resize_loop(task_.attachment.loop_device, bytes));
  return setup("resize", "--assume-clean");
}

// The features are named, because the peer's kernel may be older than this node's mke2fs. A discard
// would give the file's blocks back.
Result<> DrbdDevice::format() {
  TRY(unmount());
  TRY(run({"mke2fs",
           "-qF",
           "-t",
           "ext4",
           "-T",
           "default",
           "-b",
           std::to_string(kExt4BlockBytes),
           "-i",
           "8192",
           "-I",
           "256",
           "-m",
           "0",
           "-O",
           "none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,flex_bg,sparse_super,"
           "large_file,huge_file,dir_nlink,extra_isize,metadata_csum",
           "-E",
           "nodiscard,lazy_itable_init=1,lazy_journal_init=1",
           "/dev/drbd" + minor_,
           std::to_string(task_.record.file_system_bytes / kExt4BlockBytes)}));
  if (task_.record.needs_import) return {};
  TRY(mount());
  TRY(disk_.make_directories(paths_.content()));
  {
    const std::unique_ptr<port::Tree> content = TRY(disk_.tree(paths_.content()));
    TRY(content->set_mode(".", 0777));  // whoever the containers run as
  }
  TRY(disk_.sync_file_system(paths_.content()));
  return unmount();
}

Result<> DrbdDevice::mount() {
  TRY(disk_.make_directories(paths_.mount_point()));
  return devices_.mount_ext4("/dev/drbd" + minor_, paths_.mount_point(),
                             "noinit_itable,errors=remount-ro");
}

// Removing the mount point also removes the copies of the mount in other namespaces.
Result<> DrbdDevice::unmount() {
  TRY(devices_.unmount(paths_.mount_point()));
  return disk_.remove_directory(paths_.mount_point());
}

}  // namespace coracle::node
