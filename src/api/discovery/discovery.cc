// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/discovery/discovery.h"

#include <algorithm>
#include <map>

#include "api/crd/custom_kinds.h"
#include "api/discovery/document_hash.h"
#include "api/discovery/openapi.h"
#include "api/discovery/resources.h"
#include "base/bytes.h"
#include "json/writer.h"
#include "pki/digest.h"

namespace coracle::api {
namespace {

std::string hash_of(std::string_view body) {
  DocumentHash hash;
  hash.add(body);
  return hash.text();
}

ServedDocument document(std::string_view body) {
  ServedDocument made;
  made.hash = hash_of(body);
  made.body = body;  // without the room behind it
  return made;
}

std::string joined(GroupVersion gv) {
  return gv.group.empty() ? std::string(gv.version) : join({gv.group, "/", gv.version});
}

void write_strings(json::Writer& out, std::string_view name, std::string_view joined) {
  if (joined.empty()) return;
  out.key(name);
  out.begin_array();
  for (std::string_view each : split(joined, ','))
    out.value(each);
  out.end_array();
}

using Foreign = std::vector<ForeignVersion>;

const ForeignVersion* find_foreign(const Foreign& foreign, GroupVersion gv) {
  for (const ForeignVersion& each : foreign) {
    if (each.group == gv.group && each.version == gv.version) return &each;
  }
  return nullptr;
}

// Ours and the foreign ones, those of a group side by side.
std::vector<GroupVersion> all_versions(const Foreign& foreign) {
  std::vector<GroupVersion> all = served_group_versions();
  for (const ForeignVersion& each : foreign) {
    const GroupVersion gv{each.group, each.version};
    if (std::ranges::find(all, gv) != all.end()) continue;
    const auto after = std::ranges::find_if(
        all, [&gv](const GroupVersion& other) { return other.group > gv.group; });
    all.insert(after, gv);
  }
  return all;
}

// --- Legacy: APIVersions, APIGroupList, APIGroup, APIResourceList

void write_version(json::Writer& out, GroupVersion gv) {
  out.begin_object();
  out.member("groupVersion", joined(gv));
  out.member("version", gv.version);
  out.end_object();
}

void write_group_content(json::Writer& out,
                         std::string_view group,
                         const std::vector<GroupVersion>& all) {
  const GroupVersion* preferred = nullptr;
  out.member("name", group);
  out.key("versions");
  out.begin_array();
  for (const GroupVersion& gv : all) {
    if (gv.group != group) continue;
    write_version(out, gv);
    if (preferred == nullptr) preferred = &gv;
  }
  out.end_array();
  out.key("preferredVersion");
  write_version(out, *preferred);
}

std::string api_versions(std::string_view server_address) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "APIVersions");
  out.key("versions");
  out.raw(R"(["v1"])");
  out.key("serverAddressByClientCIDRs");
  out.begin_array();
  out.begin_object();
  out.member("clientCIDR", "0.0.0.0/0");
  out.member("serverAddress", server_address);
  out.end_object();
  out.end_array();
  out.end_object();
  return text;
}

std::string group_list(const Foreign& foreign) {
  const std::vector<GroupVersion> all = all_versions(foreign);
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "APIGroupList");
  out.member("apiVersion", "v1");
  out.key("groups");
  out.begin_array();
  std::string_view last;
  for (const GroupVersion& gv : all) {
    if (gv.group == last) continue;  // the core group is empty, as `last` is at first
    out.begin_object();
    write_group_content(out, gv.group, all);
    out.end_object();
    last = gv.group;
  }
  out.end_array();
  out.end_object();
  return text;
}

std::string one_group(std::string_view group, const Foreign& foreign) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "APIGroup");
  out.member("apiVersion", "v1");
  write_group_content(out, group, all_versions(foreign));
  out.end_object();
  return text;
}

// apiserver pkg/endpoints/discovery StorageVersionHash
std::string storage_version_hash(const Kind& served) {
  const CustomKind* own = custom(served);
  const Kind& kind =
      own != nullptr && own->storage != nullptr ? *own->storage : stored_kind(served);
  return base64(pki::sha256(join({kind.group, "/", kind.version, "/", kind.name})).substr(0, 8));
}

