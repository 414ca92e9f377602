// SPDX-License-Identifier: GPL-2.0-or-later
// Sessions that go on after their client has left: a command without a terminal runs to its end,
// and a relay delivers what it was given.
#pragma once

#include <list>
#include <memory>

#include "streams/session.h"

namespace coracle::streams {

class DetachedSessions {
 public:
  static constexpr size_t kSessionsMax = 64;  // then the oldest one is ended

  DetachedSessions();
  ~DetachedSessions();  // ends all
  // Destroys the session, now or when its work is done. Null is allowed.
  void adopt(std::unique_ptr<Session> session);

 private:
  class Entry;
  std::list<std::unique_ptr<Entry>> entries_;
};

}  // namespace coracle::streams
