// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/log.h"

#include <cstdio>

#include "base/log_problems.h"

namespace coracle {

namespace {

void write_to_stderr(Level level, std::string_view line) {
  constexpr char kMarks[] = "EWID";
  static_cast<void>(std::fprintf(stderr, "%c %.*s\n", kMarks[static_cast<int>(level)],
                                 static_cast<int>(line.size()), line.data()));
}

// The only mutable state of the program outside objects: where lines go is a property of the
// process.
LogSink sink = write_to_stderr;
Level most_verbose = Level::kInfo;
ProblemSink problem_sink = nullptr;

bool needs_quotes(std::string_view value) {
  if (value.empty()) return true;
  for (const char c : value) {
    if (c <= ' ' || c == '"' || c == '=' || c == 127) return true;
  }
  return false;
}

void append_value(std::string& line, std::string_view value) {
  if (!needs_quotes(value)) {
    line += value;
    return;
  }
  line += '"';
  for (const char c : value) {
    if (c == '"' || c == '\\') line += '\\';
    line += static_cast<unsigned char>(c) < ' ' || c == 127
                ? ' '
                : c;  // no control bytes reach a terminal
  }
  line += '"';
}

std::string format_line(std::string_view message, std::initializer_list<LogField> fields) {
  std::string line(message);
  for (const LogField& field : fields) {
    line += ' ';
    line += field.key;
    line += '=';
    append_value(line, field.value);
  }
  return line;
}

void emit(Level level, std::string_view message, std::string_view line) {
  if (level <= most_verbose) sink(level, line);
  if (level <= Level::kWarn && problem_sink != nullptr) problem_sink(level, message, line);
}

}  // namespace

void set_log_sink(LogSink to) {
  sink = to;
}
void set_log_level(Level level) {
  most_verbose = level;
}
bool log_enabled(Level level) {
  return level <= most_verbose || level <= Level::kWarn;
}

void log_line(Level level, std::string_view message, std::initializer_list<LogField> fields) {
  emit(level, message, format_line(message, fields));
}

void set_problem_sink(ProblemSink to) {
  problem_sink = to;
}

void log_unreported(std::string_view message, std::initializer_list<LogField> fields) {
  if (Level::kWarn <= most_verbose) sink(Level::kWarn, format_line(message, fields));
}

void log_api_error(std::string_view message,
                   const Error& error,
                   std::initializer_list<LogField> fields) {
  const bool passes = error.code == Code::kUnavailable || error.code == Code::kTimeout ||
                      error.code == Code::kConflict || error.code == Code::kNotFound;
  emit(passes ? Level::kInfo : Level::kWarn, message,
       format_line(format_line(message, fields), {kv("error", error.message)}));
}

void RetryErrorLog::log(Mono now, std::string_view message, const Error& error) {
  constexpr Duration kRepeatAfter = minutes(10);
  if (logged_code_ == error.code && now - logged_at_ < kRepeatAfter) return;
  logged_code_ = error.code;
  logged_at_ = now;
  log_api_error(message, error);
}

}  // namespace coracle
