// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/connect_options.h"

#include "api/meta.h"
#include "base/bytes.h"
#include "streams/agent_sessions.h"

namespace coracle::apiserver {
namespace {

constexpr api::Field kExecFields[] = {
    api::kKindField,           api::kApiVersionField,
    api::boolean("stdin", 1),  api::boolean("stdout", 2),
    api::boolean("stderr", 3), api::boolean("tty", 4),
    api::text("container", 5), api::list_of("command", 6, api::Type::kString)};
constexpr api::Field kPortForwardFields[] = {api::kKindField, api::kApiVersionField,
                                             api::list_of("ports", 1, api::Type::kInt32)};
constexpr api::Field kProxyFields[] = {api::kKindField, api::kApiVersionField,
                                       api::text("path", 1)};

constexpr api::Message kExecOptions{"ExecOptions", kExecFields, ""};
constexpr api::Message kAttachOptions{"AttachOptions",
                                      std::span(kExecFields).first(std::size(kExecFields) - 1), ""};
constexpr api::Message kPortForwardOptions{"PortForwardOptions", kPortForwardFields, ""};
constexpr api::Message kProxyOptions{"ProxyOptions", kProxyFields, ""};

// By the parser that carries the request out, so that admission sees what will happen.
void decode_command(const Request& request, json::Node options) {
  const std::string& query = request.http.query;
  const api::PodCommand command = streams::read_command(query);
  if (command.input) options.set("stdin", true);
  if (command.output) options.set("stdout", true);
  // A terminal turns stderr off, but only after admission.
  if (streams::read_command(query + "&tty=0").error) options.set("stderr", true);
  if (command.terminal) options.set("tty", true);
  if (!command.container.empty()) options.set("container", std::string_view(command.container));
  if (request.subresource != api::Subresource::kExec) return;
  for (const std::string& word : command.words)
    options.array("command").append(std::string_view(word));
}

}  // namespace

const api::Message& connect_options_message(const Request& request) {
  if (request.target == Target::kProxy) return kProxyOptions;
  if (request.subresource == api::Subresource::kExec) return kExecOptions;
  return request.subresource == api::Subresource::kAttach ? kAttachOptions : kPortForwardOptions;
}

void decode_connect_options(Request& request) {
  const api::Message& message = connect_options_message(request);
  const json::Node options = request.body = request.body_tree.make_object();
  options.set("kind", join({request.kind->name, message.definition}));
  options.set("apiVersion", "v1");
  if (&message == &kProxyOptions) {
    if (const std::string path = proxy_path(request); !path.empty()) options.set("path", path);
  } else if (&message != &kPortForwardOptions) {
    decode_command(request, options);
  } else if (const auto ports = streams::read_ports(request.http.query); ports) {
    for (const uint16_t port : *ports)
      options.array("ports").append(int64_t{port});
  }
}

std::string stream_query(const Request& request) {
  if (!request.patched) return request.http.query;
  std::string query;
  const auto add = [&query](std::string_view name, json::Node value) {
    const std::string text = value.is_string() ? std::string(value.string()) : json::write(value);
    query += join({query.empty() ? "" : "&", name, "=", http::percent_encode(text)});
  };
  for (const json::Node option : request.body) {
    if (option.key() == "kind" || option.key() == "apiVersion") continue;
    if (!option.is_array()) add(option.key(), option);
    for (const json::Node item : option)
      add(option.key(), item);
  }
  return query;
}

std::string_view proxy_prefix(const Request& request) {
  const std::string_view path = request.http.path;
  const std::string own = join({"/", request.resource, "/", request.name, "/proxy"});
  return path.substr(0, path.find(own) + own.size());
}

std::string proxy_path(const Request& request) {
  if (!request.patched) return request.http.path.substr(proxy_prefix(request).size());
  const std::string_view path = request.body["path"].string();
  return join({path.starts_with('/') ? "" : "/", path});
}

}  // namespace coracle::apiserver
