// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/beacon.h"

#include <algorithm>

#include "api/ports.h"
#include "base/bytes.h"
#include "base/log.h"
#include "config/layout.h"
#include "pki/bundle.h"
#include "pki/certificate.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kMagic = "crcB";
constexpr char kCall = 'c';
constexpr char kAnswer = 'a';
constexpr size_t kBytes = 4 + 1 + 4 + 4 + 8 + 8;  // what; ports; cluster; member

// Its authority's certificate may change, the key does not.
uint64_t cluster_of(std::string_view authority_pem) {
  const Result<std::string> key = pki::certificate_public_key(authority_pem);
  return get_u64(pki::sha256(key ? std::string_view(*key) : authority_pem).data());
}

}  // namespace

Beacon::Beacon(const BeaconOptions& options, port::Links& links, BeaconCallback on_found)
    : options_(options),
      links_(links),
      on_found_(std::move(on_found)) {
  use_authorities(options.authority_pem);
}

void Beacon::use_authorities(std::string_view bundle) {
  clusters_.clear();
  for (const std::string_view authority : pki::split_bundle(bundle))
    clusters_.push_back(cluster_of(authority));
  if (clusters_.empty()) clusters_.push_back(cluster_of(bundle));
}

Result<std::unique_ptr<Beacon>> Beacon::open(const BeaconOptions& options,
                                             port::DatagramNetwork& network,
                                             port::Links& links,
                                             BeaconCallback on_found) {
  std::unique_ptr<Beacon> beacon(new Beacon(options, links, std::move(on_found)));
  const uint16_t port = options.member != 0 ? api::kMemberPort : uint16_t{0};
  beacon->socket_ =
      TRY(network.bind({any_address(options.is_ip6).text(), port}, *beacon).with("beacon"));
  return beacon;
}

std::string Beacon::text(char what, uint64_t cluster) const {
  std::string out(kMagic);
  out += what;
  put_u32(out, options_.peer_port);
  put_u32(out, options_.api_port);
  put_u64(out, cluster);
  put_u64(out, options_.member);
  return out;
}

std::vector<BroadcastAddress> broadcast_addresses(port::Links& links) {
  std::vector<BroadcastAddress> found;
  const auto addresses = links.addresses();
  if (!addresses) return found;
  for (const port::HostAddress& each : *addresses) {
    if (each.address.is_ip6()) found.push_back({each.link, "ff02::1%" + each.link, each.address});
    const std::optional<Cidr4> own = each.address.cidr4();
    if (!own || is_loopback(own->address) || own->prefix > 30) continue;
    found.push_back({each.link, Ip4{own->address.value | ~own->mask()}.text(), *own});
  }
  return found;
}

void Beacon::call() {
  for (const BroadcastAddress& each : broadcast_addresses(links_)) {
    if (each.network.is_ip6() != options_.is_ip6) continue;
    if (const auto sent =
            socket_->send_from(each.network.address.text(), text(kCall, clusters_.front()),
                               {each.address, api::kMemberPort});
        !sent)
      LOG(kDebug, "daemon: cannot send the discovery broadcast", kv("link", each.link),
          kv("error", sent.error().message));
  }
}

// The answer is broadcast, too: the asker may be new hardware, at an address for which this machine
// still has the MAC address of the old one. Beyond a router, only a member's address is answered.
void Beacon::pass_to_responder(std::string_view bytes, const port::Endpoint& from) {
  const std::optional<Ip> asker = parse_ip(from.host);
  const std::string answer = asker ? responder_->respond(bytes, from) : std::string();
  if (answer.empty()) return;
  bool is_on_link = false;
  for (const BroadcastAddress& each : broadcast_addresses(links_)) {
    // DHCPv6 assigns addresses without the length of their network.
    const Cidr network(each.network.address, std::min<uint8_t>(each.network.prefix, 64));
    if (!network.contains(*asker)) continue;
    is_on_link = true;
    static_cast<void>(
        socket_->send_from(each.network.address.text(), answer, {each.address, from.port}));
  }
  if (!is_on_link && responder_->is_member_address(from.host))
    static_cast<void>(socket_->send(answer, from));
}

void Beacon::on_datagram(std::string_view bytes, const port::Endpoint& from) {
  if (responder_ != nullptr) pass_to_responder(bytes, from);
  if (bytes.size() != kBytes || !bytes.starts_with(kMagic)) return;
  const char what = bytes[4];
  const uint32_t peer_port = get_u32(bytes.data() + 5);
  const uint32_t api_port = get_u32(bytes.data() + 9);
  const uint64_t cluster = get_u64(bytes.data() + 13);
  const uint64_t member = get_u64(bytes.data() + 21);
  if (std::ranges::find(clusters_, cluster) == clusters_.end() ||
      (member == options_.member && member != 0))
    return;
  // An answer is no longer than the question, so nobody can use it against others.
  if (what == kCall && options_.member != 0) (void)socket_->send(text(kAnswer, cluster), from);
  const uint32_t port = options_.member != 0 ? peer_port : api_port;
  if (member == 0 || port == 0 || port > UINT16_MAX) return;
  on_found_(member, {from.host, static_cast<uint16_t>(port)});
}

}  // namespace coracle::cluster
