// SPDX-License-Identifier: GPL-2.0-or-later
// One question at a time to a running server, for the command line: reads a kubeconfig, waits for
// each answer.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "cluster/api_call.h"
#include "config/config.h"
#include "port/linux/machine.h"

namespace coracle::cli {

class ApiSession {
 public:
  // With the kubeconfig, context and server that `config` names; see remote/user_kubeconfig.h.
  static Result<std::unique_ptr<ApiSession>> open(port_linux::Machine& machine,
                                                  const Config& config);
  // Without a kubeconfig: `tls` says whom to believe and who asks.
  static Result<std::unique_ptr<ApiSession>> open(port_linux::Machine& machine,
                                                  const port::Endpoint& server,
                                                  const http::TlsClientOptions& tls);

  // The body of a 2xx; the server's message otherwise. kUnavailable after 10 s.
  Result<std::string> get(const std::string& path,
                          const std::string& query = {},
                          const std::string& accept = "application/json");
  Result<std::string> ask(http::Request request);
  int status() const { return status_; }       // of the last answer
  std::unique_ptr<http::Client> new_client();  // another connection, for a stream
  http::Request new_request(std::string_view method, std::string path) const;  // with credentials
  std::string url() const;
  const std::string& certificate_pem() const { return certificate_pem_; }      // may be empty
  const std::string& default_namespace() const { return default_namespace_; }  // may be empty

 private:
  explicit ApiSession(port_linux::Machine& machine);

  port_linux::Machine& machine_;
  cluster::ApiCall call_;
  port::Endpoint server_;
  std::shared_ptr<const http::TlsClientContext> tls_;
  std::string certificate_pem_;
  std::string authorization_;
  std::string default_namespace_;
  int status_ = 0;
};

}  // namespace coracle::cli
