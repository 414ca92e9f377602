// SPDX-License-Identifier: GPL-2.0-or-later
// Whom the API server calls: a Service's ready endpoint, a Pod or a URL, and how the other side
// proves who it is. Addresses that only mean something on the server itself (loopback, link-local,
// metadata services) are never called for others (reliability S6).
#pragma once

#include <string>
#include <string_view>

#include "apiserver/exchange.h"
#include "base/result.h"
#include "http/tls/tls.h"
#include "port/net.h"

namespace coracle::apiserver {

struct Callee {
  port::Endpoint endpoint;
  std::string host;  // for the Host header: "web.default.svc:443"
  std::string path;  // where its URL leads; may be empty
  bool secure = true;
  bool unverified = false;    // any certificate will do
  std::string server_name;    // that its certificate must bear
  std::string authority_pem;  // whom to believe; empty: the cluster's CA and the system's
  bool proves = false;        // shows our own certificate
  std::shared_ptr<const http::TlsClientContext> tls = {};  // if all that is settled already
  std::string node = {};         // where the endpoint is, if it is a Pod or a kubelet
  bool has_alternative = false;  // its Service has another ready endpoint
};

struct ServicePort {
  std::string_view ns;
  std::string_view name;
  std::string_view port;         // a number or a name
  std::string_view except = {};  // an address that is not to be chosen
};
// One of the ready endpoints. 503 as upstream words it: no such port, no endpoints.
Result<> find_backend(Parts& parts, const ServicePort& service, Callee& callee);
// Known by the name NAME.NAMESPACE.svc in its certificate.
Result<> find_service(Parts& parts, const ServicePort& service, Callee& callee);
// https:// with an address, the name of a Service, or a name that the system resolves.
Result<> find_url(Parts& parts, std::string_view url, Callee& callee);

Result<> check_callable(std::string_view address);

}  // namespace coracle::apiserver
