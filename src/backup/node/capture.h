// SPDX-License-Identifier: GPL-2.0-or-later
// The blocking work on claims that share one instant. Only jobs use it, one at a time.
//
// The instant comes in two steps. approach() copies what has changed while the Pods run. If one of
// its passes finds nothing changed, that was the instant. Otherwise capture_frozen() freezes the
// Pods for a last pass. Neither touches the network.
#pragma once

#include "backup/node/claim_export.h"
#include "backup/node/claim_upload.h"
#include "port/freezer.h"

namespace coracle::backup {

struct CaptureOptions {
  node::ScratchSpace scratch;
  node::Thresholds eviction;
  std::string manifest_directory;  // empty for an export
  std::string boot_id;
};

struct CapturedVolume {
  std::string volume;
  ClaimPlace place;
};

// The Pods of this node that may write one of the claims.
struct Writers {
  std::vector<std::string> groups;  // their directories in the freezer
  Duration freeze_limit;
};

class Capture {
 public:
  explicit Capture(CaptureOptions options) : options_(std::move(options)) {}

  Result<> open(const CapturedVolume& volume, port::Random& random);
  size_t size() const { return claims_.size(); }

  // These are for a backup.
  ClaimUpload& upload(size_t index) { return *claims_[index]->upload; }
  Result<std::string> describe_opened();  // the part of the last claim in the result of Step::kOpen
  Result<> scan(PassClock& clock);

  // True: that was the instant. Without writers, it fails unless it finds one.
  Result<bool> approach(bool has_writers, PassClock& clock);
  Result<> capture_frozen(port::Freezer& freezer, const Writers& writers, Wall now);

  Result<size_t> read_export(char* out, size_t bytes);  // of the first claim

 private:
  struct Claim {
    Claim(const CapturedVolume& volume,
          std::unique_ptr<port::Tree> tree,
          const CaptureOptions& options)
        : files(volume.place, std::move(tree), options.scratch, options.eviction) {}

    ClaimFiles files;
    std::optional<ClaimUpload> upload;
    Wall reads_since{INT64_MIN};
  };

  bool is_export() const { return options_.manifest_directory.empty(); }
  Result<PassResult> run_passes(PassOptions options, PassClock& clock);
  Result<> choose_exported_copies(bool has_writers, PassClock& clock);

  const CaptureOptions options_;
  CaptureBuffers buffers_;
  std::vector<std::unique_ptr<Claim>> claims_;
  std::optional<ClaimExport> export_;
};

}  // namespace coracle::backup
