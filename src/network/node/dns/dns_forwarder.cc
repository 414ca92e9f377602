// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/dns/dns_forwarder.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "base/ip.h"
#include "base/log.h"
#include "json/utf8.h"

namespace coracle::proxy {
namespace {

constexpr uint16_t kPort = 53;
constexpr size_t kServersMax = 3;
constexpr int kTriesMax = 3;
constexpr Duration kPatience = milliseconds(1500);  // before the next try
// For an answer to any try (RFC 1035 4.2.1). Resolvers give up after 5 s.
constexpr Duration kAnswerTimeout = milliseconds(4800);
constexpr uint64_t kProbes = uint64_t{1} << 63;  // tokens: this and the server's index
constexpr Duration kLeftAlone = seconds(3);
constexpr Duration kServersAge = seconds(5);  // then the file is read again, when somebody asks
constexpr Duration kReadTimeout = milliseconds(500);  // then the servers of the last read are asked
constexpr size_t kEntries = 256;
constexpr size_t kEntryBytesMax = 512;
constexpr uint32_t kSecondsMax = 300;
constexpr size_t kStreamBytesMax = 2 + 65'535;

std::string key_of(const DnsQuery& query) {
  std::string key = query.question.name;
  for (char& c : key) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
  }
  put_u16(key, query.question.type);
  key.push_back(static_cast<char>((query.edns ? 1 : 0) | (query.dnssec_ok ? 2 : 0) |
                                  (query.checking_disabled ? 4 : 0) |
                                  (query.recursion_desired ? 8 : 0)));
  return key;
}

size_t place_of(std::string_view key) {
  return crc32c(key) % kEntries;
}

std::vector<std::string> search_domains_in(std::string text) {
  std::ranges::replace(text, '\t', ' ');
  std::vector<std::string> domains;
  for (const std::string_view whole : split(text, '\n')) {
    const std::string_view line = whole.substr(0, whole.find_first_of("#;"));
    if (!line.starts_with("search ") && !line.starts_with("domain ")) continue;
    domains.clear();
    for (const std::string_view word : split(trim(line.substr(7)), ' ')) {
      if (word.size() > 1) domains.push_back(wire_name(word));
    }
  }
  return domains;
}

}  // namespace

std::vector<std::string> name_servers_in(std::string_view text) {
  std::vector<std::string> servers;
  for (const std::string_view line : split(text, '\n')) {
    std::string_view rest = trim(line);
    if (!rest.starts_with("nameserver")) continue;
    rest.remove_prefix(10);
    if (rest.empty() || (rest[0] != ' ' && rest[0] != '\t')) continue;
    rest = trim(rest);
    rest = rest.substr(0, rest.find_first_of(" \t#;"));
    const bool is_address = parse_ip(rest.substr(0, rest.find('%'))).has_value();
    if (is_address && servers.size() < kServersMax) servers.emplace_back(rest);
  }
  return servers;
}

// The socket or connection over which one server is asked.
class DnsForwarder::Attempt final : port::DatagramEvents, port::StreamEvents {
 public:
  Attempt(Flight& flight, size_t server) : flight_(flight), server_(server) {}
  bool send(const port::Endpoint& at);  // also a second time

 private:
  void on_datagram(std::string_view bytes, const port::Endpoint&) override;
  void on_unreachable() override { on_closed({}); }
  void on_connected() override;
  void on_bytes(std::string_view bytes) override;
  void on_closed(std::string_view) override;

  Flight& flight_;
  const size_t server_;
  std::unique_ptr<port::Datagrams> socket_;
  std::unique_ptr<port::Stream> connection_;
  std::string inbox_;
  budget::Reservation memory_;  // of inbox_
};

// One question on its way, to one server after the other.
class DnsForwarder::Flight {
 public:
  Flight(DnsForwarder& owner_in, uint64_t token_in, const DnsQuery& query_in, bool stream_in)
      : owner(owner_in),
        token(token_in),
        query(query_in),
        id(static_cast<uint16_t>(owner.ports_.random.next())),
        stream(stream_in),
        ends(owner.ports_.clock.now() + kAnswerTimeout) {}

