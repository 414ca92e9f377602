// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/instance_book.h"

#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "cluster/node_identity.h"
#include "json/tree.h"

namespace coracle::cluster {

namespace {

constexpr size_t kInstanceBytesMax = 64;
constexpr size_t kNodesMax = 1024;               // more are judged by what their Nodes say
constexpr Duration kTimeToReport = seconds(30);  // after which a Node is no longer lost

// Of "<identity>.<number>-<draw>", if it is of that identity.
uint64_t number_of(std::string_view instance, std::string_view identity) {
  if (!instance.starts_with(identity) || instance.size() <= identity.size()) return 0;
  instance.remove_prefix(identity.size() + 1);
  return parse_unsigned(instance.substr(0, instance.find('-'))).value_or(0);
}

bool is_lost(json::Node node) {
  for (const json::Node condition : node["status"]["conditions"]) {
    if (condition["type"].string() == "Ready") return condition["status"].string() == "Unknown";
  }
  return false;
}

Error copied(std::string_view node) {
  Error error =
      fail(Code::kUnauthorized,
           join({"another device runs with the identity of node \"", node,
                 "\": one data directory is a copy of the other. If that device is gone, this "
                 "one is admitted in about a minute. To run both, remove agent.json on the copy "
                 "and run `coracle agent --join SERVER --token TOKEN --node-name NAME` there"}));
  return with_reason(std::move(error), kIdentityCopied);
}

}  // namespace

Result<> InstanceBook::admit(const api::Object& node,
                             std::string_view identity,
                             std::string_view given,
                             std::string_view address) {
  if (given.empty()) return {};
  const std::string instance = join({identity, ".", given});
  const uint64_t number = number_of(instance, identity);
  if (instance.size() > kInstanceBytesMax || number == 0)
    return fail(Code::kBadRequest, join({kInstanceHeader, ": invalid instance ID"}));
  if (node.text().find(instance) != std::string_view::npos) return {};  // drawn: nobody else's
  auto found = nodes_.find(node.name());
  if (found == nodes_.end()) {
    if (nodes_.size() >= kNodesMax) nodes_.erase(nodes_.begin());
    found = nodes_.emplace(std::string(node.name()), Known{}).first;
  }
  Known& known = found->second;
  json::Tree tree;
  const json::Node root = node.parse(tree);
  const json::Node annotations = root["metadata"]["annotations"];
  if (const std::string_view stored = annotations[kInstanceAnnotation].string();
      stored != known.stored) {
    known.latest = known.stored = stored;
    known.address = annotations[kInstanceAddressAnnotation].string();
    known.keep_until = clock_.now() + kTimeToReport;
  }
  if (known.latest != instance &&
      (number > number_of(known.latest, identity) || may_take_over(root, known, address))) {
    known.latest = instance;
    known.address = address;
    known.keep_until = clock_.now() + kTimeToReport;
    known.refused.clear();
  }
  if (known.latest == instance) {
    keep(found->first, known);
    return {};
  }
  Error error = copied(node.name());
  if (std::exchange(known.refused, instance) == instance) return error;
  LOG(kError, "daemon: two devices use the same node identity", kv("node", node.name()),
      kv("error", error.message));
  warnings_.add(node.name(), "IdentityCopied", error.message);
  return error;
}

// Devices behind one NAT router share an address, but it is not that of their Node.
bool InstanceBook::may_take_over(json::Node node,
                                 const Known& known,
                                 std::string_view address) const {
  if (address == internal_ip(node) && (known.address.empty() || known.address == address))
    return true;
  return is_lost(node) && clock_.now() >= known.keep_until;
}

void InstanceBook::keep(std::string_view node, Known& known) {
  if (std::exchange(known.writing, true)) return;
  json::Tree tree;
  const json::Node body = tree.make_object();
  const json::Node annotations = body.object("metadata").object("annotations");
  annotations.set(kInstanceAnnotation, std::string_view(known.latest));
  annotations.set(kInstanceAddressAnnotation, std::string_view(known.address));
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, std::string(node)};
  call.body = json::write(body);
  calls_ += client_.submit(std::move(call), {this, &InstanceBook::on_answer});
}

void InstanceBook::on_answer(Result<api::ObjectRef> answer) {
  for (auto& [name, known] : nodes_)
    known.writing = false;
  if (answer) return;
  // The node's next request repeats the write, and a lost quorum is reported elsewhere.
  const Code code = answer.error().code;
  if (code == Code::kUnavailable || code == Code::kTimeout || code == Code::kNotFound) return;
  error_log_.log(clock_.now(), "daemon: cannot record the instance ID of a node", answer.error());
}

}  // namespace coracle::cluster
