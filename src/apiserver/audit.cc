// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/audit.h"

#include "apiserver/auth/tokens.h"
#include "base/bytes.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kTextBytesMax = 512;  // of what a client may make as long as it likes

void write_user(json::Writer& out, const User& user) {
  out.key("user");
  out.begin_object();
  if (!user.name.empty()) out.member("username", std::string_view(user.name));
  if (!user.uid.empty()) out.member("uid", std::string_view(user.uid));
  out.key("groups");
  out.begin_array();
  for (const std::string& group : user.groups)
    out.value(std::string_view(group));
  out.end_array();
  out.end_object();
}

void write_object_ref(json::Writer& out, const Request& request) {
  if (request.resource.empty()) return;
  out.key("objectRef");
  out.begin_object();
  const std::pair<std::string_view, std::string_view> members[] = {
      {"resource", request.resource},  {"namespace", request.ns},
      {"name", request.name},          {"apiGroup", request.group},
      {"apiVersion", request.version}, {"subresource", request.subresource_text}};
  for (const auto& [name, value] : members) {
    if (!value.empty()) out.member(name, value.substr(0, kTextBytesMax));
  }
  if (request.stored) out.member("uid", request.stored->uid());
  out.end_object();
}

}  // namespace

bool is_audited(const Request& request) {
  if (request.kind == &api::kLease || request.kind == &api::kEvent) return false;
  using Name = api::Subresource;
  const bool streams = request.subresource == Name::kExec || request.subresource == Name::kAttach ||
                       request.subresource == Name::kPortForward;
  const std::string& method = request.http.method;
  return streams || (method != "GET" && method != "HEAD");
}

std::string audit_line(const Request& request, const AuditFacts& facts, port::Random& random) {
  const std::string& query = request.http.query;
  const std::string uri = query.empty() ? request.http.path : join({request.http.path, "?", query});
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "Event");
  out.member("apiVersion", "audit.k8s.io/v1");
  out.member("level", "Metadata");
  out.member("auditID", make_uuid(random));
  out.member("stage", "ResponseComplete");
  out.member("requestURI", std::string_view(uri).substr(0, kTextBytesMax));
  out.member("verb", verb_name(request.verb));
  write_user(out, request.user);
  out.key("sourceIPs");
  out.begin_array();
  out.value(std::string_view(request.http.peer_address));
  out.end_array();
  out.member("userAgent", request.http.header("user-agent").substr(0, kTextBytesMax));
  write_object_ref(out, request);
  out.key("responseStatus");
  out.begin_object();
  out.key("metadata");
  out.raw("{}");
  out.member("code", int64_t{facts.code});
  out.end_object();
  if (!request.annotations.empty()) {
    out.key("annotations");
    out.begin_object();
    for (const auto& [key, value] : request.annotations)
      out.member(key, std::string_view(value));
    out.end_object();
  }
  out.member("requestReceivedTimestamp", rfc3339_micro(facts.received));
  out.member("stageTimestamp", rfc3339_micro(facts.now));
  out.end_object();
  text += '\n';
  return text;
}

}  // namespace coracle::apiserver
