// SPDX-License-Identifier: GPL-2.0-or-later
// Grants a new user a right, uses it, revokes it, and keeps trying it. After the revocation is
// acknowledged no consistent read may succeed, and nothing at all on a server that has refused.
#include <array>
#include <string>

#include "base/bytes.h"
#include "tests/sim/servers/user.h"

namespace coracle::sim {
namespace {

constexpr std::string_view kBindings =
    "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings";
constexpr uint64_t kTriesGranted = 5;
constexpr uint64_t kTriesRevoked = 20;

class Revoker final : public User {
 public:
  using User::User;

 private:
  enum class Phase : uint8_t { kGrant, kUse, kRevoke, kRetry };
  enum class Shown : uint8_t { kNothing, kAllowed, kRefusedAgain };

  std::string user() const { return "user-" + std::to_string(round_); }

  void act() override {
    if (phase_ == Phase::kGrant) {
      ++round_;
      shown_ = {};
      return send(
          any_server(),
          api_request("POST", std::string(kBindings),
                      join({R"({"metadata":{"name":")", user(),
                            R"("},"roleRef":{"kind":"ClusterRole","name":"cluster-admin"},)",
                            R"("subjects":[{"kind":"User","name":")", user(), "\"}]}"})));
    }
    if (phase_ == Phase::kRevoke)
      return send(any_server(), api_request("DELETE", join({kBindings, "/", user()})));
    const std::string path = "/api/v1/namespaces/default/serviceaccounts/default";
    const uint64_t choice = context_.dice.below(3);
    consistent_ = choice == 0;
    const std::string patch =
        join({R"({"metadata":{"labels":{"try":"t)", std::to_string(++writes_), "\"}}}"});
    http::Request request =
        choice == 2 ? api_request("PATCH", path, patch)
                    : api_request("GET", consistent_ ? path : path + "?resourceVersion=0");
    request.headers.push_back({"impersonate-user", user()});
    send(any_server(), std::move(request));
  }

  void handle(const Reply& reply) override {
    act_within(context_.dice.chance(50) ? Duration{} : milliseconds(300));
    if (phase_ == Phase::kGrant || phase_ == Phase::kRevoke) {
      const bool done = reply.ok() || (phase_ == Phase::kRevoke && reply.status == 404);
      if (!done && !reply.is_unavailable())
        context_.findings.add("a RoleBinding was answered " + reply.text());
      if (done) enter(phase_ == Phase::kGrant ? Phase::kUse : Phase::kRetry);
      return;
    }
    judge(reply);
    if (++tries_ < (phase_ == Phase::kUse ? kTriesGranted : kTriesRevoked)) return;
    enter(phase_ == Phase::kUse ? Phase::kRevoke : Phase::kGrant);
  }

  void enter(Phase phase) {
    phase_ = phase;
    tries_ = 0;
  }

  void judge(const Reply& reply) {
    Shown& shown = shown_[reply.server];
    if (reply.status == 403 && shown == Shown::kAllowed) shown = Shown::kRefusedAgain;
    if (!reply.ok()) return;
    if (shown == Shown::kRefusedAgain || (phase_ == Phase::kRetry && consistent_)) {
      context_.findings.add(
          join({"server ", std::to_string(reply.server + 1), " honoured the revoked right of ",
                user(), shown == Shown::kRefusedAgain ? " after refusing it" : ""}));
    }
    shown = Shown::kAllowed;
  }

  Phase phase_ = Phase::kGrant;
  uint64_t round_ = 0;
  uint64_t tries_ = 0;
  uint64_t writes_ = 0;
  bool consistent_ = false;
  std::array<Shown, kServers> shown_{};
};

}  // namespace

std::unique_ptr<User> make_revoker(const UserContext& context) {
  return std::make_unique<Revoker>(context);
}

}  // namespace coracle::sim
