// SPDX-License-Identifier: GPL-2.0-or-later
// Whether the deletion of an object would delete users' data with it.
#pragma once

#include <set>
#include <string>

#include "store/store.h"

namespace coracle::cluster {

inline constexpr std::string_view kPruneAnnotation = "coracle.io/prune";

// A clause such as "it contains a claim"; empty if the object holds no data. The objects in
// `leaving` are deleted anyway, and do not count. What cannot be read counts as data.
std::string data_held_by(const store::Store& store,
                         const api::Key& key,
                         const std::set<api::Key>& leaving);
// Such a clause about an object that refuses pruning, and would be deleted with this one.
// What cannot be read, or is beyond the limit of the search, counts as refusing.
std::string protected_object_of(const store::Store& store, const api::Key& key);

}  // namespace coracle::cluster
