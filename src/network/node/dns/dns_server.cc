// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/dns/dns_server.h"

#include <algorithm>

#include "base/log.h"
#include "base/metrics.h"
#include "base/sort.h"
#include "budget/busiest.h"
#include "budget/refusals.h"

namespace coracle::proxy {
namespace {

constexpr Duration kListenAgain = seconds(5);
constexpr Duration kIdleTimeout = seconds(10);
constexpr size_t kConnectionsMax = 32;         // see make_room()
constexpr size_t kQueryBytesMax = 4096;        // over TCP; longer: closed
constexpr size_t kUnreadBytesMax = 64 * 1024;  // of answers; a reader that is slower is closed
constexpr size_t kStreamBytesMax = 65'535;

constinit metrics::Family dns_requests({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                        "coredns_dns_requests_total",
                                        "DNS queries by protocol and type.", "proto,type"});
constinit metrics::Family dns_responses({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                         "coredns_dns_responses_total", "DNS responses by code.",
                                         "rcode"});
constinit metrics::Family dns_cache_hits({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                          "coredns_cache_hits_total",
                                          "Queries for outside names that the cache answered."});
constinit metrics::Family dns_cache_misses({metrics::Endpoint::kNode, metrics::Type::kCounter,
                                            "coredns_cache_misses_total",
                                            "Queries for outside names that were forwarded."});

std::string_view type_label(uint16_t type) {
  constexpr std::pair<uint16_t, std::string_view> kLabels[] = {
      {dns_type::kA, "A"},     {dns_type::kAaaa, "AAAA"}, {dns_type::kCname, "CNAME"},
      {dns_type::kNs, "NS"},   {dns_type::kPtr, "PTR"},   {dns_type::kSoa, "SOA"},
      {dns_type::kSrv, "SRV"}, {dns_type::kTxt, "TXT"}};
  for (const auto& [known, label] : kLabels) {
    if (known == type) return label;
  }
  return "other";
}

std::string_view rcode_label(uint8_t rcode) {
  constexpr std::string_view kLabels[] = {"NOERROR",  "FORMERR", "SERVFAIL",
                                          "NXDOMAIN", "NOTIMP",  "REFUSED"};
  return rcode < std::size(kLabels) ? kLabels[rcode] : "other";
}

}  // namespace

class DnsServer::Connection final : public port::StreamEvents, public budget::Evictable {
 public:
  Connection(DnsServer& owner, uint64_t id, std::unique_ptr<port::Stream> stream_in)
      : stream(std::move(stream_in)),
        from(stream->peer()),
        owner_(owner),
        id_(id) {
    memory_.open(owner.ports_.budget.memory, budget::address_owner(from.host));
    charge();
  }
  void charge() { memory_.force(kQueryBytesMax + stream->queued()); }
  void evict() override { owner_.close(id_); }

  std::unique_ptr<port::Stream> stream;
  const port::Endpoint from;
  std::string inbox;
  Mono heard;

