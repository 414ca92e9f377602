// SPDX-License-Identifier: GPL-2.0-or-later
// Tells copies of an agent's identity apart. Each start of an agent counts up a number in its data
// directory and draws another by chance; every request carries both. Who comes with a number that
// was overtaken, or with the same number and another draw, is a copy, or has been copied: it is
// refused and named. A Node repeats the latest, so that all servers agree.
//
// A card that was restored from an image also has an overtaken number. It is admitted once the
// latest instance cannot be running: at once from that one's address, else when the Node is lost.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/object.h"
#include "base/log_problems.h"
#include "base/result.h"
#include "cluster/report/node_warnings.h"
#include "port/clock.h"

namespace coracle::cluster {

inline constexpr std::string_view kInstanceHeader = "coracle-instance";
inline constexpr std::string_view kInstanceAnnotation = "coracle.io/instance";
inline constexpr std::string_view kInstanceAddressAnnotation = "coracle.io/instance-address";
inline constexpr std::string_view kIdentityCopied =
    "IdentityCopied";  // the reason in the 401 of a copy

class InstanceBook final {
 public:
  InstanceBook(api::Client& client, port::Clock& clock)
      : client_(client),
        clock_(clock),
        warnings_(client, clock) {}
  InstanceBook(const InstanceBook&) = delete;
  InstanceBook& operator=(const InstanceBook&) = delete;

  // `identity` as certified; `instance` as "<number>-<draw>", and who sends none is not judged.
  Result<> admit(const api::Object& node,
                 std::string_view identity,
                 std::string_view instance,
                 std::string_view address);

 private:
  struct Known {
    std::string latest;
    std::string address;  // of the latest
    std::string stored;   // what the Node said last
    Mono keep_until;      // the latest is new, and has not had time to report
    std::string refused;  // named once
    bool writing = false;
  };
  void on_answer(Result<api::ObjectRef> answer);
  void keep(std::string_view node, Known& known);
  bool may_take_over(json::Node node, const Known& known, std::string_view address) const;

  api::Client& client_;
  port::Clock& clock_;
  NodeWarnings warnings_;
  std::map<std::string, Known, std::less<>> nodes_;
  RetryErrorLog error_log_;
  Handle calls_;
};

}  // namespace coracle::cluster