  DnsForwarder& owner;
  const uint64_t token;
  const DnsQuery query;
  const uint16_t id;
  const bool stream;
  const Mono ends;
  std::map<size_t, Attempt> attempts;  // that may still be answered, by the index of the server
  size_t server = 0;                   // that was asked last
  int tries = 0;
  Mono deadline;  // of the last try
};

bool DnsForwarder::Attempt::send(const port::Endpoint& at) {
  const DnsPorts& ports = flight_.owner.ports_;
  if (flight_.stream) {
    memory_.open(ports.budget.memory, budget::user_owner("upstream:dns"));
    if (connection_ == nullptr) connection_ = ports.network.connect(at, *this);
    return true;
  }
  if (socket_ == nullptr) {
    auto socket = ports.datagrams.reach(at, *this);
    if (!socket) return false;
    socket_ = std::move(*socket);
  }
  return static_cast<bool>(socket_->send(encode_question(flight_.query, flight_.id)));
}

void DnsForwarder::Attempt::on_datagram(std::string_view bytes, const port::Endpoint&) {
  if (answers_question(bytes, flight_.query.question, flight_.id))
    flight_.owner.landed(flight_, server_, bytes);
}

void DnsForwarder::Attempt::on_connected() {
  const std::string question = encode_question(flight_.query, flight_.id);
  std::string framed;
  put_u16(framed, static_cast<uint16_t>(question.size()));
  connection_->send(framed.append(question));
}

void DnsForwarder::Attempt::on_bytes(std::string_view bytes) {
  bytes = bytes.substr(0, kStreamBytesMax - inbox_.size());
  if (!memory_.try_resize(inbox_.size() + bytes.size()))
    return on_closed(memory_.refusal().message);
  inbox_.append(bytes);
  if (inbox_.size() < 2) return;
  const size_t length =
      size_t{static_cast<uint8_t>(inbox_[0])} << 8 | static_cast<uint8_t>(inbox_[1]);
  if (inbox_.size() < 2 + length) return;
  const std::string message = inbox_.substr(2, length);
  if (!answers_question(message, flight_.query.question, flight_.id)) return on_closed({});
  flight_.owner.landed(flight_, server_, message);
}

void DnsForwarder::Attempt::on_closed(std::string_view) {
  flight_.owner.failed(flight_, server_);
}

DnsForwarder::DnsForwarder(const DnsPorts& ports,
                           std::string resolv_conf,
                           std::vector<std::string> own,
                           DnsAnswerCallback on_answer)
    : ports_(ports),
      resolv_conf_(std::move(resolv_conf)),
      own_(std::move(own)),
      on_answer_(std::move(on_answer)),
      timer_(ports.clock.timer(*this)) {}

DnsForwarder::DnsForwarder(const DnsPorts& ports,
                           const std::vector<port::Endpoint>& servers,
                           DnsAnswerCallback on_answer)
    : DnsForwarder(ports, {}, {}, std::move(on_answer)) {
  for (const port::Endpoint& server : servers)
    servers_.push_back({server, false, {}});
}

DnsForwarder::~DnsForwarder() = default;

void DnsForwarder::read_servers() {
  const Mono now = ports_.clock.now();
  if (resolv_conf_.empty() || (servers_read_ && now < *servers_read_ + kServersAge)) return;
  if (reading_.is_pending()) return report_file_problem("reading it hangs");
  servers_read_ = now;
  if (queue_ == nullptr) queue_ = ports_.queues.create("resolv-conf", port::Priority::kNormal);
  queue_->submit(reading_,
                 port::make_job(
                     port::IfCancelled::kSkip,
                     [&disk = ports_.disk, path = resolv_conf_] { return disk.read_file(path); },
                     [this](const Result<std::string>& text) {
                       use_servers(text ? *text : std::string_view());
                       report_file_problem(!text              ? text.error().message
                                           : servers_.empty() ? "it names no usable server"
                                                              : "");
                     }));
}

