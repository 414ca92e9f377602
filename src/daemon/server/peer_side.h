// SPDX-License-Identifier: GPL-2.0-or-later
// How this server reaches the other members of the store: its certificate, its port 6444, and its
// addresses as the others know them, which follow when the device's address changes.
#pragma once

#include <memory>
#include <string>

#include "backup/restore/restore_guard.h"
#include "base/backoff.h"
#include "cluster/beacon.h"
#include "cluster/identity.h"
#include "cluster/join/former_cluster.h"
#include "cluster/time/cluster_time.h"
#include "config/layout.h"
#include "control/member_desk.h"
#include "daemon/platform.h"
#include "daemon/server/peer_line.h"
#include "peer/peers.h"
#include "store/store.h"

namespace coracle::daemon {

class PeerSide final : public control::MemberLinks,
                       peer::ClockListener,
                       peer::CallerListener,
                       port::Alarm {
 public:
  PeerSide(Platform& machine, const Layout& layout, cluster::ClusterTime& time);
  ~PeerSide();
  PeerSide(const PeerSide&) = delete;
  PeerSide& operator=(const PeerSide&) = delete;

  // For the store; null on a server that only this machine can reach.
  store::Transport* transport() { return reachable_ ? &line_ : nullptr; }
  store::Member self() const;  // as the others shall know it
  // Once the store is open and says who we are.
  Result<> open(store::Membership& membership,
                const cluster::Identity& identity,
                const cluster::IdentityOptions& options);
  Result<> renew(const cluster::Identity& identity, const pki::KeyAndCertificate& member);
  std::string member_name() const;  // empty: no other server can reach this one
  void use_responder(cluster::DatagramResponder* responder) {
    if (beacon_ != nullptr) beacon_->use_responder(responder);
  }
  void report_callers_to(cluster::FormerClusterWatch* watch) { former_cluster_ = watch; }
  void use_guard(std::unique_ptr<cluster::RestoreGuard> guard) { guard_ = std::move(guard); }
  void close();  // before the store goes
  void probe() override {
    if (peers_ != nullptr) peers_->probe();
  }
  bool is_probing() const override;
  bool is_connected(raft::NodeId member) const override;
  void send_clock_report(std::string_view report) {
    if (peers_ != nullptr) peers_->send_clock_report(report);
  }

 private:
  void on_membership(const Result<>& outcome);
  void on_connected() override { time_.on_connected(); }
  void on_clock_report(raft::NodeId member, std::string_view report) override {
    time_.on_report(member, report);
  }
  bool may_connect(const std::string& host, bool is_former_member) override {
    return !is_closed_ && (guard_ == nullptr || guard_->may_connect(host, is_former_member));
  }
  void on_refused_caller(const std::string& host) override;
  void on_unknown_member(const std::string& host) override;
  void on_standing();
  void on_alarm(port::Timer& timer) override;
  void on_found(uint64_t member, const port::Endpoint& server);
  void search();
  void tell_addresses();

  Platform& machine_;
  const Layout& layout_;
  cluster::ClusterTime& time_;
  const bool reachable_;
  PeerLine line_;
  std::unique_ptr<peer::Peers> peers_;
  store::Membership* membership_ = nullptr;
  cluster::FormerClusterWatch* former_cluster_ = nullptr;
  std::unique_ptr<cluster::RestoreGuard> guard_;
  bool is_closed_ = false;
  bool telling_ = false;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<cluster::Beacon> beacon_;
  std::unique_ptr<port::Timer> search_;  // while there is no leader
  Backoff search_backoff_{seconds(2), seconds(16)};
  size_t authorities_ = 0;  // how many peer CAs are trusted
  Handle member_change_;
  Handle subscription_;
};

}  // namespace coracle::daemon
