// SPDX-License-Identifier: GPL-2.0-or-later
// What controllers read in the text of an object without parsing all of it (api/skim.h). Every
// change is looked at by all of them, and most of it concerns few.
#pragma once

#include <string_view>

#include "api/client.h"
#include "controllers/owners.h"

namespace coracle::controllers {

// The object with its metadata only.
json::Node parse_head(const api::Object& object, json::Tree& tree);
bool has_same_owners(const api::Object& before, const api::Object& after);
bool has_same_labels(const api::Object& before, const api::Object& after);
bool matches_labels(const api::LabelSelector& selector, const api::Object& object);
// False: nothing changed of what those look at who count pods or lead traffic to them. Where a pod
// runs is no such thing.
bool is_news_of_pod(const api::Change& change);

}  // namespace coracle::controllers