// It is no warning, because a site without an uplink has no name server.
void DnsForwarder::report_file_problem(const std::string& problem) {
  if (std::exchange(file_problem_, problem) != problem && !problem.empty())
    LOG(kInfo, "proxy: cannot get name servers from resolv-conf", kv("path", resolv_conf_),
        kv("error", problem));
}

void DnsForwarder::use_servers(std::string_view text) {
  // The C library takes comments in any encoding, so another one is no error here.
  if (const Result<std::string_view> decoded = json::utf8_text(text)) text = *decoded;
  search_domains_ = search_domains_in(std::string(text));
  std::vector<Upstream> servers;
  for (const std::string& host : name_servers_in(text)) {
    if (std::ranges::find(own_, host) != own_.end()) continue;
    const auto known = std::ranges::find_if(
        servers_, [&host](const Upstream& old) { return old.at.host == host; });
    servers.push_back(known != servers_.end() ? *known : Upstream{{host, kPort}, false, {}});
  }
  servers_ = std::move(servers);
  for (const auto& each : flights_) {
    if (each->attempts.empty()) each->deadline = ports_.clock.now();
  }
  arm();
}

bool DnsForwarder::ask(uint64_t token, const DnsQuery& query, bool stream) {
  read_servers();
  auto flight = std::make_unique<Flight>(*this, token, query, stream);
  const Mono read_deadline = servers_read_.value_or(Mono()) + kReadTimeout;
  if (reading_.is_pending() && ports_.clock.now() < read_deadline)
    flight->deadline = read_deadline;
  else if (!try_next(*flight))
    return false;
  flights_.push_back(std::move(flight));
  arm();
  return true;
}

// Servers are asked in the order of the file; those that did not answer lately are passed over, and
// probed while others are asked.
bool DnsForwarder::try_next(Flight& flight) {
  const Mono now = ports_.clock.now();
  const size_t first = flight.tries == 0 ? 0 : flight.server + 1;
  for (const bool silent : {false, true}) {
    for (size_t i = 0; i < servers_.size() && flight.tries < kTriesMax; ++i) {
      const size_t index = (first + i) % servers_.size();
      Upstream& server = servers_[index];
      if (server.silent) probe(index);
      if (now < server.resumes || server.silent != silent) continue;
      flight.server = index;
      ++flight.tries;
      flight.deadline = std::min(now + kPatience, flight.ends);
      if (flight.attempts.try_emplace(index, flight, index).first->second.send(server.at))
        return true;
      flight.attempts.erase(index);
      server.resumes = now + kLeftAlone;  // there is no way to it
    }
  }
  return false;
}

void DnsForwarder::leave_alone(size_t server) {
  if (server >= servers_.size()) return;
  servers_[server].silent = true;
  servers_[server].resumes = ports_.clock.now() + kLeftAlone;
  for (const auto& each : flights_) {
    if (each->attempts.erase(server) > 0 && each->attempts.empty())
      each->deadline = ports_.clock.now();
  }
  arm();
}

// The last try has failed or is late, or the wait for the file has ended.
void DnsForwarder::go_on(Flight& flight) {
  if (flight.token >= kProbes) {
    const size_t server = flight.server;
    finish(flight, {});
    return leave_alone(server);
  }
  if (flight.tries > 0) probe(flight.server);
  if (ports_.clock.now() >= flight.ends) return finish(flight, {});
  if (!try_next(flight)) flight.deadline = flight.ends;
  flight.attempts.empty() ? finish(flight, {}) : arm();
}

void DnsForwarder::failed(Flight& flight, size_t server) {
  flight.attempts.erase(server);
  if (server == flight.server || flight.attempts.empty()) go_on(flight);
}

