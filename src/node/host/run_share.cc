// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/host/run_share.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "node/host/memory_limit.h"

namespace coracle::node {
namespace {

// The first line is the namespace, and each further line "BYTES ITEM".
constexpr const char* kChargesFile = "/charges";

struct RunCharges {
  std::string ns;
  std::map<std::string, uint64_t> items;
  uint64_t total = 0;
};

RunCharges read_run_charges(port::Disk& disk, const std::string& pod_run_directory) {
  RunCharges charges;
  const Result<std::string> text = disk.read_file(pod_run_directory + kChargesFile);
  if (!text) return charges;
  charges.ns = text->substr(0, text->find('\n'));
  for (const std::string_view line : split(*text, '\n')) {
    const size_t space = line.find(' ');
    if (space == std::string_view::npos) continue;
    const uint64_t bytes = parse_unsigned(line.substr(0, space)).value_or(0);
    if (charges.items.emplace(line.substr(space + 1), bytes).second) charges.total += bytes;
  }
  return charges;
}

// The pages of these files count for the daemon's cgroup, and cannot be reclaimed.
// The other half of the file system is for the Pods' minimum shares, the daemon and the host.
uint64_t run_pool_bytes(port::Disk& disk, const std::string& directory) {
  constexpr uint64_t kMebibyte = uint64_t{1024} * 1024;
  const uint64_t by_memory =
      std::clamp(daemon_memory_limit(disk) / 8, 16 * kMebibyte, 256 * kMebibyte);
  const Result<port::Space> space = disk.space(directory);
  return space && space->total > 0 ? std::min(space->total / 2, by_memory) : by_memory;
}

uint64_t remainder_of(uint64_t total, uint64_t used) {
  return total - std::min(total, used);
}

}  // namespace

uint64_t run_file_bytes(uint64_t content_bytes) {
  constexpr uint64_t kPageBytes = 4096;
  constexpr uint64_t kInodeBytes = 1024;
  return kInodeBytes + (content_bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
}

RunShare::RunShare(port::Disk& disk, std::string pod_run_directory, std::string_view ns)
    : disk_(disk),
      directory_(std::move(pod_run_directory)),
      ns_(ns) {
  RunCharges saved = read_run_charges(disk_, directory_);
  charges_ = std::move(saved.items);
  total_ = saved.total;
}

uint64_t RunShare::limit() {
  if (limit_) return *limit_;
  const std::string pods = directory_.substr(0, directory_.rfind('/'));
  static_cast<void>(disk_.make_directories(pods, 0711));  // A failure shows at the first write.
  uint64_t of_namespace = 0;
  uint64_t of_others = 0;
  const Result<std::vector<std::string>> names = disk_.list(pods);
  for (const std::string& name : names ? *names : std::vector<std::string>()) {
    const std::string other = join({pods, "/", name});
    if (other == directory_) continue;
    const RunCharges charges = read_run_charges(disk_, other);
    (charges.ns == ns_ ? of_namespace : of_others) += remainder_of(charges.total, kRunShareMinimum);
  }
  const uint64_t left = remainder_of(run_pool_bytes(disk_, pods), of_others);
  limit_ = kRunShareMinimum +
           std::min(remainder_of(left, of_namespace) / 2, remainder_of(left / 4 * 3, of_namespace));
  return *limit_;
}

Result<> RunShare::charge(const std::string& item, uint64_t bytes) {
  const auto known = charges_.find(item);
  const uint64_t before = known == charges_.end() ? 0 : known->second;
  if (bytes == before) return {};
  const uint64_t total = total_ - before + bytes;
  if (bytes > before && total > kRunShareMinimum && total > limit()) {
    return fail(Code::kTooLarge,
                join({"the Pod's files need ", std::to_string((total + 1023) / 1024),
                      " KiB of the node's run directory, which exceeds its present limit of ",
                      std::to_string(limit() / 1024), " KiB"}));
  }
  charges_[item] = bytes;
  total_ = total;
  is_changed_ = true;
  return {};
}

void RunShare::release(const std::string& item) {
  const auto removed = charges_.extract(item);
  if (!removed) return;
  total_ -= removed.mapped();
  is_changed_ = true;
}

Result<> RunShare::save() {
  if (!is_changed_) return {};
  std::string text = ns_ + "\n";
  for (const auto& [item, bytes] : charges_)
    text += join({std::to_string(bytes), " ", item, "\n"});
  TRY(disk_.make_directories(directory_, 0711));
  TRY(disk_.write_file(directory_ + kChargesFile, text, 0600));
  is_changed_ = false;
  return {};
}

Result<> charge_container_config(port::Disk& disk,
                                 const std::string& pod_run_directory,
                                 std::string_view ns,
                                 std::string_view container,
                                 size_t config_bytes) {
  RunShare share(disk, pod_run_directory, ns);
  TRY(share.charge(join({"container ", container}), 2 * run_file_bytes(config_bytes)));
  return share.save();
}

}  // namespace coracle::node
