// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/clock_reports.h"

namespace coracle::sim {

ClockReports::Port::Port(ClockReports& all, raft::NodeId member, cluster::ClusterTime& time)
    : all_(all),
      member_(member),
      time_(time) {
  all_.ports_.push_back(this);
  all_.timer_->arm(all_.clock_.now());
}

ClockReports::Port::~Port() {
  std::erase(all_.ports_, this);
  for (Port* other : all_.ports_)
    other->connected_.erase(this);
}

void ClockReports::Port::send_clock_report(std::string_view report) {
  for (Port* to : all_.ports_) {
    if (connected_.contains(to)) to->time_.on_report(member_, report);
  }
}

ClockReports::ClockReports(const PeerNet& net, port::Clock& clock)
    : net_(net),
      clock_(clock),
      timer_(clock.timer(*this)) {}

void ClockReports::on_alarm(port::Timer&) {
  timer_->arm(clock_.now() + milliseconds(250));
  for (Port* from : ports_) {
    for (Port* to : ports_) {
      const bool is_open = from != to && net_.open(from->member_, to->member_) &&
                           net_.open(to->member_, from->member_);
      if (!is_open)
        from->connected_.erase(to);
      else if (from->connected_.insert(to).second)
        from->time_.on_connected();
    }
  }
}

}  // namespace coracle::sim
