// SPDX-License-Identifier: GPL-2.0-or-later
// The part of one pull that uses other nodes. A peer that fails in any way is left out of the rest
// of the pull, and nothing that it sent is kept.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "image/node/peer/election.h"
#include "image/node/pull/image_fetch.h"

namespace coracle::node {

class PeerFetch {
 public:
  PeerFetch(port::Disk& disk,
            port::JobContext& worker,
            const FetchSettings& settings,
            const std::string& reference,
            PeerAccess access);

  // --- On the loop; only role() while a job runs
  PullRole role() const { return election_.role(); }
  PullStep next_step(const ResolvedImage& image, size_t index);
  // Why an image of resolve() cannot be completed.
  Error failure() const { return fail(Code::kUnavailable, failure_); }

  // --- On the pull's worker
  // The image that some node has loaded under this name, or else one that a node has pulled and
  // that one of `grant_keys` may run. It has no digest. If there are `signers`, one has signed it.
  std::optional<ResolvedImage> resolve(const std::vector<std::string>& grant_keys,
                                       const api::SigningKeys& signers);
  // Any step but kFromRegistry. Returns the name of the layer above `lower` once that is stored.
  std::optional<std::string> take_step(PullStep step,
                                       const ResolvedImage& image,
                                       const std::vector<std::string>& lower);

  // For a partial pull, which reads other layers than the one that it lacks:
  bool offers_other_than(const std::vector<std::string>& layers) const;
  std::vector<KnownPeer>& peers() { return peers_; }
  Result<> open_layer(const KnownPeer& known, std::string_view name);
  ByteSource& opened_layer() { return client_; }
  void close_layer() { client_.disconnect(); }

 private:
  void ask_all(const std::string& id);
  void ask(KnownPeer& known, const std::string& id);
  Result<ImageOffer> request_offer(const KnownPeer& known, const std::string& id);
  Result<ResolvedImage> request_config(const KnownPeer& known,
                                       const std::vector<std::string>& grant_keys);
  Result<ResolvedImage> request_signatures(const KnownPeer& known,
                                           ResolvedImage image,
                                           const api::SigningKeys& signers);
  Result<std::string> request_layer(const KnownPeer& known,
                                    const ResolvedImage& image,
                                    const std::vector<std::string>& lower);
  void drop(KnownPeer& known, const Error& error);

  port::Disk& disk_;
  port::JobContext& worker_;
  const StorePaths paths_;
  const Platform platform_;
  const std::string reference_;
  SpaceGuard space_;
  PeerClient client_;
  PullElection election_;
  std::vector<KnownPeer> peers_;
  bool asks_remote_nodes_ = false;  // no registry has the image, so the uplink is no reason not to
  size_t waits_ = 0;                // for the current layer
  std::string failure_ =
      "no node offers it; load the archive again on the node that has the image, or pull it again";
};

}  // namespace coracle::node
