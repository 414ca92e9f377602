// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/charges.h"

#include <algorithm>

#include "api/certificate_signers.h"
#include "api/crd/custom_kinds.h"
#include "apiserver/admission/reviewed_object.h"
#include "apiserver/auth/authenticator.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/pipeline.h"
#include "apiserver/request_memory.h"
#include "base/limits.h"

namespace coracle::apiserver {
namespace {

// A log, an exec session or a proxied request: a connection onwards, and a buffer each way.
constexpr size_t kStreamBytes = 128 * 1024;
// A text is there as the new object, in the log and on its way to the other servers.
constexpr size_t kTextCopies = 3;
constexpr size_t kNodeBytes = 104;  // in a tree, and as a managed field
constexpr size_t kUncountedBytesMax = 16 * 1024;

bool is_administrator(const Parts& parts, const User& user) {
  if (user.in("system:masters")) return true;
  Attributes everything;
  everything.verb = everything.group = everything.resource = "*";
  return user.certificate && parts.authorizer.rbac().allows(user, everything);
}

// An estimate of the memory that a JSON, YAML or protobuf text takes while it is processed.
size_t processing_bytes(std::string_view text) {
  if (text.size() <= kUncountedBytesMax) return text.size() * 8;
  return text.size() * kTextCopies + estimated_values(text) * kNodeBytes;
}

// A long path or query is copied into names, options and messages.
size_t target_bytes(const http::Request& http) {
  constexpr size_t kTargetCopies = 4;
  const size_t bytes = http.path.size() + http.query.size();
  if (bytes <= kUncountedBytesMax) return 0;
  return bytes * kTargetCopies +
         static_cast<size_t>(std::ranges::count(http.query, '&')) * kNodeBytes;
}

// The first write after a pause parses the schema: as it is stored, and without its descriptions.
size_t schema_bytes(const api::Kind* kind) {
  if (kind == nullptr || !kind->is_custom) return 0;
  const api::ParsedSchema& parsed = api::custom(*kind)->parsed_schema;
  if (parsed.tree != nullptr) return 0;
  return estimated_tree_bytes(parsed.text.empty() ? api::custom(*kind)->schema_text : parsed.text);
}

bool is_stream(const Request& request) {
  return request.foreign || request.connects() || request.subresource == api::Subresource::kLog;
}

bool reads_rows(const Request& request) {
  if (request.verb != Verb::kWatch)
    return request.verb == Verb::kList || request.verb == Verb::kDeleteCollection;
  const std::string& version = request.options.resource_version;
  return request.options.send_initial_events.value_or(version.empty() || version == "0");
}

}  // namespace

budget::Owner owner_of(const Parts& parts, const User& user, std::string_view address) {
  if (!user.in("system:authenticated")) return budget::address_owner(address);
  if (user.in("system:nodes") || user.name == api::kServersAsClient ||
      is_administrator(parts, user))
    return budget::reserved_owner(user.name);
  return budget::user_owner(user.name);
}

Result<Next> Charges::admit() {
  if (place_.amount() > 0) return reserve_for_target();
  const http::Request& http = exchange_.request.http;
  owner_ = owner_of(parts_, exchange_.request.user, http.peer_address);
  if (owner_.tier != budget::Tier::kUnauthenticated) TRY(exchange_.response()->vouch(owner_));
  const bool is_read = http.method == "GET" || http.method == "HEAD";
  const bool is_heartbeat =
      exchange_.request.kind == &api::kLease && !exchange_.request.user.node().empty();
  place_.open(is_read        ? parts_.budget.reads
              : is_heartbeat ? parts_.budget.heartbeats
                             : parts_.budget.writes,
              owner_);
  return place_.request(1, *this, limits::kRequestWait) ? reserve_for_target() : Next::kDone;
}

// An unknown client does not wait for more than its share can ever hold.
Result<Next> Charges::reserve_for_target() {
  const size_t bytes = target_bytes(exchange_.request.http);
  if (bytes <= work_.amount()) return Next::kGoOn;
  if (owner_.tier != budget::Tier::kUnauthenticated) return request(work_, bytes);
  TRY(work_.take(parts_.budget.memory, owner_, bytes));
  return Next::kGoOn;
}

Next Charges::reserve() {
  const Request& asked = exchange_.request;
  if (is_stream(asked) && request(stream_, kStreamBytes) == Next::kDone) return Next::kDone;
  const bool is_page = asked.target == Target::kPage && !is_public_path(asked.http.path);
  if ((is_page || reads_rows(asked)) && !exchange_.response()->reserve(kListBytes))
    return Next::kDone;
  if (asked.verb == Verb::kList || asked.verb == Verb::kWatch) return Next::kGoOn;
  if (asked.verb == Verb::kGet && !is_stream(asked)) return Next::kGoOn;
  schema_bytes_ = schema_bytes(asked.kind);
  return request(work_, work_bytes() + schema_bytes_);
}

size_t Charges::work_bytes() const {
  const Request& asked = exchange_.request;
  size_t bytes = processing_bytes(asked.http.body);
  if (asked.target == Target::kObjects && asked.kind != nullptr && !asked.name.empty()) {
    // A patch is applied to a copy of the stored object.
    if (const api::ObjectRef stored = parts_.store.get(*asked.kind, asked.ns, asked.name))
      bytes += processing_bytes(stored->text()) * (asked.verb == Verb::kPatch ? 2 : 1);
  }
  return target_bytes(asked.http) + (has_reviewers(parts_) ? 2 * bytes : bytes);
}

Next Charges::request(budget::Reservation& reservation, size_t bytes) {
  reservation.open(parts_.budget.memory, owner_);
  return reservation.request(bytes, *this, budget::kMemoryPatience) ? Next::kGoOn : Next::kDone;
}

void Charges::hold_trees() {
  const size_t bytes = held_bytes(exchange_.request) + schema_bytes_;
  if (bytes > work_.amount()) work_.force(bytes);
}

void Charges::hold_proposal(size_t text_bytes) {
  const Request& asked = exchange_.request;
  work_.force(text_bytes * kTextCopies + (asked.stored ? asked.stored->text().size() : 0));
}

void Charges::keep_for_stream() {
  const Request& asked = exchange_.request;
  place_.close();
  work_.close();
  stream_.open(parts_.budget.memory, owner_);
  // The query is kept as text and parsed. A proxied body is copied on its way.
  stream_.force(stream_.amount() + 2 * asked.http.query.size() + 2 * asked.http.body.size() +
                (asked.stored ? asked.stored->text().size() : 0));
}

void Charges::on_granted(budget::Reservation&) {
  parts_.pipeline.restart(exchange_);
}

void Charges::on_refused(budget::Reservation&, const Error& why) {
  exchange_.fail(why);
}

}  // namespace coracle::apiserver
