// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/isolation.h"

#include "node/runtime/bundle.h"

namespace coracle::node {

Result<> check_isolation(const port::RuntimeFeatures& features,
                         json::Node pod,
                         json::Node container,
                         const ProcessUser& user) {
  const bool is_unconfined =
      container["securityContext"]["privileged"].boolean() && user.uid == 0 && user.gid == 0;
  if (!features.capabilities && !is_unconfined)
    return fail(Code::kUnavailable,
                "the crun of this node was built without libcap, and would run the container as "
                "root with all capabilities; install a crun whose `crun --version` shows +CAP");
  if (!features.seccomp && has_seccomp_filter(pod, container))
    return fail(Code::kUnavailable,
                "the crun of this node was built without libseccomp, and would ignore the "
                "seccompProfile; install a crun whose `crun --version` shows +SECCOMP");
  return {};
}

}  // namespace coracle::node
