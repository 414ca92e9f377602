// SPDX-License-Identifier: GPL-2.0-or-later
// A log of bounded size: when PATH is full it replaces PATH.1. Each line gets a timestamp. A line
// that cannot be written is dropped, and the file is opened again for the next one.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {

class RotatingLog {
 public:
  RotatingLog(std::string path, size_t bytes_max) : path_(std::move(path)), bytes_max_(bytes_max) {}

  Result<> open();
  void write_line(std::string_view line);
  void append(std::string_view bytes);  // any part of a stream of lines
  void end_line();                      // writes what append() holds of an unfinished line
  const std::string& last_line() const { return last_line_; }  // of append()

 private:
  const std::string path_;
  const size_t bytes_max_;
  Fd file_;
  std::string unfinished_;
  std::string last_line_;
};

}  // namespace coracle::port_linux
