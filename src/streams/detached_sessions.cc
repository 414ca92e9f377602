// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/detached_sessions.h"

#include "base/log.h"

namespace coracle::streams {

class DetachedSessions::Entry final : public SessionOwner {
 public:
  Entry(DetachedSessions& all, std::unique_ptr<Session> session)
      : all_(all),
        session_(std::move(session)) {}
  bool detach() { return session_->detach(*this); }

 private:
  void on_session_over() override {
    all_.entries_.remove_if([self = this](const auto& each) { return each.get() == self; });
  }

  DetachedSessions& all_;
  std::unique_ptr<Session> session_;
};

DetachedSessions::DetachedSessions() = default;
DetachedSessions::~DetachedSessions() = default;

void DetachedSessions::adopt(std::unique_ptr<Session> session) {
  if (session == nullptr) return;
  auto entry = std::make_unique<Entry>(*this, std::move(session));
  if (!entry->detach()) return;
  entries_.push_back(std::move(entry));
  if (entries_.size() <= kSessionsMax) return;
  LOG(kWarn, "streams: too many commands run without a client; killing the oldest");
  entries_.pop_front();
}

}  // namespace coracle::streams
