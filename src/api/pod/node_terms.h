// SPDX-License-Identifier: GPL-2.0-or-later
// Whether a Pod suits a Node as it is stored (component-helpers scheduling/corev1), for those who
// do not keep nodes in a form of their own as the scheduler does.
#pragma once

#include <string_view>

#include "json/tree.h"

namespace coracle::api {

// A list of terms of which one must match; an empty term matches nothing.
bool any_term_matches(json::Node terms, json::Node node);
// nodeSelector and required node affinity.
bool node_suits(json::Node pod_spec, json::Node node);
bool tolerates(json::Node toleration, json::Node taint);
// All taints of the node with one of these effects ("NoSchedule|NoExecute") are tolerated.
bool tolerates_node(json::Node pod_spec, json::Node node, std::string_view effects);

}  // namespace coracle::api