 private:
  void on_bytes(std::string_view bytes) override { owner_.heard(id_, bytes); }
  void on_closed(std::string_view) override { owner_.close(id_); }
  void on_drained() override { charge(); }
  DnsServer& owner_;
  uint64_t id_;
  budget::Reservation memory_{budget::Purpose::kFixed, this};
};

DnsServer::DnsServer(api::Client& client,
                     const SliceIndex& slices,
                     const DnsPorts& ports,
                     DnsServerOptions options)
    : ports_(ports),
      options_(std::move(options)),
      zone_(client, slices, options_.zone),
      forwarder_(ports,
                 options_.resolv_conf,
                 {options_.zone.dns_address.text(), options_.gateway.text()},
                 {this, &DnsServer::on_forwarded}),
      retry_(ports.clock.timer(*this)),
      idle_(ports.clock.timer(*this)) {
  for (const DnsStub& stub : options_.stubs)
    stub_forwarders_.push_back(std::make_unique<DnsForwarder>(
        ports, stub.servers, DnsAnswerCallback{this, &DnsServer::on_forwarded}));
}

DnsServer::~DnsServer() = default;

void DnsServer::start() {
  const Result<> listening = listen();
  if (listening) return;
  LOG(kWarn, "proxy: cannot start the DNS server; retrying",
      kv("error", listening.error().message));
  retry_->arm(ports_.clock.now() + kListenAgain);
}

Result<> DnsServer::listen() {
  const port::Endpoint at{options_.gateway.text(), kDnsListenPort};
  if (!datagrams_) datagrams_ = TRY(ports_.datagrams.bind(at, *this));
  if (!listener_) listener_ = TRY(ports_.network.listen(at, *this));
  return {};
}

void DnsServer::on_alarm(port::Timer& timer) {
  const Mono now = ports_.clock.now();
  if (&timer == retry_.get()) {
    if (!listen()) return retry_->arm(now + kListenAgain);
    LOG(kInfo, "proxy: DNS server started");
    return;
  }
  std::erase_if(connections_,
                [now](const auto& each) { return now >= each.second->heard + kIdleTimeout; });
  if (!connections_.empty()) idle_->arm(now + kIdleTimeout);
}

// The gateway is reachable from the node's own network as well; strangers get no resolver.
bool DnsServer::is_served(const port::Endpoint& from) const {
  const std::optional<Ip> address = parse_ip(from.host);
  return address && (is_loopback(*address) || zone_.pod_range_around(*address));
}

void DnsServer::on_datagram(std::string_view bytes, const port::Endpoint& from) {
  if (is_served(from)) take({0, from}, bytes);
}

void DnsServer::on_accept(std::unique_ptr<port::Stream> stream) {
  if (!is_served(stream->peer())) return;
  if (connections_.size() >= kConnectionsMax) make_room();
  const uint64_t id = next_++;
  auto connection = std::make_unique<Connection>(*this, id, std::move(stream));
  connection->heard = ports_.clock.now();
  connection->stream->listen_to(*connection);
  connections_[id] = std::move(connection);
  if (!idle_->armed()) idle_->arm(ports_.clock.now() + kIdleTimeout);
}

// The Pod with most connections loses the one that has been silent longest.
void DnsServer::make_room() {
  std::vector<Connection*> all;
  for (const auto& [id, each] : connections_)
    all.push_back(each.get());
  sort(all, [](const Connection* a, const Connection* b) { return a->heard < b->heard; });
  budget::BusiestAddress<Connection> busiest;
  for (Connection* each : all)
    busiest.add(each->from.host, *each);
  budget::count_eviction("dns_connections", budget::Tier::kUnauthenticated, {});
  busiest.first()->evict();
}

void DnsServer::close(uint64_t connection) {
  connections_.erase(connection);
  if (connections_.empty()) idle_->disarm();
}

// RFC 7766: each message behind its length; answers in any order.
void DnsServer::heard(uint64_t id, std::string_view bytes) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  found->second->heard = ports_.clock.now();
  const Asker asker{id, found->second->from};
  std::string inbox = std::move(found->second->inbox.append(bytes));
  size_t at = 0;
  while (inbox.size() - at >= 2) {
    const size_t length =
        size_t{static_cast<uint8_t>(inbox[at])} << 8 | static_cast<uint8_t>(inbox[at + 1]);
    if (length > kQueryBytesMax) return close(id);
    if (inbox.size() - at < 2 + length) break;
    take(asker, std::string_view(inbox).substr(at + 2, length));
    at += 2 + length;
    if (!connections_.contains(id)) return;
  }
  connections_[id]->inbox = inbox.substr(at);
}

size_t DnsServer::room_for(const Asker& asker, const DnsQuery& query) const {
  if (asker.connection != 0) return kStreamBytesMax;
  return std::min<size_t>(query.payload, kDnsPayloadBytesMax);
}

void DnsServer::take(const Asker& asker, std::string_view bytes) {
  const DnsParsed parsed = parse_query(bytes);
  const DnsQuery& query = parsed.query;
  if (parsed.verdict == DnsVerdict::kIgnore) return;
  dns_requests.add({asker.connection == 0 ? "udp" : "tcp", type_label(query.question.type)});
  const size_t room = room_for(asker, query);
  if (parsed.verdict == DnsVerdict::kRefuse)
    return reply(asker, encode_answer(query, {parsed.rcode, false, {}, {}, {}}, room));
  std::optional<DnsAnswer> own = zone_.answer(query.question);
  if (!own) return forward(asker, query, {});
  const uint16_t type = query.question.type;
  const bool leads_outside = !own->answers.empty() &&
                             own->answers.back().type == dns_type::kCname &&
                             (type == dns_type::kA || type == dns_type::kAaaa) &&
                             !zone_.is_local(labels_of(own->answers.back().data));
  if (leads_outside) return forward(asker, query, std::move(own->answers));
  reply(asker, encode_answer(query, *own, room));
}

