// SPDX-License-Identifier: GPL-2.0-or-later
// coracle_herd PKI COUNT SERVER...: as many agents as COUNT, as far as servers can tell: each has a
// Node of its own, the connection, watches and signs of life of a real one, and no Pods. PKI holds
// the cluster's authority. Says "complete" once all have listed everything, and "mark M MS" when
// the annotation "mark" of the Service default/herd has reached all of them: milliseconds since the
// first one saw it. Ends with SIGTERM.
#include <cstdio>
#include <memory>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"
#include "client/remote_client.h"
#include "pki/certificate.h"
#include "port/linux/machine.h"

namespace coracle::bench {
namespace {

constexpr std::string_view kLeases = "kube-node-lease";
constexpr Duration kBeat = seconds(10);
constexpr uint16_t kPort = 6443;
constexpr size_t kAtOnce = 4;

std::string node_body(std::string_view name) {
  return join({R"({"kind":"Node","apiVersion":"v1","metadata":{"name":")", name, R"("}})"});
}
constexpr std::string_view kReady =
    R"({"status":{"conditions":[{"type":"Ready","status":"True","reason":"Herd","message":""}]}})";

class Herd;

class Agent final : api::Caller, api::Feed, port::Alarm, client::RemoteListener {
 public:
  Agent(port_linux::Machine& machine,
        port::JobQueue& job_queue,
        client::RemoteOptions options,
        Herd& herd)
      : clock_(machine.clock()),
        name_(options.node_name),
        herd_(herd),
        client_({clock_, machine.network(), machine.random(), machine.disk(), job_queue},
                std::move(options)),
        timer_(clock_.timer(*this)) {}
  ~Agent() { client_.forget(*this); }
  void use_tls(std::shared_ptr<const http::TlsClientContext> tls) {
    client_.use_tls(std::move(tls));
  }
  void start() {
    client_.subscribe(*this);
    client_.start(*this);
  }

 private:
  enum Step : uint64_t { kNode, kStatus, kLease };
  void submit(api::CallVerb verb, api::Key key, std::string body, Step step) {
    api::Call call;
    call.verb = verb;
    call.key = std::move(key);
    if (step == kStatus) call.subresource = api::Subresource::kStatus;
    call.body = std::move(body);
    client_.submit(std::move(call), *this, step);
  }
  void on_complete() override;
  void on_connection(bool) override {}
  void on_servers(const std::vector<port::Endpoint>&) override {}
  void on_answer(uint64_t step, Result<api::ObjectRef> answer) override {
    const bool there = answer || answer.error().code == Code::kAlreadyExists;
    if (step == kNode && there) {
      return submit(api::CallVerb::kMergePatch, {&api::kNode, {}, name_}, std::string(kReady),
                    kStatus);
    }
    timer_->arm(clock_.now() + (answer && step == kLease ? kBeat : seconds(1)));
  }
  // As node/registration.h does: a patch that changes nothing.
  void on_alarm(port::Timer&) override {
    const std::string spec =
        join({R"("spec":{"holderIdentity":")", name_, R"(","leaseDurationSeconds":3600}})"});
    const api::Key key{&api::kLease, std::string(kLeases), name_};
    if (client_.state().get(api::kLease, kLeases, name_))
      return submit(api::CallVerb::kMergePatch, key, join({"{", spec}), kLease);
    submit(api::CallVerb::kCreate, key,
           join({R"({"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"name":")",
                 name_, R"("},)", spec}),
           kLease);
  }
  void on_change(const api::Change& change) override;

  port::Clock& clock_;
  std::string name_;
  Herd& herd_;
  client::RemoteClient client_;
  std::unique_ptr<port::Timer> timer_;
};

class Herd final : port_linux::SignalEvents {
 public:
  Result<> run(const std::string& pki, size_t count, const std::vector<port::Endpoint>& servers) {
    const pki::KeyAndCertificate authority = {TRY(machine_.disk().read_file(pki + "/ca.key")),
                                              TRY(machine_.disk().read_file(pki + "/ca.crt"))};
    const std::unique_ptr<port::JobQueue> job_queue =
        machine_.queues().create("memory", port::Priority::kNormal);
    for (size_t i = 0; i < count; ++i) {
      client::RemoteOptions options;
      options.node_name = "herd-" + std::to_string(i);
      options.servers = servers;
      options.memory_path = "/run/herd.memory";  // of whoever wrote last: nobody reads it
      pki::CertificateOptions wanted;
      wanted.common_name = join({"system:node:", options.node_name});
      wanted.organizations = {"system:nodes"};
      wanted.not_after = machine_.clock().trusted() + minutes(600);
      const auto own = TRY(pki::issue(wanted, authority, machine_.random()));
      http::TlsClientOptions tls;
      tls.ca_pem = authority.certificate_pem;
      tls.certificate_pem = own.certificate_pem;
      tls.key_pem = own.key_pem;
      tls.server_name = "kubernetes";
      tls.http2 = true;
      agents_.push_back(std::make_unique<Agent>(machine_, *job_queue, std::move(options), *this));
      agents_.back()->use_tls(TRY(http::make_tls_client(tls, machine_.random())));
    }
    start_some();
    machine_.watch_signals(*this);
    machine_.run();
    agents_.clear();
    return {};
  }
  void completed() {
    if (++complete_ == agents_.size()) say("complete");
    start_some();
  }
  void saw(std::string_view mark) {
    if (mark != mark_) {
      mark_ = mark;
      seen_ = 0;
      first_ = machine_.clock().now();
    }
    if (++seen_ < agents_.size()) return;
    say(join({"mark ", mark_, " ", std::to_string((machine_.clock().now() - first_).ms())}));
  }

 private:
  // They come one after the other, and lose their servers together.
  void start_some() {
    while (started_ < agents_.size() && started_ < complete_ + kAtOnce)
      agents_[started_++]->start();
  }
  void on_signal(int) override { machine_.stop(); }
  static void say(std::string_view line) {
    std::printf("%.*s\n", static_cast<int>(line.size()), line.data());
    std::fflush(stdout);
  }

  port_linux::Machine machine_;
  std::vector<std::unique_ptr<Agent>> agents_;
  std::string mark_;
  size_t started_ = 0;
  size_t complete_ = 0;
  size_t seen_ = 0;
  Mono first_;
};

void Agent::on_complete() {
  herd_.completed();
  submit(api::CallVerb::kCreate, {&api::kNode, {}, name_}, node_body(name_), kNode);
}

void Agent::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kService || change.after->name() != "herd") return;
  json::Tree tree;
  const json::Node service = change.after->parse(tree);
  const std::string_view mark = service["metadata"]["annotations"]["mark"].string();
  if (!mark.empty()) herd_.saw(mark);
}

}  // namespace
}  // namespace coracle::bench

int main(int count, char** words) {
  using namespace coracle;
  std::vector<port::Endpoint> servers;
  for (int i = 3; i < count; ++i)
    servers.push_back({words[i], bench::kPort});
  const uint64_t agents = count > 3 ? parse_unsigned(words[2]).value_or(0) : 0;
  if (agents == 0) {
    std::fputs("usage: coracle_herd PKI COUNT SERVER...\n", stderr);
    return 2;
  }
  set_log_level(Level::kError);
  const Result<> done = bench::Herd().run(words[1], agents, servers);
  if (!done) std::fprintf(stderr, "coracle_herd: %s\n", done.error().message.c_str());
  return done ? 0 : 1;
}
