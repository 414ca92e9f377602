// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/support/object_collection.h"

#include "base/bytes.h"
#include "cli/io/status_device.h"
#include "cli/remote/paged_list.h"

namespace coracle::cli {

namespace {

// Secrets are read only to search for their values. Custom resources are left out, because any of
// their fields may hold a credential.
constexpr std::pair<std::string_view, std::string_view> kBundleResources[] = {
    {"/api/v1",
     "nodes pods persistentvolumeclaims persistentvolumes services namespaces resourcequotas "
     "events "
     "configmaps secrets"},
    {"/apis/apps/v1", "deployments replicasets statefulsets daemonsets"},
    {"/apis/batch/v1", "jobs cronjobs"},
    {"/apis/discovery.k8s.io/v1", "endpointslices"},
    {"/apis/networking.k8s.io/v1", "networkpolicies ingresses"},
    {"/apis/policy/v1", "poddisruptionbudgets"},
    {"/apis/storage.k8s.io/v1", "storageclasses"},
    {"/apis/admissionregistration.k8s.io/v1",
     "validatingwebhookconfigurations mutatingwebhookconfigurations"},
    {"/apis/coracle.io/v1", "updateplans"},
};

struct CollectedResource {
  std::string_view name;
  std::vector<std::string> objects = {};
};

Result<> read_resource(ApiSession& session,
                       const std::string& path,
                       Redactor& redactor,
                       CollectedResource& into) {
  for (PagedList list(session, {.path = path, .may_be_stale = true}); TRY(list.next());) {
    for (const json::Node object : list.items()) {
      redactor.remove_values(into.name, object);
      into.objects.push_back(json::write(object));
    }
  }
  return {};
}

std::string reason_and_message(json::Node holder, std::string_view otherwise) {
  return join({holder["reason"].string(otherwise), " ", holder["message"].string()});
}

// Empty if there is none.
std::string status_problem(std::string_view resource, json::Node status) {
  const std::string_view phase = status["phase"].string();
  if (phase == "Succeeded" || resource == "replicasets") return {};
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::Node container : status[list]) {
      if (const json::Node waiting = container["state"]["waiting"])
        return reason_and_message(waiting, "Waiting");
    }
  }
  if (has_word("Failed Lost Stopped", ' ', phase)) return reason_and_message(status, phase);
  for (const json::Node condition : status["conditions"]) {
    const std::string_view type = condition["type"].string();
    const std::string_view bad_types = condition["status"].string() == "True"
                                           ? "Failed ReplicaFailure"
                                           : "PodScheduled Ready Available Progressing Replicated";
    if (has_word(bad_types, ' ', type)) return reason_and_message(condition, join({"not ", type}));
  }
  return phase == "Pending" ? "Pending" : "";
}

void report_object(Bundle& bundle, std::string_view resource, json::Node object) {
  const std::string_view ns = object["metadata"]["namespace"].string();
  const std::string_view name = object["metadata"]["name"].string();
  const std::string subject =
      join({resource.substr(0, resource.size() - 1), " ", ns, ns.empty() ? "" : "/", name});
  if (resource == "nodes") {
    const std::string lines = node_problems(object);
    for (const std::string_view line : split(lines, '\n')) {
      if (!line.empty()) bundle.report(Bundle::kProblems, subject, line.substr(line.find(':') + 1));
    }
  } else if (object["reason"].string() == "DaemonError") {
    bundle.report(Bundle::kProblems, join({"node ", object["involvedObject"]["name"].string()}),
                  object["message"].string());
  } else if (const std::string problem = status_problem(resource, object["status"]);
             !problem.empty()) {
    bundle.report(ns.empty() ? Bundle::kProblems : Bundle::kWorkloads, subject, problem);
  }
}

}  // namespace

std::set<std::string> collect_objects(ApiSession& session, Bundle& bundle) {
  std::vector<CollectedResource> resources;
  int timeouts = 0;
  for (const auto& [prefix, names] : kBundleResources) {
    for (const std::string_view name : split(names, ' ')) {
      resources.push_back({name});
      const Result<> read = timeouts < 2 ? read_resource(session, join({prefix, "/", name}),
                                                         bundle.redactor(), resources.back())
                                         : fail(Code::kUnavailable, "the server does not answer");
      timeouts = session.status() == 0 ? timeouts + 1 : 0;
      if (!read && session.status() != 404)  // An older release lacks some kinds.
        bundle.report(
            Bundle::kNotCollected,
            name == "secrets" ? "messages were not searched for the values of Secrets" : name,
            read.error().message);
      if (name == "secrets") resources.pop_back();
    }
  }
  std::set<std::string> nodes;
  for (const CollectedResource& resource : resources) {
    std::string file;
    for (const std::string& text : resource.objects) {
      json::Tree tree;
      if (!tree.parse(text)) continue;
      bundle.redactor().scrub_messages(tree.root());
      report_object(bundle, resource.name, tree.root());
      if (resource.name == "nodes") nodes.emplace(tree.root()["metadata"]["name"].string());
      file += "---\n" + json::write_yaml(tree.root());
    }
    if (!file.empty()) bundle.add_file(join({"objects/", resource.name, ".yaml"}), file);
  }
  return nodes;
}

}  // namespace coracle::cli
