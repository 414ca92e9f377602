// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/quorum_probe.h"

#include <memory>

#include "cluster/agent_identity.h"
#include "http/client.h"

namespace coracle::cluster {

namespace {

constexpr Duration kProbeTimeout = seconds(5);

class QuorumProbe final : port::Alarm {
 public:
  explicit QuorumProbe(Host host) : host_(host), timer_(host.clock().timer(*this)) {}

  // The administrator's certificate may have been revoked since this server last ran. Each server
  // is therefore also asked for its readiness, which needs no certificate but can be a moment old.
  Result<std::string> run(const std::vector<port::Endpoint>& servers, const Identity& identity) {
    if (servers.empty()) return std::string();
    http::TlsClientOptions options;
    options.ca_pem = identity.ca_bundle;
    options.server_name = "kubernetes";
    options.ignore_dates = true;
    const auto anonymous = TRY(http::make_tls_client(options, host_.random()));
    options.certificate_pem = identity.admin.certificate_pem;
    options.key_pem = identity.admin.key_pem;
    const auto admin = TRY(http::make_tls_client(options, host_.random()));
    http::Request read;
    read.method = "GET";
    read.path = "/api/v1/namespaces";
    read.query = "limit=1";
    http::Request readiness;
    readiness.method = "GET";
    readiness.path = "/readyz";
    for (const port::Endpoint& server : servers) {
      Target& target = *targets_.emplace_back(std::make_unique<Target>(*this, server));
      target.read.client =
          std::make_unique<http::Client>(host_.clock(), host_.network(), server, admin);
      target.read.client->send(read, target.read);
      target.readiness.client =
          std::make_unique<http::Client>(host_.clock(), host_.network(), server, anonymous);
      target.readiness.client->send(readiness, target.readiness);
    }
    open_ = 2 * targets_.size();
    timer_->arm(host_.clock().now() + kProbeTimeout);
    host_.run();
    return with_quorum();
  }

 private:
  struct Call final : http::ClientEvents {
    explicit Call(QuorumProbe& owner) : probe(owner) {}
    void on_head(int code, const std::vector<http::Header>&) override { status = code; }
    void on_body(std::string_view) override {}
    void on_end() override { probe.on_call_ended(); }
    void on_failed(std::string_view) override { probe.on_call_ended(); }
    QuorumProbe& probe;
    int status = 0;
    std::unique_ptr<http::Client> client;
  };
  struct Target {
    Target(QuorumProbe& owner, const port::Endpoint& server)
        : address(endpoint_text(server)),
          read(owner),
          readiness(owner) {}
    std::string address;
    Call read;
    Call readiness;
  };

  std::string with_quorum() const {
    for (const auto& target : targets_) {
      const int read = target->read.status;
      if (read == 200 || (read == 401 && target->readiness.status == 200)) return target->address;
    }
    return {};
  }
  void on_call_ended() {
    if (--open_ == 0 || !with_quorum().empty()) host_.stop();
  }
  void on_alarm(port::Timer&) override { host_.stop(); }

  Host host_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<std::unique_ptr<Target>> targets_;
  size_t open_ = 0;
};

}  // namespace

Result<std::string> find_server_with_quorum(Host host,
                                            const std::vector<port::Endpoint>& servers,
                                            const Identity& identity) {
  return QuorumProbe(host).run(servers, identity);
}

}  // namespace coracle::cluster
