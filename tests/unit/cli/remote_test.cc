// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/commands/command_frames.h"
#include "api/commands/remote_commands.h"
#include "base/bytes.h"
#include "cli/command_table.h"
#include "cli/remote/terminal_text.h"
#include "config/option_source.h"

namespace coracle::cli {
namespace {

TEST(RemoteCommands, TheTableHasEachFormThatTakesANode) {
  for (const Verb& verb : verbs()) {
    if ((verb.options & kDeviceCommand) == 0 || verb.name == "support-bundle") continue;
    for (const Form& form : verb.forms) {
      const std::string name = api::RemoteCommand{verb.name, form.subcommand, {}}.name();
      if (name == "node-retire") continue;  // It runs on the client, and calls others.
      EXPECT_EQ(api::find_remote_command(name) == nullptr, form.is_local) << name;
    }
  }
}

TEST(RemoteCommands, NoArgumentNamesAFileOfTheDeviceOrAnotherCommand) {
  for (const api::RemoteCommand& command : api::remote_commands()) {
    SCOPED_TRACE(command.name());
    const Verb& verb = *find_verb(command.verb);
    for (const Option& option : options()) {
      if (!api::command_arguments(command, std::vector{join({"--", option.name, "=x"})})) continue;
      EXPECT_TRUE(option.is_used_by(verb.options)) << option.name;
      EXPECT_FALSE(has_word("FILE DIR", ' ', option.value)) << option.name;
    }
    for (const std::string flag : {"-", "--", "--=x", "-ojson", "--output", "--node=other"})
      EXPECT_FALSE(api::command_arguments(command, std::vector{flag})) << flag;
    for (const Form& other : verb.forms) {
      for (size_t count = 0; count < 4; ++count) {
        const auto words =
            api::command_arguments(command, std::vector(count, std::string(other.subcommand)));
        const Form* form = words ? find_form(verb, std::span(*words).subspan(1)) : nullptr;
        if (form == nullptr) continue;
        EXPECT_EQ(form->subcommand, command.subcommand);
        EXPECT_EQ(words->back() == "-", form->operands.ends_with("FILE"));
      }
    }
  }
}

TEST(CommandFrames, MayArriveInAnyPieces) {
  using api::CommandChannel;
  const std::string wire = api::command_frame(CommandChannel::kOutput, "ab") +
                           api::command_frame(CommandChannel::kOutput, "") +
                           api::command_frame(CommandChannel::kError, std::string(300, 'e')) +
                           api::command_frame(CommandChannel::kOutput, "c");
  for (size_t size = 1; size <= wire.size(); ++size) {
    api::CommandFrameReader reader;
    std::map<CommandChannel, std::string> received;
    for (size_t at = 0; at < wire.size(); at += size) {
      for (std::string_view bytes = std::string_view(wire).substr(at, size); !bytes.empty();) {
        const std::string_view piece = reader.next(bytes);
        received[reader.channel()] += piece;
      }
    }
    EXPECT_EQ(received[CommandChannel::kOutput], "abc");
    EXPECT_EQ(received[CommandChannel::kError], std::string(300, 'e'));
  }
}

TEST(TerminalText, ADeviceCannotOperateTheTerminal) {
  std::string pending = "a\tb\n\x1b]0;x\a\r\xc2";
  EXPECT_EQ(take_terminal_text(pending), "a\tb\n ]0;x  ");
  EXPECT_EQ(take_terminal_text(pending += "\x9bJ °C"), " J °C");
  EXPECT_EQ(take_terminal_text(pending += "\r50%\x1b[K\x1b[2J", true), "\r50%\x1b[K [2J");
}

}  // namespace
}  // namespace coracle::cli