// Whoever is silent about a name may wait for that name's own servers. This question needs nobody
// else: the name servers of the root, without recursion. It comes first of all that are late, so
// that they know its end.
void DnsForwarder::probe(size_t server) {
  const Mono now = ports_.clock.now();
  const uint64_t token = kProbes + server;
  if (server >= servers_.size() || now < servers_[server].resumes ||
      std::ranges::any_of(flights_, [token](const auto& each) { return each->token == token; }))
    return;
  DnsQuery root;
  root.question = {std::string(1, '\0'), dns_type::kNs, 1};
  auto flight = std::make_unique<Flight>(*this, token, root, false);
  flight->server = server;
  flight->deadline = flight->ends;
  if (flight->attempts.try_emplace(server, *flight, server).first->second.send(servers_[server].at))
    flights_.insert(flights_.begin(), std::move(flight));
}

void DnsForwarder::landed(Flight& flight, size_t server, std::string_view message) {
  if (server < servers_.size()) servers_[server].silent = false;
  if (flight.token >= kProbes) return finish(flight, {});
  // The server lives, whatever becomes of its probe.
  std::erase_if(flights_, [server](const auto& each) { return each->token == kProbes + server; });
  const auto rcode = static_cast<Rcode>(rcode_of(message));
  const bool useless = rcode == Rcode::kServerFailure || rcode == Rcode::kRefused;
  if (useless && servers_.size() > 1) {
    const std::string kept(message);  // the socket that it came from closes
    flight.attempts.erase(server);
    if (server == flight.server && !try_next(flight)) flight.deadline = flight.ends;
    return flight.attempts.empty() ? finish(flight, kept) : arm();
  }
  remember(flight.query, message);
  finish(flight, message);
}

// Called from inside an event of the flight: it lives until the end of this function.
void DnsForwarder::finish(Flight& flight, std::string_view message) {
  const auto found = std::ranges::find_if(
      flights_, [&flight](const std::unique_ptr<Flight>& each) { return each.get() == &flight; });
  if (found == flights_.end()) return;
  const std::unique_ptr<Flight> kept = std::move(*found);
  flights_.erase(found);
  on_answer_(kept->token, message);
}

void DnsForwarder::arm() {
  if (flights_.empty()) return timer_->disarm();
  const auto next = std::min_element(flights_.begin(), flights_.end(),
                                     [](auto& a, auto& b) { return a->deadline < b->deadline; });
  timer_->arm((*next)->deadline);
}

void DnsForwarder::on_alarm(port::Timer&) {
  std::vector<uint64_t> late;
  for (const auto& flight : flights_) {
    if (flight->deadline <= ports_.clock.now()) late.push_back(flight->token);
  }
  for (const uint64_t token : late) {
    const auto found = std::ranges::find_if(
        flights_, [token](const std::unique_ptr<Flight>& each) { return each->token == token; });
    if (found != flights_.end()) go_on(**found);
  }
  arm();
}

void DnsForwarder::remember(const DnsQuery& query, std::string_view message) {
  const auto rcode = static_cast<Rcode>(rcode_of(message));
  const bool lasting = rcode == Rcode::kNoError || rcode == Rcode::kNoSuchName;
  if (!lasting || is_truncated(message) || message.size() > kEntryBytesMax) return;
  const std::optional<uint32_t> keep = seconds_to_keep(message);
  if (!keep || *keep == 0) return;
  if (entries_.empty()) entries_.resize(kEntries);
  std::string key = key_of(query);
  const Mono now = ports_.clock.now();
  entries_[place_of(key)] = {key, std::string(message), now,
                             now + seconds(std::min(*keep, kSecondsMax))};
}

std::optional<std::string> DnsForwarder::remembered(const DnsQuery& query, size_t bytes_max) const {
  if (entries_.empty()) return std::nullopt;
  const std::string key = key_of(query);
  const Entry& entry = entries_[place_of(key)];
  const Mono now = ports_.clock.now();
  if (entry.key != key || now >= entry.ends) return std::nullopt;
  const auto age = static_cast<uint32_t>((now - entry.stored).ns / 1'000'000'000);
  return readdress(entry.message, query, age, bytes_max);
}

}  // namespace coracle::proxy
