// SPDX-License-Identifier: GPL-2.0-or-later
// Writes that compete for something scarce. Each row of kContests makes one request; a round sends
// three of the same row through the three servers at the same moment.
#include <iterator>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "tests/sim/servers/invariants.h"
#include "tests/sim/servers/user.h"

namespace coracle::sim {
namespace {

struct Round {
  const Ledger& ledger;
  port_sim::Dice& dice;
  uint64_t shared;  // a random number that all requests of the round have

  std::string name(std::string_view prefix, uint64_t among) const {
    return join({prefix, std::to_string(dice.below(among))});
  }
};

std::string path_in(std::string_view ns, std::string_view plural) {
  return join({"/api/v1/namespaces/", ns, "/", plural});
}

http::Request create(const std::string& path, std::string_view name, std::string_view rest = {}) {
  return api_request("POST", path,
                     join({R"({"metadata":{"name":")", name, R"(","labels":{"app":"sim"}})",
                           rest.empty() ? "" : ",", rest, "}"}));
}

http::Request delete_object(std::string_view path,
                            std::string_view name,
                            std::string_view query = {}) {
  return api_request("DELETE", join({path, "/", name, query}));
}

std::string pod_spec(std::string_view placement) {
  return join({R"("spec":{)", placement, R"(,"terminationGracePeriodSeconds":1,)",
               R"("containers":[{"name":"main","image":"busybox","imagePullPolicy":"Never"}]})"});
}

http::Request service(const Round& round) {
  const std::string name = round.name("service-", 8);
  const std::string path = path_in("default", "services");
  if (round.ledger.get(api::kService, "default", name)) return delete_object(path, name);
  const std::string number = std::to_string(20 + round.shared % 4);
  const uint64_t wish = round.dice.below(3);
  return create(
      path, name,
      join({R"("spec":{"type":"NodePort","clusterIP":")", wish == 0 ? "10.43.0." + number : "",
            R"(","ports":[{"port":80,"nodePort":)", wish == 1 ? "300" + number : "0", "}]}"}));
}

http::Request node(const Round& round) {
  const std::string name = round.name("absent-", 4);
  return round.ledger.get(api::kNode, {}, name) ? delete_object("/api/v1/nodes", name)
                                                : create("/api/v1/nodes", name);
}

http::Request secret(const Round& round) {
  const std::string name = round.name("secret-", 2 * kQuotaSecrets);
  const std::string path = path_in(kQuotaNamespace, "secrets");
  return round.ledger.get(api::kSecret, kQuotaNamespace, name) ? delete_object(path, name)
                                                               : create(path, name);
}

http::Request eviction(const Round& round) {
  const std::string name = round.name("pod-", kBudgetMinAvailable + 2);
  const std::string path = path_in(kBudgetNamespace, "pods");
  const api::ObjectRef pod = round.ledger.get(api::kPod, kBudgetNamespace, name);
  if (!pod) return create(path, name, pod_spec(R"("schedulerName":"none")"));
  json::Tree tree;
  if (pod->parse(tree)["status"]["phase"].string() != "Running") {
    return api_request(
        "PATCH", join({path, "/", name, "/status"}),
        R"({"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}})");
  }
  return create(join({path, "/", name, "/eviction"}), name,
                R"("apiVersion":"policy/v1","kind":"Eviction")");
}

http::Request short_lived_namespace(const Round& round) {
  const std::string ns = "brief-" + std::to_string(round.shared % 2);
  if (!round.ledger.get(api::kNamespace, {}, ns)) return create("/api/v1/namespaces", ns);
  if (round.dice.chance(20)) return delete_object("/api/v1/namespaces", ns);
  return create(path_in(ns, "configmaps"), round.name("map-", 20));
}

// Mostly on the node of the same number, so that a node sees a name come back.
http::Request bound_pod(const Round& round) {
  constexpr std::string_view kNodes[] = {"server-1", "server-2", "server-3", "agent"};
  const uint64_t number = round.dice.below(2 * std::size(kNodes));
  const std::string name = "bound-" + std::to_string(number);
  const std::string path = path_in("default", "pods");
  if (round.ledger.get(api::kPod, "default", name)) {
    if (round.dice.chance(60)) return api_request("GET", join({path, "/", name}));
    return delete_object(path, name, round.dice.chance(60) ? "?gracePeriodSeconds=0" : "");
  }
  const uint64_t place = round.dice.chance(80) ? number : round.shared;
  return create(path, name,
                pod_spec(join({R"("nodeName":")", kNodes[place % std::size(kNodes)], "\""})));
}

http::Request stateful_pod(const Round& round) {
  const std::string path = path_in("default", "pods");
  if (round.dice.chance(85)) return api_request("GET", path + "/db-0");
  return delete_object(path, round.name("db-", 2),
                       round.dice.chance(50) ? "?gracePeriodSeconds=0" : "");
}

constexpr http::Request (*kContests[])(const Round&) = {
    service, node, secret, eviction, eviction, short_lived_namespace, bound_pod, stateful_pod};

class Contender final : public User {
 public:
  using User::User;
  ~Contender() override { context_.client.forget(replies_); }

 private:
  struct Replies final : Receiver {
    explicit Replies(Findings& all) : findings(all) {}
    void on_reply(const Reply& reply) override {
      --awaited;
      const bool refused =
          reply.status == 403 || reply.status == 404 || reply.status == 409 || reply.status == 422;
      if (!reply.ok() && !refused && !reply.is_unavailable())
        findings.add("a competing write was answered " + reply.text());
    }
    Findings& findings;
    size_t awaited = 0;
  };

  void act() override {
    constexpr size_t kAwaitedMax = 60;  // a connection has 100 streams
    act_within(milliseconds(400));
    if (replies_.awaited > kAwaitedMax) return;
    const auto contest = kContests[context_.dice.below(std::size(kContests))];
    const Round round{context_.ledger, context_.dice, context_.dice.roll()};
    for (size_t server = 0; server < kServers; ++server) {
      ++replies_.awaited;
      context_.client.send(server, contest(round), replies_);
    }
  }
  void handle(const Reply&) override {}

  Replies replies_{context_.findings};
};

}  // namespace

std::unique_ptr<User> make_contender(const UserContext& context) {
  return std::make_unique<Contender>(context);
}

}  // namespace coracle::sim
