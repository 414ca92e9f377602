// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/admission_review.h"

#include <algorithm>

#include "api/discovery/resources.h"
#include "api/schema/processing.h"
#include "apiserver/rest/deletion.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "client/answer.h"
#include "http/message.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

bool deletes(const Inquiry& inquiry) {
  return inquiry.operation == "DELETE";
}

struct Triple {
  std::string_view group;
  std::string_view version;
  std::string_view last;  // a kind or a resource
};

void write_triple(json::Writer& out, std::string_view key, std::string_view last, Triple what) {
  out.key(key);
  out.begin_object();
  out.member("group", what.group);
  out.member("version", what.version);
  out.member(last, what.last);
  out.end_object();
}

Triple kind_of(const Request& request, const api::Kind& as) {
  if (!carries_object(request)) {
    const std::string name = join({as.plural, "/", request.subresource_text});
    for (const api::ServedResource& each : api::served_resources({as.group, as.version})) {
      if (each.name == name) return {each.type.group, each.type.version, each.type.kind};
    }
  }
  return {as.group, as.version, as.name};
}

void write_coordinates(json::Writer& out, const Request& request, const api::Kind& as) {
  const std::string_view subresource = request.subresource_text;
  const api::Kind& spoken = requested_resource(request);
  write_triple(out, "kind", "kind", kind_of(request, as));
  write_triple(out, "resource", "resource", {as.group, as.version, as.plural});
  if (!subresource.empty()) out.member("subResource", subresource);
  write_triple(out, "requestKind", "kind", kind_of(request, spoken));
  write_triple(out, "requestResource", "resource", {spoken.group, spoken.version, spoken.plural});
  if (!subresource.empty()) out.member("requestSubResource", subresource);
}

void write_words(json::Writer& out, std::string_view key, const std::vector<std::string>& words) {
  out.key(key);
  out.begin_array();
  for (const std::string& word : words)
    out.value(std::string_view(word));
  out.end_array();
}

void write_user(json::Writer& out, const User& user) {
  out.key("userInfo");
  out.begin_object();
  out.member("username", std::string_view(user.name));
  if (!user.uid.empty()) out.member("uid", std::string_view(user.uid));
  if (!user.groups.empty()) write_words(out, "groups", user.groups);
  json::Tree tree;
  const json::Node extra = tree.make_object();
  for (const auto& [key, value] : user.all_extra())
    extra.array(key).append(std::string_view(value));
  if (extra.first()) {
    out.key("extra");
    out.raw(json::write(extra));
  }
  out.end_object();
}

// With what upstream fills in before admission: a Pod's grace period, a Namespace's uid.
void write_delete_options(json::Writer& out, const Request& request) {
  DeleteOptions options = request.deletion;
  if (request.kind == &api::kPod && !request.stored->deleting())
    options.grace_seconds = pod_grace(options, request.old);
  if (request.kind == &api::kNamespace && options.uid.empty()) options.uid = request.stored->uid();
  if (options.orphan_dependents) out.member("orphanDependents", *options.orphan_dependents);
  if (options.grace_seconds) out.member("gracePeriodSeconds", *options.grace_seconds);
  if (!options.propagation.empty())
    out.member("propagationPolicy", std::string_view(options.propagation));
  if (options.uid.empty() && options.resource_version.empty()) return;
  out.key("preconditions");
  out.begin_object();
  if (!options.uid.empty()) out.member("uid", std::string_view(options.uid));
  if (!options.resource_version.empty())
    out.member("resourceVersion", std::string_view(options.resource_version));
  out.end_object();
}

void write_options(json::Writer& out, const Request& request, const Inquiry& inquiry) {
  out.key("options");
  if (inquiry.operation == "CONNECT") return out.null();
  out.begin_object();
  out.member("kind", deletes(inquiry)                ? "DeleteOptions"
                     : inquiry.operation == "CREATE" ? "CreateOptions"
                                                     : "UpdateOptions");
  out.member("apiVersion", "meta.k8s.io/v1");
  if (request.options.dry_run) write_words(out, "dryRun", {"All"});
  if (!request.options.field_manager.empty())
    out.member("fieldManager", std::string_view(request.options.field_manager));
  for (const auto& [name, value] : http::parse_query(request.http.query)) {
    if (name != "fieldValidation" || value.empty() || deletes(inquiry)) continue;
    out.member(name, std::string_view(value));
    break;
  }
  if (deletes(inquiry)) write_delete_options(out, request);
  out.end_object();
}

}  // namespace

