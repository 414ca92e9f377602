// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/assert.h"

#include <cstdio>
#include <cstdlib>

#include "base/assertion_sink.h"

namespace coracle {

namespace {

void (*assertion_sink)(std::string_view line) = nullptr;

}  // namespace

void set_assertion_sink(void (*sink)(std::string_view line)) {
  assertion_sink = sink;
}

void assertion_failed(const char* expression, const char* file, int line) {
  char text[512];
  static_cast<void>(std::snprintf(text, sizeof text, "%.150s:%d: assertion failed: %.300s\n", file,
                                  line, expression));
  static_cast<void>(std::fputs(text, stderr));
  if (assertion_sink != nullptr) assertion_sink(text);
  std::abort();
}

}  // namespace coracle
