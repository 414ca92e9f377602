// SPDX-License-Identifier: GPL-2.0-or-later
// Which claims are backed up, and which of them together: pure functions of the cluster's objects.
#pragma once

#include "api/client.h"
#include "backup/api/claim_settings.h"
#include "backup/controller/task.h"

namespace coracle::backup {

struct ScheduledClaim {
  std::string series;
  std::string uid;
  Result<Schedule> schedule;
};

// How often to check whether the store has built the index, which the next two functions read.
inline constexpr Duration kIndexPoll = milliseconds(200);

// Those with the label coracle.io/backup=true. A Pending one has no data, so it is left out.
std::vector<ScheduledClaim> labelled_claims(const api::State& state, Duration default_interval);
AcceptedShrinks accepted_shrinks(const api::State& state);  // An invalid time accepts nothing.
// The series whose claim was created again, and has neither the label nor a backup of its own.
std::vector<std::string> unlabelled_successors(const api::State& state,
                                               std::span<const Backup> newest);
// Whether the change makes that list worth reading before the next round.
bool changes_labelled_claims(const api::Change& change);

api::ObjectRef claim_of_series(const api::State& state, std::string_view series);

// The task for this claim and for the labelled ones that share a Pod with it, also through others.
Result<Task> claim_task(const api::State& state,
                        std::string_view series,
                        std::string_view own_node);

}  // namespace coracle::backup
