// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/search.h"
#include "cli/help_text.h"
#include "cli/io/printable.h"
#include "cli/io/status_device.h"

namespace coracle::cli {
namespace {

TEST(Printable, ControlCharactersBecomeSpacesAndOtherTextStays) {
  EXPECT_EQ(printable("a\x1b[2J\r\n\x7f\xc2\x9b"
                      "b"),
            "a [2J    b");
  EXPECT_EQ(printable("20 °C, Größe"), "20 °C, Größe");
  EXPECT_EQ(printable("\xc2"), "\xc2");
}

TEST(Wrap, BreaksAtSpacesAndKeepsALongWordWhole) {
  const std::string word(90, 'x');
  EXPECT_EQ(wrap("- ", "a " + word + " b", 2), "- a\n  " + word + "\n  b\n");
}

TEST(NodeProblems, ShowsOnlyWhatIsWrongAndNoEscapeSequence) {
  json::Tree tree;
  const std::string text =
      node_problems(*tree.parse(R"({"metadata":{"name":"gw1"},"status":{"conditions":[
      {"type":"Ready","status":"False","reason":"R","message":"no\u001b[2Jruntime"},
      {"type":"DiskPressure","status":"True","reason":"R","message":"disk is full"},
      {"type":"MemoryPressure","status":"False","reason":"R","message":"enough"}]}})"));
  EXPECT_PRED2(contains, text, "no [2Jruntime");
  EXPECT_PRED2(contains, text, "disk is full");
  EXPECT_FALSE(contains(text, "enough"));
}

}  // namespace
}  // namespace coracle::cli
