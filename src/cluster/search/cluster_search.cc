// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/search/cluster_search.h"

#include <tuple>
#include <utility>

#include "api/ports.h"
#include "cluster/beacon.h"
#include "pki/digest.h"
#include "pki/join_token.h"

namespace coracle::cluster {

namespace {

constexpr size_t kQueriesPerSearch = 2;
constexpr Duration kWaitForAnswers = milliseconds(250);

}  // namespace

ClusterSearch::ClusterSearch(Host host,
                             port::DatagramNetwork& network,
                             const Config& config,
                             EndCallback on_end)
    : host_(host),
      network_(network),
      config_(config),
      on_end_(std::move(on_end)),
      timer_(host.clock().timer(*this)) {}

void ClusterSearch::start(SearchOptions options) {
  if (timer_->armed()) return;
  options_ = std::move(options);
  query_ = {host_.random().next(),
            hash_of_name(config_.node_name),
            options_.cluster,
            options_.member,
            {}};
  if (const Result<pki::JoinToken> token = pki::parse_join_token(config_.token)) {
    query_.token_id = token->id;
    token_secret_ = token->secret;
  }
  sent_ = 0;
  has_namesake_ = false;
  best_.reset();
  auto bound = network_.bind({"::", 0}, *this);  // for both families, if the kernel has IPv6
  if (!bound) bound = network_.bind({"0.0.0.0", 0}, *this);
  if (bound) socket_ = std::move(*bound);
  send_query();
}

void ClusterSearch::send_query() {
  ++sent_;
  timer_->arm(host_.clock().now() + kWaitForAnswers);
  if (socket_ == nullptr) return;
  for (const BroadcastAddress& each : broadcast_addresses(host_.links())) {
    if (each.link != config_.bridge)
      static_cast<void>(socket_->send_from(each.network.address.text(), query_.encode(),
                                           {each.address, api::kMemberPort}));
  }
  for (const std::string& host : options_.hosts)
    static_cast<void>(socket_->send(query_.encode(), {host, api::kMemberPort}));
}

void ClusterSearch::on_alarm(port::Timer&) {
  return sent_ < kQueriesPerSearch ? send_query() : finish();
}

void ClusterSearch::on_datagram(std::string_view bytes, const port::Endpoint& from) {
  const std::optional<SearchAnswer> answer = SearchAnswer::decode(bytes);
  if (!answer || answer->nonce != query_.nonce) return;
  const std::string& secret =
      answer->relation == Relation::kHasGrown ? options_.ca_key_pem : token_secret_;
  FoundCluster found{
      {from.host, answer->api_port},
      answer->relation,
      answer->member,
      !secret.empty() && pki::equal_in_constant_time(answer->proof, answer->proof_by(secret))};
  if (found.relation == Relation::kIsNamesake) {
    has_namesake_ = true;
    found.relation = Relation::kHasToken;
  }
  const bool needs_proof =
      found.relation == Relation::kHasToken || found.relation == Relation::kHasGrown;
  if (needs_proof && !found.is_proven) return;
  const auto rank = [](const FoundCluster& each) {
    return std::tuple(each.relation != Relation::kHasToken, each.is_proven, each.relation);
  };
  if (!best_ || rank(found) > rank(*best_)) best_ = found;
  if ((found.is_proven || secret.empty()) && found.relation >= Relation::kHasAddress) finish();
}

void ClusterSearch::finish() {
  timer_->disarm();
  socket_.reset();
  // Two clusters on one network may both have a gw1.
  if (best_ && best_->relation == Relation::kHasName && has_namesake_) {
    best_->relation = Relation::kHasToken;
    if (!best_->is_proven) best_.reset();
  }
  on_end_(std::exchange(best_, std::nullopt));
}

}  // namespace coracle::cluster
