// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/registers.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/bytes.h"

namespace coracle::sim {
namespace {

constexpr std::string_view kCollection = "/api/v1/namespaces/default/configmaps";

std::string name_of(size_t index) {
  return "register-" + std::to_string(index);
}

uint64_t value_of(json::Node map) {
  return parse_unsigned(map["data"]["value"].string()).value_or(0);
}

}  // namespace

class Registers::Writer final : public User {
 public:
  explicit Writer(Registers& owner) : User(owner.context_), owner_(owner) {}

 private:
  Register& target() { return owner_.registers_[index_]; }
  std::string path() const { return join({kCollection, "/", name_of(index_)}); }

  void act() override {
    if (context_.dice.chance(20))
      index_ = static_cast<size_t>(context_.dice.below(owner_.registers_.size()));
    operation_ = {Operation::Kind::kRead, 0, 0, context_.clock.now().ns, kNever};
    http::Request request = context_.dice.chance(45) ? read() : write();
    method_ = request.method;
    send(any_server(), std::move(request));
  }

  http::Request read() {
    const uint64_t choice = context_.dice.below(4);
    if (choice == 0) return api_request("GET", path());
    if (choice == 1)
      return api_request("PATCH", path() + "?dryRun=All", R"({"data":{"other":"x"}})");
    return api_request("PATCH", path(), "{}");
  }

  http::Request write() {
    operation_.kind = Operation::Kind::kSwap;
    operation_.expected = target().value;
    if (operation_.expected != 0 && context_.dice.chance(15)) {
      return api_request(
          "DELETE", path(),
          join({R"({"preconditions":{"resourceVersion":")", target().version, "\"}}"}));
    }
    operation_.value = ++owner_.last_value_;
    const std::string value = std::to_string(operation_.value);
    if (operation_.expected != 0 && context_.dice.chance(50)) {
      return api_request(
          "PATCH", path(),
          join({R"([{"op":"test","path":"/data/value","value":")",
                std::to_string(operation_.expected),
                R"("},{"op":"replace","path":"/data/value","value":")", value, "\"}]"}));
    }
    const bool creates = operation_.expected == 0;
    const std::string body =
        join({R"({"metadata":{"name":")", name_of(index_), R"(","resourceVersion":")",
              creates ? "" : target().version, R"("},"data":{"value":")", value, "\"}}"});
    return creates ? api_request("POST", std::string(kCollection), body)
                   : api_request("PUT", path(), body);
  }

  void handle(const Reply& reply) override {
    act_within(context_.dice.chance(70) ? Duration{} : milliseconds(600));
    const bool swaps = operation_.kind == Operation::Kind::kSwap;
    if (reply.is_unavailable()) {
      if (swaps) target().history.push_back(operation_);
      return;
    }
    operation_.answered = context_.clock.now().ns;
    if (reply.ok()) {
      json::Tree tree;
      const Result<json::Node> map = tree.parse(reply.body);
      if (!map) return context_.findings.add("a register was answered " + reply.text());
      if (!swaps) operation_.expected = value_of(*map);
      target().value = method_ == "DELETE" ? 0 : value_of(*map);
      target().version = (*map)["metadata"]["resourceVersion"].string();
    } else if (reply.status == 404) {
      operation_.kind = Operation::Kind::kRead;
      operation_.expected = target().value = 0;
    } else if (swaps && reply.status == (method_ == "PATCH" ? 422 : 409)) {
      operation_.kind = Operation::Kind::kRefused;
    } else {
      return context_.findings.add(join({method_, " of a register was answered ", reply.text()}));
    }
    target().history.push_back(operation_);
    ++owner_.answered_;
  }

  Registers& owner_;
  size_t index_ = 0;
  Operation operation_;
  std::string method_;
};

std::unique_ptr<User> Registers::make_user() {
  return std::make_unique<Writer>(*this);
}

// Unanswered writes that were never committed would only widen the search.
void Registers::judge() const {
  std::set<uint64_t> committed{0};
  for (const api::Change& change : context_.ledger.changes()) {
    json::Tree tree;
    if (change.after->name().starts_with("register-"))
      committed.insert(value_of(change.after->parse(tree)));
  }
  for (size_t index = 0; index < registers_.size(); ++index) {
    std::vector<Operation> history = registers_[index].history;
    std::erase_if(history, [&](const Operation& operation) {
      return operation.answered == kNever && !committed.contains(operation.value);
    });
    bool gave_up = false;
    if (!linearizable(std::move(history), gave_up))
      context_.findings.add(join({"the history of ", name_of(index), " is not linearizable"}));
    if (gave_up) context_.findings.add(join({"the history of ", name_of(index), " is too hard"}));
  }
}

}  // namespace coracle::sim
