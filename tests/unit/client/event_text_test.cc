// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/event_text.h"

#include <gtest/gtest.h>

namespace coracle::client {
namespace {

TEST(EventText, CutsOutTheResourceVersion) {
  EXPECT_EQ(stored_text_of_event(R"({"type":"ADDED","object":{"kind":"Pod","apiVersion":"v1",)"
                                 R"("metadata":{"resourceVersion":"7","name":"a"},"spec":{}}})",
                                 "ADDED"),
            R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":"a"},"spec":{}})");
}

TEST(EventText, LeavesOtherLayoutsToTheWriter) {
  for (const char* line : {R"({"type":"ADDED","object":{"kind":"Pod","apiVersion":"v1",)"
                           R"("metadata":{"name":"a","resourceVersion":"7"}}})",
                           R"({"type":"ADDED","object":{"kind":"Pod","apiVersion":"v1",)"
                           R"("metadata":{"resourceVersion":"7","name":"a"}} })",
                           R"({"object":{"kind":"Pod"},"type":"ADDED"})"})
    EXPECT_EQ(stored_text_of_event(line, "ADDED"), "") << line;
}

}  // namespace
}  // namespace coracle::client
