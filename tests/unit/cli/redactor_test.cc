// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/support/redactor.h"

#include <gtest/gtest.h>

namespace coracle::cli {
namespace {

TEST(Redactor, FindsValuesThatAreCutQuotedOrOverlapping) {
  Redactor redactor;
  json::Tree tree;
  redactor.remove_values("pods", *tree.parse(R"({"env":[{"name":"A","value":"abcdefgh"},
      {"name":"B","value":"fghijklm"},{"name":"C","value":"say \"friend\""},{"name":"D","value":"true"},
      {"name":"E","value":"0123456789012345678901234"}]})"));
  EXPECT_EQ(tree.root()["env"].at(3)["value"].string(), "REDACTED");
  EXPECT_EQ(redactor.scrub(R"(<abcdefghijklm> "say \"friend\"" 01234567890123456... true abcdefg)"),
            R"(<REDACTED> "REDACTED" REDACTED... true abcdefg)");
}

TEST(Redactor, FindsShortSecretsAsWholeWords) {
  Redactor redactor;
  json::Tree tree;
  redactor.remove_values("secrets", *tree.parse(R"({"data":{"pin":"NDcxMQo="}})"));
  EXPECT_EQ(redactor.scrub("pin=4711, not 47110"), "pin=REDACTED, not 47110");
}

TEST(Redactor, RecognizesCredentialsThatNoObjectHas) {
  EXPECT_EQ(
      Redactor().scrub("GET https://me:p@ss@example.com/a?sig=1 token=abcdef.0123456789abcdef\n"
                       "-----BEGIN KEY-----\nAAAA\n-----END KEY----- why?"),
      "GET https://REDACTED@example.com/a?REDACTED token=REDACTED\nREDACTED-----END KEY----- why?");
}

}  // namespace
}  // namespace coracle::cli