void write_resource(json::Writer& out, const ServedResource& resource) {
  out.begin_object();
  out.member("name", resource.name);
  out.member("singularName", resource.singular);
  out.member("namespaced", resource.namespaced);
  if (resource.foreign) {
    out.member("group", resource.type.group);
    out.member("version", resource.type.version);
  }
  out.member("kind", resource.type.kind);
  write_strings(out, "verbs", resource.verbs);
  write_strings(out, "shortNames", resource.short_names);
  write_strings(out, "categories", resource.categories);
  if (resource.kind != nullptr && !resource.is_subresource() &&
      has_word(resource.verbs, ',', "create"))
    out.member("storageVersionHash", std::string_view(storage_version_hash(*resource.kind)));
  out.end_object();
}

std::string resource_list(GroupVersion gv) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "APIResourceList");
  out.member("apiVersion", "v1");
  out.member("groupVersion", joined(gv));
  out.key("resources");
  out.begin_array();
  for (const ServedResource& resource : served_resources(gv))
    write_resource(out, resource);
  out.end_array();
  out.end_object();
  return text;
}

// --- Aggregated: apidiscovery.k8s.io/v2 APIGroupDiscoveryList

void write_response_kind(json::Writer& out, const ServedResource& resource) {
  out.key("responseKind");
  out.begin_object();
  out.member("group", resource.foreign ? resource.type.group : std::string_view());
  out.member("version", resource.foreign ? resource.type.version : std::string_view());
  out.member("kind", resource.type.kind);
  out.end_object();
}

void write_subresources(json::Writer& out,
                        const std::string& parent,
                        const std::vector<ServedResource>& all) {
  bool any = false;
  for (const ServedResource& resource : all) {
    if (!resource.name.starts_with(parent + "/")) continue;
    if (!any) {
      out.key("subresources");
      out.begin_array();
      any = true;
    }
    out.begin_object();
    out.member("subresource", std::string_view(resource.name).substr(parent.size() + 1));
    write_response_kind(out, resource);
    write_strings(out, "verbs", resource.verbs);
    out.end_object();
  }
  if (any) out.end_array();
}

void write_aggregated_version(json::Writer& out, GroupVersion gv) {
  const std::vector<ServedResource> all = served_resources(gv);
  out.begin_object();
  out.member("version", gv.version);
  out.key("resources");
  out.begin_array();
  for (const ServedResource& resource : all) {
    if (resource.is_subresource()) continue;
    out.begin_object();
    out.member("resource", resource.name);
    write_response_kind(out, resource);
    out.member("scope", resource.namespaced ? "Namespaced" : "Cluster");
    out.member("singularResource", resource.singular);
    write_strings(out, "verbs", resource.verbs);
    write_strings(out, "shortNames", resource.short_names);
    write_strings(out, "categories", resource.categories);
    write_subresources(out, resource.name, all);
    out.end_object();
  }
  out.end_array();
  out.member("freshness", "Current");
  out.end_object();
}

void write_foreign_version(json::Writer& out, const ForeignVersion& foreign) {
  out.begin_object();
  out.member("version", std::string_view(foreign.version));
  out.key("resources");
  out.raw(foreign.resources.empty() ? "[]" : std::string_view(foreign.resources));
  out.member("freshness", foreign.current ? "Current" : "Stale");
  out.end_object();
}

void write_aggregated_group(json::Writer& out,
                            std::string_view group,
                            const std::vector<GroupVersion>& all,
                            const Foreign& foreign) {
  out.begin_object();
  out.key("metadata");
  out.begin_object();
  if (!group.empty()) out.member("name", group);
  out.end_object();
  out.key("versions");
  out.begin_array();
  for (const GroupVersion& gv : all) {
    if (gv.group != group) continue;
    const ForeignVersion* other = find_foreign(foreign, gv);
    if (other == nullptr) {
      write_aggregated_version(out, gv);
    } else {
      write_foreign_version(out, *other);
    }
  }
  out.end_array();
  out.end_object();
}

std::string aggregated_list(bool core, const Foreign& foreign) {
  const std::vector<GroupVersion> all = all_versions(foreign);
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "APIGroupDiscoveryList");
  out.member("apiVersion", "apidiscovery.k8s.io/v2");
  out.key("metadata");
  out.raw("{}");
  out.key("items");
  out.begin_array();
  for (size_t i = 0; i < all.size(); i++) {
    const bool first = i == 0 || all[i].group != all[i - 1].group;
    if (first && all[i].group.empty() == core)
      write_aggregated_group(out, all[i].group, all, foreign);
  }
  out.end_array();
  out.end_object();
  return text;
}

