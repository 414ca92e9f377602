// SPDX-License-Identifier: GPL-2.0-or-later
// The roles and bindings that every cluster starts with, as upstream has them
// (plugin/pkg/auth/authorizer/rbac/bootstrappolicy). Left out: those of upstream's single
// controllers, which are no service accounts here.
#pragma once

#include <string>
#include <vector>

#include "api/kind.h"
#include "api/object.h"

namespace coracle::apiserver {

struct DefaultObject {
  const api::Kind* kind;
  std::string ns;
  std::string name;
  std::string body;
};
std::vector<DefaultObject> rbac_defaults();

// The stored object with the rules, subjects, selectors, labels and annotations of its default
// added. Empty if it lacks none, or has the annotation rbac.authorization.kubernetes.io/autoupdate
// set to "false". Nothing is taken away.
std::string reconcile_rbac(const api::Object& stored, std::string_view default_body);

}  // namespace coracle::apiserver
