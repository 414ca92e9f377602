// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/consistency.h"

#include <algorithm>

#include "api/monitoring/component_status.h"
#include "apiserver/auth/authenticator.h"
#include "apiserver/exchange.h"
#include "apiserver/resources/commands.h"
#include "apiserver/resources/subresources.h"
#include "apiserver/rest/watch.h"
#include "base/bytes.h"
#include "base/limits.h"

namespace coracle::apiserver {
namespace {

bool asks_for_cached_state(const Parts& parts, const Request& request) {
  if (request.foreign) return false;
  if (request.target == Target::kPage)
    return request.http.path == "/metrics" || request.http.path == "/metrics/slis";
  if (request.kind == &api::kComponentStatus || is_read_only_command(request)) return true;
  const bool reads =
      request.verb == Verb::kGet || request.verb == Verb::kList || request.verb == Verb::kWatch;
  const Options& options = request.options;
  if (request.target != Target::kObjects || !reads || options.resource_version.empty())
    return false;
  const uint64_t version = parse_unsigned(options.resource_version).value_or(0);
  if (request.verb == Verb::kWatch) {
    const bool lists_newest = options.send_initial_events.value_or(false) && version != 0;
    if (lists_newest || parts.watches.suspended()) return false;
  }
  return version <= parts.store.version();
}

bool becomes_log_entry(const Request& request) {
  const bool writes = request.verb == Verb::kCreate || request.verb == Verb::kUpdate ||
                      request.verb == Verb::kPatch || request.verb == Verb::kDelete;
  return writes && request.target == Target::kObjects && !request.foreign &&
         !request.options.dry_run && subresource_row(request.subresource).act == nullptr;
}

}  // namespace

// Calls in process come from reactors, which carry the version that they mean.
Freshness freshness_to_run(const Parts& parts, const Request& request) {
  if (request.http.path.empty() || is_public_path(request.http.path)) return Freshness::kCached;
  if (asks_for_cached_state(parts, request) && parts.store.may_serve_cached())
    return Freshness::kCached;
  const bool leads = parts.store.leading_term() != 0;
  return leads && becomes_log_entry(request) ? Freshness::kLeader : Freshness::kQuorum;
}

Freshness freshness_to_refuse(const Parts& parts, const Request& request, const Error& error) {
  if (error.code == Code::kUnavailable || error.code == Code::kTimeout) return Freshness::kCached;
  if (request.http.path.empty()) return Freshness::kQuorum;
  const bool anonymous =
      !request.http.peer.verified && request.http.header("authorization").empty();
  if (anonymous || freshness_to_run(parts, request) == Freshness::kCached)
    return Freshness::kCached;
  return Freshness::kQuorum;
}

std::optional<Duration> request_timeout(const Request& request) {
  if (request.http.query.find("timeout=") == std::string::npos) return std::nullopt;
  for (const auto& [name, value] : http::parse_query(request.http.query)) {
    const std::optional<Duration> timeout =
        name == "timeout" ? parse_duration(value) : std::nullopt;
    if (timeout && timeout->ns > 0) return std::min(*timeout, limits::kRequestTimeout);
  }
  return std::nullopt;
}

}  // namespace coracle::apiserver
