// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/managed_entries.h"

#include <algorithm>

namespace coracle::apiserver {

// apiserver pkg/endpoints/handlers/create.go managerOrUserAgent
std::string manager_of(const Request& request) {
  constexpr size_t kManagerBytesMax = 128;
  if (!request.options.field_manager.empty()) return request.options.field_manager;
  std::string_view agent = request.http.header("user-agent");
  agent = agent.substr(0, std::min(agent.find('/'), kManagerBytesMax));
  if (!agent.empty()) return std::string(agent);
  if (!request.user.node().empty()) return "kubelet";
  if (!request.http.path.empty()) return "unknown";
  const std::string_view component = request.user.name;  // in process: system:kube-scheduler
  if (component == "system:apiserver") return "kube-apiserver";
  return std::string(component.substr(component.find(':') + 1));
}

api::ManagedEntry own_entry(const Request& request, const char* operation) {
  return {manager_of(request),
          operation,
          api::group_version(*request.kind),
          std::string(api::subresource_name(request.subresource)),
          {},
          {}};
}

bool is_same_owner(const api::ManagedEntry& a, const api::ManagedEntry& b) {
  return a.manager == b.manager && a.operation == b.operation && a.subresource == b.subresource;
}

Entries stored_entries(Request& request) {
  const json::Node metadata = request.old["metadata"];
  Entries entries = api::read_managed(request.owners, metadata);
  json::Node noted = metadata["managedFields"].first();
  for (api::ManagedEntry& entry : entries) {
    entry.noted = noted["fieldsV1"];
    noted = noted.next();
    for (const TranslatedEntry& known : request.translated) {
      if (!is_same_owner(entry, known.stored) || entry.api_version != known.stored.api_version)
        continue;
      entry.api_version = api::group_version(*request.kind);
      entry.own(known.fields);
      break;
    }
  }
  return entries;
}

void take_own(Entries& entries, api::ManagedEntry& own) {
  for (const api::ManagedEntry& entry : entries) {
    if (is_same_owner(entry, own)) own = entry;
  }
  std::erase_if(entries, [&](const auto& entry) { return is_same_owner(entry, own); });
}

api::FieldSet without_status(Arena& arena, const api::FieldSet& fields) {
  const api::FieldSet* status = fields.find("f:status");
  if (status == nullptr) return fields;
  const api::FieldStep step{"f:status", *status};
  return api::subtract(arena, fields, {&step, 1});
}

void forget_hollow(Entries& entries) {
  std::erase_if(entries, [](const api::ManagedEntry& entry) { return entry.fields.empty(); });
}

}  // namespace coracle::apiserver
