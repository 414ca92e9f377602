// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/network_view.h"

#include "api/object.h"
#include "api/pod/pod_phase.h"
#include "api/skim.h"

namespace coracle::api {
namespace {

void copy_named_ports(json::Node container, json::Node spec) {
  for (const json::Node port : container["ports"]) {
    if (port["name"].string().empty()) continue;
    const json::Node containers = spec.array("containers");
    const json::Node all = containers.size() == 0 ? containers.append_object() : containers.first();
    const json::Node copy = all.array("ports").append_object();
    for (const std::string_view member : {"name", "containerPort", "protocol"})
      copy.set(member, port[member]);
  }
}

}  // namespace

std::string network_view(const Kind& kind, std::string_view text) {
  json::Tree whole;
  const Result<json::Node> parsed = whole.parse(text);
  const json::Node from = parsed ? *parsed : json::Node();
  json::Tree tree;
  const json::Node view = tree.make_object();
  for (const std::string_view member : {"name", "namespace", "labels"})
    view.object("metadata").set(member, from["metadata"][member]);
  if (&kind != &kPod) return normal_text(kind, view);
  const json::Node spec = from["spec"];
  view.object("spec").set("nodeName", spec["nodeName"]);
  for (const json::Node container : spec["containers"])
    copy_named_ports(container, view["spec"]);
  for (const json::Node container : spec["initContainers"]) {
    if (container["restartPolicy"].string() == "Always") copy_named_ports(container, view["spec"]);
  }
  // The address of a Pod that has ended may already be another's.
  if (!spec["hostNetwork"].boolean() && !has_ended(from))
    view.object("status").set("podIPs", from["status"]["podIPs"]);
  return normal_text(kind, view);
}

bool is_policy_peer(const Kind& kind, std::string_view view) {
  return &kind != &kPod || skim_value(view, {"status", "podIPs"}).starts_with("[{");
}

}  // namespace coracle::api
