// SPDX-License-Identifier: GPL-2.0-or-later
// Every warning and error that LOG() writes is a problem that needs a person, and the daemon also
// reports it through the API. These are the ways to log what does not.
#pragma once

#include <initializer_list>
#include <optional>
#include <string_view>

#include "base/log.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle {

// Called on any thread, whatever the log level is. `message` is without the fields.
using ProblemSink = void (*)(Level level, std::string_view message, std::string_view line);
void set_problem_sink(ProblemSink sink);

// A warning that is only logged: a stranger can cause it, or it has an Event or condition already.
void log_unreported(std::string_view message, std::initializer_list<LogField> fields = {});

// A failed request to the API. An election or a restart of a server is no problem.
void log_api_error(std::string_view message,
                   const Error& error,
                   std::initializer_list<LogField> fields = {});

// The same for a request that is retried: one kind of error is logged every ten minutes.
class RetryErrorLog {
 public:
  void log(Mono now, std::string_view message, const Error& error);

 private:
  std::optional<Code> logged_code_;
  Mono logged_at_;
};

}  // namespace coracle
