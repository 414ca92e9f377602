// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/report/node_warnings.h"

#include <algorithm>

#include "base/bytes.h"
#include "json/tree.h"
#include "json/utf8.h"

namespace coracle::cluster {

namespace {

constexpr size_t kWarningsMax = 32;
constexpr size_t kEventMessageBytesMax = 1024;

}  // namespace

std::string report_text(std::string_view message) {
  std::string text(json::utf8_prefix(message, kEventMessageBytesMax));
  if (!json::is_utf8(text))
    std::ranges::replace_if(
        text, [](unsigned char c) { return c >= 0x80; }, '?');
  return text;
}

void NodeWarnings::add(std::string_view node, std::string_view reason, std::string_view message) {
  if (waiting_.size() >= kWarningsMax) return;
  serial_ = std::max(serial_ + 1, clock_.wall().ns);
  const std::string name = join({node, ".", std::to_string(serial_)});
  const std::string now = rfc3339(clock_.wall());
  json::Tree tree;
  const json::Node event = tree.make_object();
  event.set("kind", "Event");
  event.set("apiVersion", "v1");
  event.object("metadata").set("name", std::string_view(name));
  event.object("metadata").set("namespace", "default");
  const json::Node about = event.object("involvedObject");
  about.set("kind", "Node");
  about.set("name", node);
  about.set("uid", node);  // as the kubelet's, which `kubectl describe node` looks for
  event.set("type", "Warning");
  event.set("reason", reason);
  event.set("message", report_text(message));
  event.set("firstTimestamp", std::string_view(now));
  event.set("lastTimestamp", std::string_view(now));
  event.set("count", 1);
  event.object("source").set("component", "coracle");
  api::Call& call = waiting_.emplace_back();
  call.key = {&api::kEvent, "default", name};
  call.body = json::write(event);
  writer_.schedule();
}

void NodeWarnings::send_first() {
  if (!waiting_.empty()) writer_.submit(waiting_.front(), {this, &NodeWarnings::on_answer});
}

void NodeWarnings::on_answer(Result<api::ObjectRef> answer) {
  const bool is_done = answer || answer.error().code == Code::kAlreadyExists ||
                       answer.error().code == Code::kInvalid ||
                       answer.error().code == Code::kBadRequest;

  if (is_done) waiting_.pop_front();
}

std::unique_ptr<NodeWarnings> warn_about_skipped_keys(api::Client& client,
                                                      port::Clock& clock,
                                                      const Config& config) {
  if (config.skipped.empty()) return nullptr;
  auto warnings = std::make_unique<NodeWarnings>(client, clock);
  for (const std::string& why : config.skipped)
    warnings->add(config.node_name, "ConfigurationIgnored", why);
  return warnings;
}

}  // namespace coracle::cluster
