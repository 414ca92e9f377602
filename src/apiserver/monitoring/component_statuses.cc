// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/monitoring/component_statuses.h"

#include "api/monitoring/component_status.h"
#include "api/selector.h"
#include "apiserver/format.h"
#include "apiserver/status.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kStoreComponent = "etcd-0";
constexpr std::string_view kComponents[] = {"controller-manager", kStoreComponent, "scheduler"};

// The scheduler and the controllers run wherever a server leads.
std::string_view component_error(store::Store& store, std::string_view name) {
  const store::Standing standing = store.membership().standing();
  if (name == kStoreComponent && store.figures().read_only)
    return "the disk of this server is full or has failed";
  if (name == kStoreComponent && standing.stalled) return "the disk of this server is stalled";
  return standing.leader == raft::kNobody ? "the servers have no leader" : "";
}

json::Node component_status(json::Tree& tree, std::string_view name, std::string_view error) {
  const json::Node object = tree.make_object();
  object.object("metadata").set("name", name);
  const json::Node condition = object.array("conditions").append_object();
  condition.set("type", "Healthy");
  condition.set("status", error.empty() ? "True" : "False");
  if (error.empty()) condition.set("message", "ok");
  if (!error.empty()) condition.set("error", error);
  return object;
}

std::string component_list(const std::vector<api::ObjectRef>& objects, Format format, Wall now) {
  std::string text;
  if (format.shape == Shape::kTable) {
    append_table_head(text, {&api::kComponentStatus, format.beta, "{}"});
  } else {
    const bool is_partial = format.shape == Shape::kPartial;
    text = join({R"({"kind":")", is_partial ? "PartialObjectMetadata" : "ComponentStatus",
                 R"(List","apiVersion":")", is_partial ? meta_version(format.beta) : "v1",
                 R"(","metadata":{},"items":[)"});
  }
  for (const api::ObjectRef& object : objects) {
    if (!text.ends_with('[')) text += ',';
    const View view{&api::kComponentStatus, object->text()};
    if (format.shape == Shape::kTable) {
      append_row(text, view, format, now);
    } else {
      append_formatted(text, view, format, now);
    }
  }
  return text + "]}\n";
}

}  // namespace

Result<Next> answer_component_statuses(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (request.verb != Verb::kGet && request.verb != Verb::kList)
    return fail(Code::kMethodNotAllowed,
                "the server does not allow this method on the requested resource");
  request.warnings.emplace_back("v1 ComponentStatus is deprecated in v1.19+");
  const Format format = TRY(negotiate(request));
  const api::LabelSelector labels = TRY(api::LabelSelector::parse(request.options.label_selector));
  const api::FieldSelector fields =
      TRY(api::FieldSelector::parse(api::kComponentStatus, request.options.field_selector));
  std::vector<api::ObjectRef> objects;
  for (const std::string_view name : kComponents) {
    json::Tree tree;
    const json::Node object = component_status(tree, name, component_error(parts.store, name));
    const bool is_wanted =
        request.name.empty() ? labels.matches({}) && fields.matches(object) : request.name == name;
    if (is_wanted) objects.push_back(TRY(api::seal(api::kComponentStatus, object, 0)));
  }
  if (request.name.empty()) {
    exchange.reply({200, {}, component_list(objects, format, parts.clock.wall())});
  } else {
    if (objects.empty()) return not_found(api::kComponentStatus.plural, request.name);
    exchange.reply({200, objects.front(), {}});
  }
  return Next::kDone;
}

}  // namespace coracle::apiserver
