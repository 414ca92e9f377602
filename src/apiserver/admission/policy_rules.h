// SPDX-License-Identifier: GPL-2.0-or-later
// Whether a policy or a webhook cares about a request: its rules and selectors.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// The version of the resource that rules name; null: they do not mean the request. Unless `exact`,
// other versions than the client's count, too.
const api::Kind* version_named(json::Node rules,
                               const Request& request,
                               std::string_view operation,
                               bool exact);
// By namespaceSelector and objectSelector.
bool is_selected(Parts& parts, const Request& request, json::Node match);

// matchConstraints and matchResources of policies.
bool is_matched(Parts& parts, const Request& request, json::Node match);
const api::Kind* version_matched(const Request& request, json::Node match);  // null: none

// The version of a custom resource that a policy names, if a webhook has to make it; else null.
const api::Kind* version_to_make(const Request& request, json::Node spec);

}  // namespace coracle::apiserver
