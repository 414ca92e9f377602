// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/api_session.h"

#include "base/bytes.h"
#include "base/ip.h"
#include "json/tree.h"

namespace coracle::cli {

namespace {

constexpr size_t kAnswerBytesMax = 64 * 1024 * 1024;

Result<std::string> inline_pem(json::Node holder, std::string_view name) {
  auto pem = from_base64(holder[name].string());
  if (!pem || pem->empty()) return fail(Code::kBadRequest, join({"kubeconfig: missing ", name}));
  return std::move(*pem);
}

Result<port::Endpoint> server_endpoint(std::string_view url) {
  constexpr std::string_view kScheme = "https://";
  if (!url.starts_with(kScheme))
    return fail(Code::kBadRequest, "kubeconfig: server is not an https:// URL");
  url.remove_prefix(kScheme.size());
  url = url.substr(0, url.find('/'));
  const std::optional<HostPort> server = parse_host_port(url, 443);
  if (!server) return fail(Code::kBadRequest, "kubeconfig: invalid host or port in the server URL");
  return port::Endpoint{server->host, server->port};
}

}  // namespace

ApiSession::ApiSession(port_linux::Machine& machine)
    : machine_(machine),
      call_(machine, kAnswerBytesMax) {}

Result<std::unique_ptr<ApiSession>> ApiSession::open(port_linux::Machine& machine,
                                                     const std::string& kubeconfig_path) {
  const Result<std::string> text = machine.disk().read_file(kubeconfig_path);
  if (!text)
    return fail(
        text.error().code,
        join({text.error().message,
              "; a server writes this file when it starts; use --kubeconfig for another one"}));
  json::Tree tree;
  const json::Node root = TRY(tree.parse_yaml(*text).with(kubeconfig_path));
  const json::Node cluster = root["clusters"].at(0)["cluster"];
  const json::Node user = root["users"].at(0)["user"];
  const port::Endpoint server = TRY(server_endpoint(cluster["server"].string()));
  http::TlsClientOptions options;
  options.ca_pem = TRY(inline_pem(cluster, "certificate-authority-data"));
  options.certificate_pem = TRY(inline_pem(user, "client-certificate-data"));
  options.key_pem = TRY(inline_pem(user, "client-key-data"));
  options.server_name = server.host;
  return open(machine, server, options);
}

Result<std::unique_ptr<ApiSession>> ApiSession::open(port_linux::Machine& machine,
                                                     const port::Endpoint& server,
                                                     const http::TlsClientOptions& options) {
  std::unique_ptr<ApiSession> session(new ApiSession(machine));
  TRY(session->call_.connect(server, options));
  session->server_ = server;
  session->tls_ = options;
  session->tls_.ignore_dates = true;  // as in ApiCall
  return session;
}

Result<std::unique_ptr<http::Client>> ApiSession::new_client() {
  auto context = TRY(http::make_tls_client(tls_, machine_.random()));
  return std::make_unique<http::Client>(machine_.clock(), machine_.network(), server_,
                                        std::move(context));
}

Result<std::string> ApiSession::get(const std::string& path,
                                    const std::string& query,
                                    const std::string& accept) {
  http::Request request;
  request.method = "GET";
  request.path = path;
  request.query = query;
  request.headers = {{"accept", accept}};
  return ask(request);
}

Result<std::string> ApiSession::ask(const http::Request& request) {
  cluster::ApiResponse response;
  call_.send(request, [&](cluster::ApiResponse received) {
    response = std::move(received);
    machine_.stop();
  });
  machine_.run();
  status_ = response.status;
  return std::move(response.body);
}

}  // namespace coracle::cli
