// SPDX-License-Identifier: GPL-2.0-or-later
// One pass over a node's kept data and stray directories. It blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/api/pressure.h"
#include "storage/node/local/stray_copies.h"

namespace coracle::node {

// The time for which this node has run while it kept data. No wall clock enters it. It is saved
// hourly as <data>/kept/clock, so a reboot can only make the day longer.
struct KeptClock {
  Duration reading;
  Mono read_at;
  Duration saved;
};

struct SweepTask {
  std::optional<KeptClock> clock;  // of the sweep before
  Thresholds eviction = {};        // Kept data give way when a file system falls below them.
  bool looks_for_strays = false;
  uint64_t random = 0;  // for new IDs
  std::string date;
};

struct SweepOutcome {
  std::optional<KeptClock> clock;
  std::optional<Duration> again_after;
  bool has_spare = false;  // Kept data on the data disk could still give way.
  bool has_mounted_stray = false;
  std::vector<StrayCopy> strays;  // at most 64, of volumes that exist
};

SweepOutcome sweep_kept_data(const KeptStore& store,
                             VolumeFactsSource& host,
                             const SweepTask& task);
std::string kept_id(uint64_t random);

}  // namespace coracle::node
