// SPDX-License-Identifier: GPL-2.0-or-later
// Reads from one server's cache (resourceVersion=0). It may be stale, but must never go back, not
// even across a restart.
#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "tests/sim/servers/user.h"

namespace coracle::sim {
namespace {

class CachedReader final : public User {
 public:
  CachedReader(const UserContext& context, size_t server) : User(context), server_(server) {}

 private:
  void act() override {
    send(server_, api_request("GET", "/api/v1/namespaces/default/limitranges?resourceVersion=0"));
  }

  void handle(const Reply& reply) override {
    act_within(milliseconds(reply.ok() ? 200 : 50));
    if (reply.is_unavailable()) return;
    json::Tree tree;
    const Result<json::Node> list = tree.parse(reply.body);
    if (!reply.ok() || !list) return context_.findings.add("a list was answered " + reply.text());
    const uint64_t version =
        parse_unsigned((*list)["metadata"]["resourceVersion"].string()).value_or(0);
    if (version < newest_) {
      context_.findings.add(join({"server ", std::to_string(server_ + 1), " showed version ",
                                  std::to_string(version), " after ", std::to_string(newest_)}));
    }
    newest_ = std::max(newest_, version);
  }

  const size_t server_;
  uint64_t newest_ = 0;
};

}  // namespace

std::unique_ptr<User> make_cached_reader(const UserContext& context, size_t server) {
  return std::make_unique<CachedReader>(context, server);
}

}  // namespace coracle::sim
