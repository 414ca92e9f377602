// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/agent_watch.h"

#include <algorithm>

#include "api/apply/unmanaged.h"
#include "api/network/agent_link.h"
#include "api/pod/network_view.h"
#include "base/bytes.h"

namespace coracle::apiserver {

Result<std::unique_ptr<AgentWatch>> AgentWatch::read(const Request& request,
                                                     Format format,
                                                     ConnectedAgents& agents) {
  const std::string_view asked = request.http.header(api::kAgentWatchHeader);
  const bool is_plain = format.shape == Shape::kObject || format.shape == Shape::kNetworkView;
  if (asked.empty() || request.user.node().empty() || !is_plain || format.protobuf)
    return std::unique_ptr<AgentWatch>();
  const std::optional<uint64_t> interval = parse_unsigned(asked);
  if (!interval || *interval > 86'400)
    return fail(Code::kBadRequest, join({api::kAgentWatchHeader, ": expected 0 to 86400 seconds"}));
  const std::optional<std::string> digests = from_base64url(request.http.header(api::kKnownHeader));
  const size_t count = digests ? digests->size() / api::kDigestBytes : 0;
  if (!digests || digests->size() % api::kDigestBytes != 0 || count > api::kKnownMax)
    return fail(Code::kBadRequest, join({api::kKnownHeader, ": invalid list of digests"}));
  // An agent that is refused must still learn the other servers, which are in an EndpointSlice.
  const bool is_counted = request.kind != &api::kEndpointSlice;
  if (is_counted) TRY(agents.add_watch(std::string(request.user.node())));
  auto watch = std::make_unique<AgentWatch>();
  if (is_counted) watch->agents_ = &agents;
  watch->kind_ = request.kind;
  watch->node_ = request.user.node();
  watch->is_network_view_ = format.shape == Shape::kNetworkView;
  watch->bookmark_interval_ = seconds(static_cast<int64_t>(*interval));
  if (watch->is_network_view_)
    watch->since_ = parse_unsigned(request.http.header(api::kSinceHeader)).value_or(0);
  watch->known_.reserve(count);
  for (size_t i = 0; i < count; ++i)
    watch->known_.emplace_back(get_u64(digests->data() + i * api::kDigestBytes), i);
  std::ranges::sort(watch->known_);
  watch->unchanged_.resize((count + 7) / 8);
  return watch;
}

AgentWatch::~AgentWatch() {
  if (agents_ != nullptr) agents_->remove_watch(node_);
}

bool AgentWatch::is_reduced(std::string_view name) const {
  return is_network_view_ || (kind_ == &api::kNode && name != node_);
}

std::string AgentWatch::view(std::string_view text) const {
  return is_network_view_ ? api::network_view(*kind_, text) : api::node_view(text);
}

bool AgentWatch::is_known(std::string_view name, std::string_view text, uint64_t version) {
  if (known_.empty()) return false;
  const bool reduced = is_reduced(name);
  const std::string sent = reduced ? view(text) : api::without_managers(text);
  return is_known(api::object_digest(sent.empty() ? text : sent, reduced ? 0 : version));
}

bool AgentWatch::is_known(uint64_t digest) {
  const auto found = std::ranges::lower_bound(known_, std::pair(digest, size_t{0}));
  if (found == known_.end() || found->first != digest) return false;
  char& bits = unchanged_[found->second / 8];
  bits = static_cast<char>(bits | 1 << found->second % 8);
  return true;
}

std::string AgentWatch::take_unchanged() {
  decltype(known_)().swap(known_);
  return base64url(std::exchange(unchanged_, {}));
}

}  // namespace coracle::apiserver