bool is_served(GroupVersion wanted) {
  for (const GroupVersion& gv : served_group_versions()) {
    if (gv == wanted) return true;
  }
  return false;
}

std::string openapi_path(GroupVersion gv) {
  return join({gv.group.empty() ? "api/" : "apis/", joined(gv)});
}

}  // namespace

class Documents::State {
 public:
  // By request path and form; the builders below make what is missing.
  std::map<std::string, ServedDocument, std::less<>> kept;
  Foreign foreign;
  std::string openapi_name;
  ServedDocument openapi;

  template <class Build>
  const ServedDocument& get(const std::string& name, Build&& build) {
    const auto found = kept.find(name);
    if (found != kept.end()) return found->second;
    return kept.emplace(name, document(build())).first->second;
  }
};

Documents::Documents() : state_(std::make_unique<State>()) {}
Documents::~Documents() = default;

const ServedDocument& Documents::legacy_api_versions(std::string_view server_address) {
  // Clients may reach the server by several names; each is a host that TLS has accepted, but do not
  // keep them all.
  constexpr std::string_view kName = "/api";
  std::string body = api_versions(server_address);
  const auto found = state_->kept.find(kName);
  if (found != state_->kept.end() && found->second.body == body) return found->second;
  return state_->kept.insert_or_assign(std::string(kName), document(std::move(body))).first->second;
}

const ServedDocument& Documents::legacy_groups() {
  return state_->get("/apis", [this] { return group_list(state_->foreign); });
}

const ServedDocument* Documents::legacy_group(std::string_view group) {
  const Foreign& foreign = state_->foreign;
  for (const GroupVersion& gv : all_versions(foreign)) {
    if (group.empty() || gv.group != group) continue;
    return &state_->get(join({"/apis/", group}), [&] { return one_group(group, foreign); });
  }
  return nullptr;
}

const ServedDocument* Documents::legacy_resources(std::string_view group, std::string_view v) {
  const GroupVersion gv{group, v};
  if (!is_served(gv)) return nullptr;
  return &state_->get(join({"/resources/", joined(gv)}), [&] { return resource_list(gv); });
}

const ServedDocument& Documents::aggregated(bool core) {
  return state_->get(core ? "aggregated /api" : "aggregated /apis",
                     [&] { return aggregated_list(core, state_->foreign); });
}

const ServedDocument& Documents::openapi_v3_index() {
  return state_->get("/openapi/v3", [this] {
    std::string text;
    json::Writer out(text);
    out.begin_object();
    out.key("paths");
    out.begin_object();
    for (const GroupVersion& gv : served_group_versions()) {
      const std::string path = openapi_path(gv);
      out.key(path);
      out.begin_object();
      out.member("serverRelativeURL",
                 join({"/openapi/v3/", path, "?hash=", hash_of(openapi_document(gv))}));
      out.end_object();
    }
    for (const ForeignVersion& each : state_->foreign) {
      if (each.openapi.empty()) continue;
      out.key(openapi_path({each.group, each.version}));
      out.begin_object();
      out.member("serverRelativeURL", std::string_view(each.openapi));
      out.end_object();
    }
    out.end_object();
    out.end_object();
    return text;
  });
}

std::string_view Documents::openapi_v2_hash() {
  const auto build = [] {
    DocumentHash hash;
    OpenApiDefinitions definitions;
    for (std::string_view text = definitions.next(); !text.empty(); text = definitions.next())
      hash.add(text);
    return hash.text();
  };
  return state_->get("/openapi/v2", build).body;
}

const ServedDocument* Documents::openapi_v3(std::string_view group, std::string_view v) {
  const GroupVersion gv{group, v};
  if (!is_served(gv)) return nullptr;
  const std::string name = openapi_path(gv);
  if (state_->openapi_name != name) {
    state_->openapi = document(openapi_document(gv));
    state_->openapi_name = name;
  }
  return &state_->openapi;
}

void Documents::use_foreign(std::vector<ForeignVersion> foreign) {
  state_->foreign = std::move(foreign);
  forget();
}

void Documents::forget() {
  state_->kept.clear();
  forget_openapi();
}

void Documents::forget_openapi() {
  state_->openapi = ServedDocument();
  state_->openapi_name.clear();
}

}  // namespace coracle::api