// With aliases, the question is for the last one's target: stub resolvers do not follow them.
void DnsServer::forward(const Asker& asker, const DnsQuery& query, std::vector<DnsRecord> aliases) {
  Waiting waiting{asker, query, std::move(aliases)};
  DnsQuery question = query;
  if (!waiting.aliases.empty()) question.question.name = waiting.aliases.back().data;
  const std::optional<size_t> stub = find_stub(options_.stubs, labels_of(question.question.name));
  DnsForwarder& forwarder = stub ? *stub_forwarders_[*stub] : forwarder_;
  const auto known = forwarder.remembered(question, kStreamBytesMax);
  (known ? dns_cache_hits : dns_cache_misses).add();
  if (known) return answer_forwarded(waiting, *known);
  waiting.place = std::make_unique<budget::Reservation>();
  if (!waiting.place->take(ports_.budget.dns_queries, budget::address_owner(asker.from.host), 1))
    return give_up(asker, query);
  const uint64_t token = next_++;
  if (!forwarder.ask(token, question, asker.connection != 0)) return give_up(asker, query);
  waiting_.emplace(token, std::move(waiting));
}

void DnsServer::on_forwarded(uint64_t token, std::string_view message) {
  const auto found = waiting_.find(token);
  if (found == waiting_.end()) return;
  const Waiting waiting = std::move(found->second);
  waiting_.erase(found);
  const auto rcode =
      message.empty() ? Rcode::kServerFailure : static_cast<Rcode>(rcode_of(message));
  const bool has_failed = rcode == Rcode::kServerFailure || rcode == Rcode::kRefused;
  if (message.empty() || (has_failed && is_search_for_known_name(waiting.query)))
    return give_up(waiting.asker, waiting.query);
  answer_forwarded(waiting, message);
}

void DnsServer::answer_forwarded(const Waiting& waiting, std::string_view message) {
  const size_t room = room_for(waiting.asker, waiting.query);
  if (waiting.aliases.empty()) {
    const std::string bytes = readdress(message, waiting.query, 0, room);
    if (bytes.empty()) return give_up(waiting.asker, waiting.query);
    return reply(waiting.asker, bytes);
  }
  DnsAnswer answer{static_cast<Rcode>(rcode_of(message)), false, waiting.aliases, {}, {}};
  for (DnsRecord& record : addresses_in(message))
    answer.answers.push_back(std::move(record));
  std::string bytes = encode_answer(waiting.query, answer, room);
  if (is_truncated(message)) mark_truncated(bytes);
  reply(waiting.asker, bytes);
}

// A name that needs none of the node's name servers, with one of the node's search domains behind
// it.
bool DnsServer::is_search_for_known_name(const DnsQuery& query) const {
  const DnsLabels asked = labels_of(query.question.name);
  return std::ranges::any_of(forwarder_.search_domains(), [&](const std::string& wire) {
    const DnsLabels domain = labels_of(wire);
    if (domain.empty() || domain.size() >= asked.size() ||
        !std::equal(domain.rbegin(), domain.rend(), asked.rbegin()))
      return false;
    const DnsLabels name(asked.begin(), asked.end() - static_cast<std::ptrdiff_t>(domain.size()));
    return zone_.is_local(name) || find_stub(options_.stubs, name);
  });
}

// After a server failure musl would not go on to the name itself.
void DnsServer::give_up(const Asker& asker, const DnsQuery& query) {
  const Rcode rcode = is_search_for_known_name(query) ? Rcode::kNoSuchName : Rcode::kServerFailure;
  const DnsAnswer failure{rcode, false, {}, {}, {}};
  reply(asker, encode_answer(query, failure, room_for(asker, query)));
}

void DnsServer::reply(const Asker& asker, const std::string& bytes) {
  dns_responses.add({rcode_label(rcode_of(bytes))});
  if (asker.connection == 0) {
    static_cast<void>(datagrams_->send(bytes, asker.from));  // who misses it asks again
    return;
  }
  const auto found = connections_.find(asker.connection);
  if (found == connections_.end()) return;
  port::Stream& stream = *found->second->stream;
  if (stream.queued() > kUnreadBytesMax) return close(asker.connection);
  std::string framed;
  put_u16(framed, static_cast<uint16_t>(bytes.size()));
  stream.send(framed.append(bytes));
  found->second->charge();
}

}  // namespace coracle::proxy
