// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/api_session.h"

#include "base/ip.h"
#include "cli/io/pause.h"
#include "cli/remote/user_kubeconfig.h"
#include "json/tree.h"

namespace coracle::cli {

namespace {

constexpr size_t kAnswerBytesMax = 64 * 1024 * 1024;

}  // namespace

ApiSession::ApiSession(port_linux::Machine& machine)
    : machine_(machine),
      call_(machine, kAnswerBytesMax) {}

Result<std::unique_ptr<ApiSession>> ApiSession::open(port_linux::Machine& machine,
                                                     const Config& config) {
  const UserKubeconfig kubeconfig = TRY(read_user_kubeconfig(machine.disk(), config));
  http::TlsClientOptions options;
  options.ca_pem = kubeconfig.ca_pem;
  options.certificate_pem = kubeconfig.client.certificate_pem;
  options.key_pem = kubeconfig.client.key_pem;
  options.server_name = kubeconfig.server_name;
  std::unique_ptr<ApiSession> session = TRY(open(machine, kubeconfig.server, options));
  if (!kubeconfig.token.empty()) session->authorization_ = "Bearer " + kubeconfig.token;
  session->certificate_pem_ = options.certificate_pem;
  session->default_namespace_ = kubeconfig.default_namespace;
  return session;
}

Result<std::unique_ptr<ApiSession>> ApiSession::open(port_linux::Machine& machine,
                                                     const port::Endpoint& server,
                                                     const http::TlsClientOptions& options) {
  std::unique_ptr<ApiSession> session(new ApiSession(machine));
  TRY(session->call_.connect(server, options));
  session->server_ = server;
  http::TlsClientOptions for_streams = options;
  for_streams.ignore_dates = true;  // as in ApiCall
  session->tls_ = TRY(http::make_tls_client(for_streams, machine.random()));
  return session;
}

std::unique_ptr<http::Client> ApiSession::new_client() {
  return std::make_unique<http::Client>(machine_.clock(), machine_.network(), server_, tls_);
}

http::Request ApiSession::new_request(std::string_view method, std::string path) const {
  http::Request request;
  request.method = method;
  request.path = std::move(path);
  request.headers = {{"accept", "application/json, */*"}, {"content-type", "application/json"}};
  if (!authorization_.empty()) request.headers.push_back({"authorization", authorization_});
  return request;
}

std::string ApiSession::url() const {
  return "https://" + host_and_port(server_.host, server_.port);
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

Result<std::string> ApiSession::ask(http::Request request) {
  if (!authorization_.empty() && request.header("authorization").empty())
    request.headers.push_back({"authorization", authorization_});
  pause(machine_, {});  // The loop's time has stood still since it last ran.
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
