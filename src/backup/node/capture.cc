// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/capture.h"

#include "backup/api/backup.h"
#include "backup/api/mounts.h"
#include "storage/handler/sync_source.h"

namespace coracle::backup {
namespace {

// Passes are repeated until one is this short, because the frozen one takes about as long.
constexpr Duration kShortPass = seconds(1);
constexpr int kPassesMax = 3;
// If a busy claim does not fit into the spool, an export copies the files of this time.
constexpr Duration kRecentlyChanged = minutes(24 * 60);

Error keeps_changing(const PassResult& last) {
  return fail(Code::kConflict,
              join({"/", last.example.substr(0, 200),
                    " keeps changing, and its writer is not a Pod of this node that "
                    "could be paused. Stop that writer for the backup, as with a "
                    "pre.hook.backup.velero.io annotation"}));
}

Error freeze_too_long(Duration limit) {
  return fail(Code::kTooLarge,
              join({"the files that keep changing cannot be read within the longest freeze, ",
                    human_duration(limit),
                    ". Raise it with the claim's annotation coracle.io/backup-freeze-limit, or "
                    "keep the claim on XFS or "
                    "Btrfs, where the freeze is short at any size"}));
}

class FreezeClock final : public PassClock {
 public:
  FreezeClock(const port::Freeze& freeze, Duration limit, Wall now)
      : freeze_(freeze),
        limit_(limit),
        now_(now) {}

  Result<> check() override { return freeze_.is_in_time() ? Result<>() : freeze_too_long(limit_); }
  Wall wall() const override { return now_; }

 private:
  const port::Freeze& freeze_;
  const Duration limit_;
  const Wall now_;
};

}  // namespace

// After a power cut, a file may have lost writes although its time of change was saved. So a saved
// manifest is trusted only until the next boot.
Result<> Capture::open(const CapturedVolume& volume, port::Random& random) {
  std::unique_ptr<port::Tree> tree =
      TRY(nodeapi::open_claim(options_.scratch.disk, volume.place.path));
  Claim& claim = *claims_.emplace_back(std::make_unique<Claim>(volume, std::move(tree), options_));
  std::string key(pki::kPoly1305KeyBytes, '\0');
  random.fill(key.data(), key.size());
  claim.files.set_fingerprint_key(std::move(key));
  if (is_export()) return {};
  claim.upload.emplace(claim.files, buffers_,
                       join({options_.manifest_directory, "/", volume.volume}),
                       join({"manifest 1 ", options_.boot_id, " ", volume.place.claim, "\n"}));
  return {};
}

// A pass that trusts recent entries is a check for other writers. It compares the content all the
// same, unless cloning has cleaned all pages: metadata miss the recent writes of other machines,
// and stores to a mapped page that is dirty already.
Result<PassResult> Capture::run_passes(PassOptions options, PassClock& clock) {
  PassResult all;
  const bool trusts_recent = options.trusts_recent;
  for (const std::unique_ptr<Claim>& claim : claims_) {
    options.trusts_recent = trusts_recent && claim->files.spool().can_clone();
    options.reads_since = claim->reads_since;
    const PassResult result = TRY(run_pass(claim->files, options, clock, buffers_.chunk));
    if (claim->upload) claim->upload->note_pass(result);
    all.add(result);
  }
  return all;
}

Result<std::string> Capture::describe_opened() {
  Claim& claim = *claims_.back();
  const ClaimPlace& place = claim.files.place();
  const uint64_t depth =
      place.sharing == Sharing::kHost ? TRY(mount_depth(options_.scratch.disk, place.path)) : 0;
  return std::string(claim.upload->load_last_backup().raw()) +
         static_cast<char>(std::min(depth, kMountDepthMax));
}

Result<> Capture::scan(PassClock& clock) {
  TRY(run_passes({.hashes = true}, clock));
  return {};
}

// An archive cannot take back what it has sent, so whatever may change must be copied first.
Result<> Capture::choose_exported_copies(bool has_writers, PassClock& clock) {
  Claim& claim = *claims_.front();
  const Wall now = clock.wall();
  const uint64_t bytes = TRY(run_passes({.only_lists = true}, clock)).bytes;
  if (!has_writers && claim.files.place().sharing != Sharing::kNetwork)
    claim.reads_since = {INT64_MAX};
  else if (bytes > claim.files.spool().room() / 2)
    claim.reads_since = {now.ns - kRecentlyChanged.ns};
  return {};
}

Result<bool> Capture::approach(bool has_writers, PassClock& clock) {
  if (is_export()) TRY(choose_exported_copies(has_writers, clock));
  for (int pass = 1;; ++pass) {
    const Wall began = clock.wall();
    const PassResult result = TRY(run_passes({.copies = true, .may_clone = has_writers}, clock));
    if (result.changes == 0 && (result.unstable == 0 || !has_writers)) return true;
    if (has_writers && (pass == kPassesMax || clock.wall() - began < kShortPass)) return false;
    if (pass > kPassesMax) return keeps_changing(result);
  }
}

Result<> Capture::capture_frozen(port::Freezer& freezer, const Writers& writers, Wall now) {
  const std::unique_ptr<port::Freeze> freeze = TRY(
      freezer.freeze(writers.groups, writers.freeze_limit).with("cannot pause the claim's Pods"));
  FreezeClock clock(*freeze, writers.freeze_limit, now);
  PassOptions options{.copies = true, .may_clone = true, .is_frozen = true};
  PassResult result = TRY(run_passes(options, clock));
  if (result.has_raced) return keeps_changing(result);
  // Further passes look for writers that were not frozen, until one finds no change.
  options.trusts_recent = true;
  for (int pass = 1; (result = TRY(run_passes(options, clock))).changes > 0; ++pass) {
    if (pass == kPassesMax) return keeps_changing(result);
  }
  if (freeze->holds()) return {};
  TRY(clock.check());
  return fail(Code::kUnavailable, "another program has resumed the claim's Pods");
}

Result<size_t> Capture::read_export(char* out, size_t bytes) {
  if (!export_) export_.emplace(claims_.front()->files);
  return export_->read(out, bytes);
}

}  // namespace coracle::backup
