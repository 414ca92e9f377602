// SPDX-License-Identifier: GPL-2.0-or-later
// The limits on what one write takes while it is processed: a fixed one
// (Budget::request_bytes_max), and the memory that is free at the moment. The estimate of charges.h
// comes from the texts. These checks have the trees, and precede each step that builds or copies
// them.
#pragma once

#include "apiserver/exchange.h"

namespace coracle::apiserver {

// What the next step allocates, in copies of the request's trees. The managed fields of an object
// take about as much as a copy of it.
struct TreeCopies {
  size_t body = 0;
  size_t object = 0;
  size_t old = 0;
};

// For a webhook or policy that matches. One that mutates has the object as sent, as shown and as
// patched, and the request then takes the result.
inline constexpr TreeCopies kValidatingCopies{.object = 1, .old = 1};
inline constexpr TreeCopies kMutatingCopies{.object = 4, .old = 1};

// Patches, deletes, bindings and evictions change a copy of the stored object.
inline constexpr size_t kTreesOfChangedObject = 2;

size_t held_bytes(const Request& request);
size_t estimated_values(std::string_view text);  // of JSON, YAML or protobuf
size_t estimated_tree_bytes(std::string_view text);

// 429 if the server lacks the free memory for the next step, and 413 if it would even when idle.
Result<> check_free_memory(const Parts& parts, const Request& request, size_t next_bytes);
// The same, but 413 beyond the fixed limit.
Result<> check_memory(const Parts& parts, const Request& request, TreeCopies next);
// 413 if a write stores or grows an object that this server could not delete again.
Result<> check_deletable(const Parts& parts, const Request& request);

}  // namespace coracle::apiserver
