// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/summary.h"

#include <algorithm>

#include "api/apply/unmanaged.h"
#include "api/skim.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "json/stored.h"

namespace coracle::controllers {
namespace {

// No built-in kind has this member.
constexpr std::string_view kReferenceEnd = R"(},"isReference":true})";

void copy(json::Node from, json::Node to, std::initializer_list<const char*> names) {
  for (const char* name : names)
    to.set(name, from[name]);
}

void copy_metadata(json::Node from, json::Node to) {
  constexpr size_t kAnnotationBytesMax = 256;
  for (const json::Node member : from) {
    if (member.key() != "annotations") to.set(member.key(), member);
  }
  for (const json::Node annotation : from["annotations"]) {
    if (annotation.string().size() <= kAnnotationBytesMax &&
        contains(annotation.key(), "kubernetes.io/"))
      to.object("annotations").set(annotation.key(), annotation);
  }
}

void copy_pod_spec(json::Node from, json::Node to) {
  copy(from, to, {"nodeName", "hostname", "subdomain", "resources"});
  if (const json::Node affinity = from["affinity"]; affinity && !from["nodeName"])
    copy(affinity, to.object("affinity"), {"nodeAffinity"});
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : from[list]) {
      const json::Node kept = to.array(list).append_object();
      copy(container, kept, {"name", "restartPolicy", "ports"});
      if (const json::Node requests = container["resources"]["requests"])
        kept.object("resources").set("requests", requests);
    }
  }
}

// A template can be most of the text, and is not even parsed.
std::string without_template(const api::Object& object) {
  const auto part = [&](std::initializer_list<std::string_view> path, std::string_view otherwise) {
    const std::string_view text = api::skim_value(object.text(), path);
    return text.empty() ? otherwise : text;
  };
  const std::string unmanaged = api::without_managers(object.text());
  return join({R"({"metadata":)",
               api::skim_value(unmanaged.empty() ? object.text() : unmanaged, {"metadata"}),
               R"(,"revision":)", part({"revision"}, "0"), R"(,"spec":{"replicas":)",
               part({"spec", "replicas"}, "1"), R"(},"status":)", part({"status"}, "{}"), "}"});
}

}  // namespace

Parsed summarize(const api::Object& object) {
  Parsed summary{reference_to(object), std::make_unique<json::Tree>(), {}, true};
  summary.node = summary.tree->make_object();
  json::Tree tree;
  json::Node from;
  if (&object.kind() == &api::kPod) {
    from = api::parse_unmanaged(object.text(), tree);
    copy_pod_spec(from["spec"], summary.node.object("spec"));
  } else {
    const Result<json::Node> parsed = json::parse_stored(tree, without_template(object));
    ASSERT(parsed);
    from = *parsed;
    copy(from, summary.node, {"spec", "revision"});
  }
  copy_metadata(from["metadata"], summary.node.object("metadata"));
  copy(from, summary.node, {"status"});
  return summary;
}

api::ObjectRef reference_to(const api::Object& object) {
  const api::Kind& kind = object.kind();
  Result<api::ObjectRef> reference = api::make_object(
      kind,
      join({R"({"kind":")", kind.name, R"(","apiVersion":")", api::group_version(kind),
            R"(","metadata":{"name":")", object.name(), R"(","namespace":")", object.ns(),
            R"(","uid":")", object.uid(), object.deleting() ? R"(","deletionTimestamp":"")" : "\"",
            kReferenceEnd}),
      object.version());
  ASSERT(reference);
  return std::move(*reference);
}

bool is_reference(const api::Object& object) {
  return !object.kind().is_custom && object.after_metadata() == kReferenceEnd;
}

Parsed read_whole(const api::State& state, const Parsed& summary) {
  const api::Object& named = *summary.ref;
  const api::ObjectRef object = state.get(named.kind(), named.ns(), named.name());
  return object ? parse(object) : Parsed();
}

// A tree's blocks are on average a quarter larger than its nodes.
void PlanMemory::hold(Parsed object, std::vector<Parsed>& list) {
  constexpr size_t kOverheadBytes = 512;
  constexpr size_t kTreeBytesMin = 2048;  // its first block
  if (is_exceeded()) return;
  used_ +=
      std::max(object.tree->bytes() / 4 * 5, kTreeBytesMin) + object.ref->bytes() + kOverheadBytes;
  list.push_back(std::move(object));
}

bool hold(const Now& now, Parsed object, std::vector<Parsed>& list) {
  if (now.memory == nullptr)
    list.push_back(std::move(object));
  else
    now.memory->hold(std::move(object), list);
  return now.memory == nullptr || !now.memory->is_exceeded();
}

}  // namespace coracle::controllers
