// SPDX-License-Identifier: GPL-2.0-or-later
// An informer of all ConfigMaps: lists, watches, and resumes, mostly on its own server. Its events
// must be exactly the committed changes, in order, until it gets 410.
#include <algorithm>
#include <map>
#include <string>

#include "base/bytes.h"
#include "tests/sim/servers/user.h"

namespace coracle::sim {
namespace {

uint64_t version_of(json::Node object) {
  return parse_unsigned(object["metadata"]["resourceVersion"].string()).value_or(0);
}

class Watcher final : public User {
 public:
  Watcher(const UserContext& context, size_t server) : User(context), home_(server) {}

  void finish() override {
    if (cursor_ == 0 || context_.ledger.next(api::kConfigMap, cursor_) != nullptr)
      report("never caught up");
  }

 private:
  void report(std::string_view what) {
    context_.findings.add(join({"the watch on server ", std::to_string(server_ + 1), " at version ",
                                std::to_string(cursor_), ": ", what}));
  }

  void act() override {
    server_ = context_.dice.chance(85) ? home_ : any_server();
    watching_ = cursor_ != 0;
    if (!watching_) return send(server_, api_request("GET", "/api/v1/configmaps"));
    const std::string query =
        "?watch=1&allowWatchBookmarks=true&timeoutSeconds=30&resourceVersion=";
    send(server_, api_request("GET", join({"/api/v1/configmaps", query, std::to_string(cursor_)})),
         seconds(40));
  }

  void on_partial(Reply& so_far) override {
    if (!watching_ || so_far.status != 200) return;
    for (size_t end; (end = so_far.body.find('\n')) != std::string::npos;) {
      json::Tree tree;
      const std::string line = so_far.body.substr(0, end);
      so_far.body.erase(0, end + 1);
      const Result<json::Node> event = tree.parse(line);
      if (!event) return report("an event is not JSON");
      take_event((*event)["type"].string(), (*event)["object"]);
    }
  }

  void handle(const Reply& reply) override {
    act_within(milliseconds(300));
    if (reply.status == 410) cursor_ = 0;
    if (reply.status == 410 || reply.is_unavailable()) return;
    if (!reply.ok()) return report(reply.text());
    if (watching_) return;
    json::Tree tree;
    const Result<json::Node> list = tree.parse(reply.body);
    if (!list) return report("the list is not JSON");
    cursor_ = version_of(*list);
    compare_list((*list)["items"]);
  }

  void compare_list(json::Node items) {
    std::map<std::string, uint64_t> expected;
    for (const api::Change& change : context_.ledger.changes()) {
      if (change.version > cursor_ || &change.after->kind() != &api::kConfigMap) continue;
      expected[std::string(change.after->uid())] = change.version;
      if (change.type == api::ChangeType::kDeleted)
        expected.erase(std::string(change.after->uid()));
    }
    std::map<std::string, uint64_t> listed;
    for (const json::Node item : items)
      listed[std::string(item["metadata"]["uid"].string())] = version_of(item);
    if (listed != expected) report("the list is not the state at its version");
  }

  void take_event(std::string_view type, json::Node object) {
    if (type == "ERROR") {
      const Reply error{server_, static_cast<int>(object["code"].integer()), json::write(object)};
      if (error.status == 410) cursor_ = 0;
      if (error.status != 410 && !error.is_unavailable()) report(error.text());
      return;
    }
    constexpr std::string_view kTypes[] = {"ADDED", "MODIFIED", "DELETED"};
    const uint64_t version = version_of(object);
    const api::Change* next = context_.ledger.next(api::kConfigMap, cursor_);
    if (type == "BOOKMARK") {
      if (next != nullptr && next->version <= version) report("a bookmark skips events");
    } else if (next == nullptr || next->version != version ||
               type != kTypes[static_cast<size_t>(next->type)] ||
               next->after->uid() != object["metadata"]["uid"].string()) {
      report(join({"a gap: ", type, " at ", std::to_string(version), " instead of the change at ",
                   std::to_string(next != nullptr ? next->version : 0)}));
    }
    cursor_ = std::max(cursor_, version);
  }

  const size_t home_;
  size_t server_ = 0;
  uint64_t cursor_ = 0;  // 0: it has to list
  bool watching_ = false;
};

}  // namespace

std::unique_ptr<User> make_watcher(const UserContext& context, size_t server) {
  return std::make_unique<Watcher>(context, server);
}

}  // namespace coracle::sim