std::string_view operation_of(const Request& request) {
  if (request.connects()) return "CONNECT";
  if (request.verb == Verb::kDelete) return "DELETE";
  if (request.verb == Verb::kCreate || request.creating()) return "CREATE";
  return "UPDATE";
}

std::string_view reviewed_name(const Request& request) {
  return request.of_collection ? std::string_view() : request.name;
}

void write_attributes(json::Writer& out, const Request& request, const Inquiry& inquiry) {
  out.member("uid", std::string_view(inquiry.uid));
  write_coordinates(out, request, *inquiry.as);
  if (const std::string_view name = reviewed_name(request); !name.empty()) out.member("name", name);
  // Upstream tells the name of a Namespace twice.
  const bool is_namespace = request.kind == &api::kNamespace && !request.generated_name;
  const std::string& ns = is_namespace ? request.name : request.ns;
  if (!ns.empty()) out.member("namespace", std::string_view(ns));
  out.member("operation", inquiry.operation);
  write_user(out, request.user);
  out.member("dryRun", request.options.dry_run);
  write_options(out, request, inquiry);
}

std::string write_review(Request& request, const Inquiry& inquiry, std::string_view object) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("kind", "AdmissionReview");
  out.member("apiVersion", "admission.k8s.io/v1");
  out.key("request");
  out.begin_object();
  write_attributes(out, request, inquiry);
  const std::string old = old_object_of(request, inquiry);
  out.key("object");
  out.raw(object.empty() ? "null" : object);
  out.key("oldObject");
  out.raw(old.empty() ? "null" : std::string_view(old));
  out.end_object();
  out.end_object();
  return text;
}

Result<Verdict> read_verdict(json::Tree& tree, const Heard& heard, std::string_view uid) {
  if (heard.status != 200) return client::read_error(heard.status, heard.body);
  const auto bad = [](std::initializer_list<std::string_view> words) {
    return fail(Code::kInternal, join({"received invalid webhook response: ", join(words)}));
  };
  const Result<json::Node> root = tree.parse(heard.body);
  if (!root) return bad({root.error().message});
  const std::string_view kind = (*root)["kind"].string();
  const std::string_view version = (*root)["apiVersion"].string();
  Verdict verdict{(*root)["response"], {}};
  if (!verdict.response.is_object()) return bad({"webhook response was absent"});
  if (const std::string_view said = verdict.response["uid"].string(); said != uid)
    return bad({"expected response.uid=\"", uid, "\", got \"", said, "\""});
  if (kind != "AdmissionReview" || version != "admission.k8s.io/v1") {
    return bad({"expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got ",
                version, ", Kind=", kind});
  }
  const std::string_view patch = verdict.response["patch"].string();
  const std::string_view type = verdict.response["patchType"].string();
  if (patch.empty() && type.empty()) return verdict;
  if (type.empty()) return bad({"webhook returned response.patch but not response.patchType"});
  if (patch.empty()) return bad({"webhook returned response.patchType but not response.patch"});
  if (type != "JSONPatch") return bad({"webhook returned invalid response.patchType of ", type});
  std::optional<std::string> decoded = from_base64(patch);
  if (!decoded) return bad({"response.patch is not base64"});
  verdict.patch = std::move(*decoded);
  return verdict;
}

// apiserver pkg/admission/plugin/webhook/errors ToStatusErr
Error denial(Request& request, std::string_view webhook, json::Node status) {
  const auto code = static_cast<int>(std::clamp<int64_t>(status["code"].integer(), 400, 599));
  Error error = client::read_error(code, status ? json::write(status) : "{}");
  error.causes.clear();  // Clients get them with the Status. In process they would pass for ours.
  std::string_view why = status["message"].string();
  if (why.empty()) why = status["reason"].string();
  error.message = join({"admission webhook \"", webhook, "\" denied the request",
                        why.empty() ? " without explanation" : ": ", why});
  json::Tree tree;
  const json::Node passed = tree.make_object();
  passed.set("kind", "Status");
  passed.set("apiVersion", "v1");
  passed.object("metadata");
  passed.set("status", "Failure");
  passed.set("message", std::string_view(error.message));
  for (const char* name : {"reason", "details"})
    passed.set(name, status[name]);
  passed.set("code", code);
  if (!api::check_fields(*api::find_body_message("v1", "Status"), passed)) return error;
  request.denial = Denial{json::write(passed), code};
  return with_reason(std::move(error), kWebhookDenial);
}

}  // namespace coracle::apiserver
