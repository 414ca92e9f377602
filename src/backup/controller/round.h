// SPDX-License-Identifier: GPL-2.0-or-later
// One round: it opens the repository, does the tasks that the loop hands out, and ends with the
// housekeeping. It is the only writer, so nothing needs a lock. While it waits for a claim's node
// or uploads that claim, it takes the state's backup in between. It blocks.
#pragma once

#include "backup/api/target.h"
#include "backup/controller/housekeeping.h"
#include "backup/controller/task.h"

namespace coracle::backup {

class RoundListener : public RoundHost {
 public:
  // It comes before the first task.
  virtual Result<> report_catalog(Catalog& catalog) = 0;
  virtual Result<bool> has_unfinished_backup() = 0;  // It will be tried again soon.
  virtual Result<AcceptedShrinks> read_accepted_shrinks() = 0;

 protected:
  ~RoundListener() = default;
};

struct RoundOptions {
  uint64_t cluster = 0;
  Retention retention;
  bool is_metered = true;
};

Result<HousekeepingReport> run_round(const RepositoryContext& context,
                                     const store::Vault& vault,
                                     const RoundOptions& options,
                                     RoundListener& host,
                                     HousekeepingMemory& memory);

}  // namespace coracle::backup
