// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/request_memory.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/limits.h"
#include "budget/budget.h"
#include "json/extent.h"

namespace coracle::apiserver {
namespace {

// Ordinary requests stay below this, and are bounded by the memory budget alone.
constexpr size_t kLargeRequestBytes = size_t{1} << 20;
// What a step takes beside trees: the object's text while it grows, and the indexes of merges.
constexpr size_t kUncheckedBytesMax = size_t{7} << 20;
// What the watch history and the store's caches keep after large objects were written.
constexpr size_t kRetainedBytes = size_t{6} << 20;

size_t bytes_of_copies(json::Node root, size_t count) {
  return count == 0 ? 0 : count * json::extent_of(root).copy_bytes;
}

size_t unchecked_bytes_of(size_t bytes) {
  return std::min(bytes / 2, kUncheckedBytesMax);
}

std::string describe_need(const Parts& parts, std::string_view what, size_t bytes) {
  return join({"its limit is ", std::to_string(parts.budget.process_bytes_max >> 20), " MiB, and ",
               what, " needs at least ", std::to_string(bytes >> 20),
               " MiB beside the daemon itself"});
}

}  // namespace

size_t held_bytes(const Request& request) {
  return request.body_tree.bytes() + request.object_tree.bytes() + request.old_tree.bytes() +
         request.owners.bytes_used();
}

size_t estimated_values(std::string_view text) {
  const auto separators = std::ranges::count_if(text, [](char c) {
    return c == ',' || c == '{' || c == '[' || static_cast<unsigned char>(c) < 0x20;
  });
  return std::min(static_cast<size_t>(separators), limits::kJsonNodesMax);
}

size_t estimated_tree_bytes(std::string_view text) {
  constexpr size_t kValueBytes = 40;
  if (text.size() < kLargeRequestBytes / kValueBytes) return text.size() * 4;  // a typical one
  return text.size() + estimated_values(text) * kValueBytes;
}

Result<> check_free_memory(const Parts& parts, const Request& request, size_t next_bytes) {
  const size_t bytes = held_bytes(request) + next_bytes;
  const size_t unchecked_bytes = unchecked_bytes_of(bytes);
  if (bytes < kLargeRequestBytes || parts.budget.has_free_memory(next_bytes + unchecked_bytes))
    return {};
  const std::string need = describe_need(parts, "the request", bytes + unchecked_bytes);
  if (!parts.budget.fits_when_idle(bytes + unchecked_bytes))
    return fail(Code::kTooLarge, "the server has too little memory for this request: " + need);
  return fail(Code::kTooManyRequests,
              join({"the server has too little free memory for this request: ", need,
                    "; try again later, or delete smaller objects first"}));
}

Result<> check_deletable(const Parts& parts, const Request& request) {
  const std::string_view text = request.effect.text;
  const bool is_from_client = !request.http.path.empty();
  if (request.stored && (!is_from_client || text.size() <= request.stored->text().size()))
    return {};
  const size_t trees = kTreesOfChangedObject * estimated_tree_bytes(text);
  const size_t bytes = trees + unchecked_bytes_of(trees) + kRetainedBytes;
  if (trees < kLargeRequestBytes || parts.budget.fits_when_idle(bytes)) return {};
  return fail(Code::kTooLarge, "the server has too little memory for this object: " +
                                   describe_need(parts, "deleting the object", bytes));
}

Result<> check_memory(const Parts& parts, const Request& request, TreeCopies next) {
  const size_t limit = parts.budget.request_bytes_max;
  const size_t held = held_bytes(request);
  if (held < std::min(limit, kLargeRequestBytes) / (2 + next.body + next.object + next.old))
    return {};  // as nearly always
  const size_t next_bytes = bytes_of_copies(request.body, next.body) +
                            bytes_of_copies(request.object, next.object) +
                            bytes_of_copies(request.old, next.old);
  const size_t bytes = held + next_bytes;
  if (bytes <= limit) return check_free_memory(parts, request, next_bytes);
  return fail(Code::kTooLarge,
              join({"the object has too many values for this server's memory: the limit for one "
                    "request is ",
                    std::to_string(limit >> 20), " MiB, and this one needs at least ",
                    std::to_string((bytes >> 20) + 1), " MiB"}));
}

}  // namespace coracle::apiserver
