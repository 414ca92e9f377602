// SPDX-License-Identifier: GPL-2.0-or-later
// The `exec` section of a kubeconfig's user (client.authentication.k8s.io), as kubelogin needs it.
#pragma once

#include "base/result.h"
#include "json/tree.h"

namespace coracle::cli {

// Replaces that section of `user` with the token or certificate that the program prints.
Result<> run_credential_plugin(json::Node cluster, json::Node user);

}  // namespace coracle::cli
