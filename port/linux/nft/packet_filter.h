// SPDX-License-Identifier: GPL-2.0-or-later
// The tables "ip coracle" and "ip6 coracle". Every service is elements of a map, never a chain or a
// rule of its own: the rules are the same for none and for ten thousand services, and a change
// costs what it changes.
#pragma once

#include <optional>
#include <unordered_map>

#include "port/linux/nft/encryption_filter.h"
#include "port/linux/nft/forwarding.h"
#include "port/linux/nft/nft_session.h"
#include "port/linux/nft/policy_filter.h"
#include "port/linux/nft/redirect.h"
#include "port/linux/nft/replication_filter.h"
#include "port/linux/nft/table_frame.h"
#include "port/linux/nft/tunnel_filter.h"
#include "port/packet_filter.h"

namespace coracle::port_linux {

class NftTable {
 public:
  NftTable(NftSession& session, const Family& family) : session_(session), family_(family) {}
  Result<> apply(const port::Ruleset& ruleset);
  bool update(const port::ServiceChanges& changes);
  Result<> remove();

 private:
  enum class Old : uint8_t { kRefill, kDelete };
  Result<> rebuild(const port::Ruleset& ruleset);
  Result<> rebuild(const port::Ruleset& ruleset, Old old);
  // What connections that were made before a change may still follow.
  struct Leftovers {
    bool flows = false;             // tracked UDP flows
    bool clients = false;           // remembered for affinity
    bool unanswered_flows = false;  // of TCP
    void add(const port::VirtualService* before, const port::VirtualService* after);
  };
  Result<> change(const port::Ruleset& ruleset, const Shape& needed, Leftovers& leftovers);
  std::vector<port::VirtualService>::iterator place_of(const port::VirtualPort& at);
  const port::VirtualService* applied_at(const port::VirtualPort& at);
  bool can_hold(const port::ServiceChanges& changes, const Shape& needed);
  void flush(const port::Ruleset& ruleset, Leftovers leftovers);
  void replace_service(NftBatch& batch,
                       const port::Ruleset& ruleset,
                       const port::VirtualService* before,
                       const port::VirtualService* after);
  void count_address(NftBatch& batch, const port::Ruleset& ruleset, const Ip& address, int step);
  void forget();
  void count_backends(NftBatch& batch, const port::VirtualService& service, int step);
  Result<> apply_all(const port::Ruleset& ruleset);
  Result<> apply_with_node_ports(const port::Ruleset& ruleset);
  bool knows(const char* expression);

  NftSession& session_;
  const Family& family_;
  std::optional<port::Ruleset> applied_;
  Shape shape_;  // what the table can hold
  bool lacks_fib_ = false;
  bool lacks_address_rewriting_ = false;
  std::unordered_map<Ip, uint32_t, IpHash> backend_addresses_;  // in how many places each is used
  std::unordered_map<Ip, uint32_t, IpHash> cluster_addresses_;  // likewise, as virtual address
};

class NftPacketFilter : public port::PacketFilter {
 public:
  Result<> apply(const port::Ruleset& ruleset) override;
  bool update(const port::ServiceChanges& changes) override;
  Result<> remove() override;
  port::PolicyFilter& policies() { return policies_; }
  TunnelFilter& tunnel_filter() { return tunnel_filter_; }
  port::EncryptionFilter& encryption_filter() { return encryption_filter_; }
  port::Redirect& redirect() { return redirect_; }
  NftReplicationFilter& replication_filter() { return replication_filter_; }
  port::Forwarding& forwarding() { return forwarding_; }
  NftSession& session() { return session_; }

 private:
  NftSession session_;
  NftTable four_{session_, kIpv4};
  NftTable six_{session_, kIpv6};
  NftPolicyFilter policies_{session_};
  TunnelFilter tunnel_filter_{session_};
  NftReplicationFilter replication_filter_{session_};
  NftEncryptionFilter encryption_filter_{session_};
  NftRedirect redirect_{session_};
  NftForwarding forwarding_{session_};
};

}  // namespace coracle::port_linux
