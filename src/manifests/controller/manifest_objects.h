// SPDX-License-Identifier: GPL-2.0-or-later
// The requests that apply and prune the objects of manifest files.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "manifests/api/manifest_file.h"
#include "manifests/controller/manifest_record.h"
#include "store/store.h"

namespace coracle::cluster {

// Lower ranks are applied first: what other objects live in, then what Pods need, then the rest,
// and last the webhooks, which could refuse the very objects that serve them.
int apply_rank(const api::ManifestObject& object);

// An object that the request creates is marked, and only marked objects are ever pruned.
Result<api::Call> apply_call(const api::State& state,
                             const std::string& file,
                             const api::ManifestObject& object);

// The deletion that must come before `object`, if `refusal` names only fields that cannot be
// updated, and the stored object could be pruned and holds nothing but what its file says. The
// caller must first prove that the new object is admitted.
std::optional<api::Call> replacing_deletion(const store::Store& store,
                                            const api::ManifestObject& object,
                                            const Error& refusal);

struct PrunePlan {
  std::vector<api::Call> deletions;
  std::vector<std::string> kept;      // a sentence for each object that stays because of its data
  std::set<std::string> other_files;  // they define one of the dropped objects, too
};

// For the objects that the record of `file` has beyond `kept`.
PrunePlan plan_prune(const store::Store& store,
                     const ManifestRecords& records,
                     const std::string& file,
                     const std::set<ManifestObjectId>& kept);

}  // namespace coracle::cluster
