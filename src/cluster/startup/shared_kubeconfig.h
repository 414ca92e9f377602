// SPDX-License-Identifier: GPL-2.0-or-later
// A kubeconfig that also has a user's entries, such as ~/.kube/config. The server owns only the
// cluster named `coracle` or `coracle-N` that has its URL or one of its CAs, and that cluster's
// administrator.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::cluster {

// `own` is what pki::kubeconfig() writes. Each returns `present` itself if nothing changes, and
// fails if that is no kubeconfig.
Result<std::string> with_own_entries(const std::string& present, const std::string& own);
// Empty if nothing else is left.
Result<std::string> without_own_entries(const std::string& present, const std::string& own);

}  // namespace coracle::cluster
