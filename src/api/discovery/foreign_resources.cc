// SPDX-License-Identifier: GPL-2.0-or-later
// From the APIResourceList of another server to what aggregated discovery says.
#include "api/discovery/discovery.h"
#include "base/bytes.h"
#include "json/writer.h"

namespace coracle::api {
namespace {

void write_foreign_kind(json::Writer& out, json::Node resource) {
  out.key("responseKind");
  out.begin_object();
  for (const char* name : {"group", "version", "kind"})
    out.member(name, resource[name].string());
  out.end_object();
  out.key("verbs");
  out.raw(resource["verbs"] ? json::write(resource["verbs"]) : "[]");
}

void write_foreign_subresources(json::Writer& out, json::Node all, std::string_view parent) {
  out.key("subresources");
  out.begin_array();
  for (const json::Node each : all) {
    const std::string_view name = each["name"].string();
    if (!name.starts_with(join({parent, "/"}))) continue;
    out.begin_object();
    out.member("subresource", name.substr(parent.size() + 1));
    write_foreign_kind(out, each);
    out.end_object();
  }
  out.end_array();
}

}  // namespace

std::string aggregated_resources(json::Node resources) {
  std::string text;
  json::Writer out(text);
  out.begin_array();
  for (const json::Node each : resources) {
    const std::string_view name = each["name"].string();
    if (name.find('/') != std::string_view::npos) continue;
    out.begin_object();
    out.member("resource", name);
    write_foreign_kind(out, each);
    out.member("scope", each["namespaced"].boolean() ? "Namespaced" : "Cluster");
    out.member("singularResource", each["singularName"].string());
    for (const char* list : {"shortNames", "categories"}) {
      if (each[list].size() == 0) continue;
      out.key(list);
      out.raw(json::write(each[list]));
    }
    write_foreign_subresources(out, resources, name);
    out.end_object();
  }
  out.end_array();
  return text;
}

}  // namespace coracle::api
