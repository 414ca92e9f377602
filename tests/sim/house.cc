// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/house.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "tests/sim/plain_store.h"
#include "tests/unit/http/certificates.h"

namespace coracle::sim {

constexpr const char* kPodCidr = "10.42.0.0/16,fd42::/48";

House::House(port_sim::Machine& machine, History& history) : machine_(machine), history_(history) {}

House::Rooms::~Rooms() {
  http.reset();
  scheduler.reset();
  controllers.reset();
  node_clients.clear();
  scheduler_client.reset();
  controller_client.reset();
  api.reset();
  store.reset();
}

Result<> House::open() {
  auto rooms = std::make_unique<Rooms>();
  TRY(build(*rooms));
  rooms_ = std::move(rooms);
  life_++;
  return {};
}

Result<> House::build(Rooms& rooms) {
  using apiserver::LocalClient;
  using apiserver::LocalUser;
  port::Clock& clock = machine_.clock();
  rooms.log_queue = machine_.create_queue();
  rooms.database_queue = machine_.create_queue();
  rooms.store = TRY(
      store::open_store(options_, clock, machine_.disk(), *rooms.log_queue, *rooms.database_queue));
  if (!machine_.disk().platter().powered()) return fail(Code::kIo, "the power failed");
  // The one who keeps the history reads all rows; the power does not fail because of that.
  uint64_t& power_off_at = machine_.disk().faults().power_off_at;
  const uint64_t planned = std::exchange(power_off_at, 0);
  history_.resume(*rooms.store);
  if (planned > 0) power_off_at = std::max(planned, machine_.disk().platter().operations() + 1);
  subscription_ = rooms.store->subscribe({&history_, &History::on_change});

  apiserver::ServerOptions options;
  options.token_key_pem = testing_certificates::kServerKey;
  options.ca_pem = testing_certificates::kAuthority;
  options.server_address = join({machine_.address(), ":", std::to_string(kApiPort)});
  options.service_cidr = "10.43.0.0/16,fd43::/112";
  options.pod_cidr = kPodCidr;
  rooms.api = std::make_unique<apiserver::ApiServer>(clock, machine_.random(), machine_.budget(),
                                                     *rooms.store, std::move(options));
  rooms.api->start();
  TRY(open_door(rooms));

  const auto client = [&](LocalUser user) {
    return std::make_unique<LocalClient>(*rooms.api, std::move(user));
  };
  rooms.controller_client = client({"system:kube-controller-manager", {}});
  rooms.scheduler_client = client({"system:kube-scheduler", {}});
  for (const std::string_view name : kNodeNames)
    rooms.node_clients.push_back(client({join({"system:node:", name}), {"system:nodes"}}));
  rooms.controllers =
      std::make_unique<controllers::Runner>(*rooms.controller_client, clock, machine_.random(),
                                            testing_certificates::kAuthority, kPodCidr);
  rooms.scheduler =
      std::make_unique<scheduler::Scheduler>(*rooms.scheduler_client, clock, machine_.random());
  rooms.gauges = std::make_unique<Gauges>(history_);
  rooms.controllers->read_metrics_from(*rooms.gauges);
  rooms.controllers->sign_with(*this);
  subscription_ += rooms.store->membership().subscribe_to_heartbeats({this, &House::on_node_alive});
  rooms.controllers->start();
  rooms.scheduler->start();
  return {};
}

Result<> House::open_door(Rooms& rooms) {
  if (tls_ == nullptr) {
    http::TlsServerOptions tls;
    tls.certificate_pem = testing_certificates::kServer;
    tls.key_pem = testing_certificates::kServerKey;
    tls.client_ca_pem = testing_certificates::kAuthority;
    tls_ = TRY(http::make_tls_server(tls, machine_.random()));
  }
  rooms.http = std::make_unique<http::Server>(machine_.clock(), machine_.budget(), *rooms.api);
  rooms.http->use_tls(tls_);
  return rooms.http->listen(machine_.network(), {machine_.address(), kApiPort});
}

Result<std::string> House::sign(const pki::CertificateOptions&, std::string_view) {
  return std::string(testing_certificates::kClient);
}

void House::lose_lead() {
  rooms_->controllers->stop();
  rooms_->scheduler->stop();
}

void House::lead() {
  rooms_->controllers->start();
  rooms_->scheduler->start();
}

void House::demolish() {
  rooms_.reset();
}

Result<> House::close() {
  rooms_->http->stop_accepting();
  rooms_->api->stop();
  rooms_->controllers->stop();
  rooms_->scheduler->stop();
  return rooms_->store->close();
}

}  // namespace coracle::sim
