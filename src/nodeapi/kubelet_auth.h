// SPDX-License-Identifier: GPL-2.0-or-later
// Authentication and authorization on port 10250, as the kubelet's webhook modes: a TokenReview
// names the user of a bearer token, and a SubjectAccessReview decides about a subresource of this
// Node. Positive answers are cached for as long as the kubelet caches them; refusals are not.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/callback.h"
#include "budget/pool.h"
#include "http/server.h"
#include "port/clock.h"

namespace coracle::nodeapi {

// Which verified client certificates identify a user.
enum class ClientCertificates : uint8_t {
  // Only that of Coracle's servers, which needs no review. An agent cannot know whether any other
  // was revoked, and does not trust its clock.
  kServersOnly,
  kUnlessRevoked,  // also those that the credential records accept: on a server
  kAllReviewed,    // all, and none is exempt from review: under another control plane
};

struct AuthOptions {
  std::string node_name;
  ClientCertificates certificates = ClientCertificates::kServersOnly;
};

// The subresources of a Node that grant a path, in the order in which they are tried.
std::vector<std::string_view> subresources_of(std::string_view path);

class KubeletAuth final {
 public:
  // Once for each check() that is not forgotten, possibly from inside it.
  using DecisionCallback = Callback<const http::Request&, http::Response&, const Result<>&>;

  KubeletAuth(api::Client& client,
              port::Clock& clock,
              budget::Pool& reviews,
              AuthOptions options,
              DecisionCallback on_decision);
  KubeletAuth(const KubeletAuth&) = delete;
  KubeletAuth& operator=(const KubeletAuth&) = delete;

  void check(http::Request&& request, http::Response& response);
  void forget(http::Response& response);
  std::optional<budget::Owner> owner_of(const http::PeerIdentity& peer) const;

 private:
  struct Check {
    http::Request request;
    http::Response* response = nullptr;  // null: the client has left
    std::string user = {};               // a UserInfo as JSON; empty until it is known
    std::string cache_key = {};          // of the review under way
    size_t denied = 0;                   // how many of the subresources
    budget::Owner owner = {};
    std::unique_ptr<budget::Reservation> place = {};  // among the reviews of that owner
  };
  // A positive answer, by the SHA-256 of the body of its review.
  struct Cached {
    std::string user;
    Mono until;
  };

  Result<std::string> certificate_user(const http::PeerIdentity& peer) const;
  Result<api::Call> next_review(const Check& check) const;
  void advance(Check check);
  static void set_user(Check& check, std::string user);
  void remember(const Check& check, Duration life);
  void decide(const Check& check, const Result<>& decision);
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);

  api::Client& client_;
  port::Clock& clock_;
  budget::Pool& reviews_;
  const AuthOptions options_;
  DecisionCallback on_decision_;
  std::map<uint64_t, Check> waiting_;
  std::map<std::string, Cached> cache_;
  uint64_t last_token_ = 0;
  Handle calls_;
};

}  // namespace coracle::nodeapi
