// SPDX-License-Identifier: GPL-2.0-or-later
// A command in the container; exit code 0 is success.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "node/probe/late_attempt.h"

namespace coracle::node {

namespace {

constexpr size_t kOutputBytesMax = 10 * 1024;  // upstream pkg/probe/exec maxReadLength

Result<std::vector<std::string>> parse_command(std::string_view text) {
  constexpr size_t kArgumentsMax = 32'768;  // as for the container itself
  json::Tree tree;
  const json::Node list = TRY(tree.parse(text));
  if (list.size() > kArgumentsMax)
    return fail(Code::kTooLarge, "the command exceeds the limit of 32768 arguments");
  std::vector<std::string> words;
  for (const json::Node word : list)
    words.emplace_back(word.string());
  return words;
}

constexpr int kKilledExitCode = 128 + 9;

class CommandAttempt final : public LateAttempt, port::CommandEvents {
 public:
  CommandAttempt(const AttemptPlace& place, const Deed& deed, Duration timeout, Done done)
      : LateAttempt(place.clock, timeout, std::move(done)) {
    const Result<std::vector<std::string>> words = parse_command(deed.command);
    if (!words) {
      finish(false, words.error().message);
      return;
    }
    for (const std::string& word : *words)
      text_ += (text_.empty() ? "" : " ") + word;
    port::CommandEvents& events = *this;
    auto command = place.runner.run_in(place.container, *words, timeout, events);
    if (command)
      command_ = std::move(*command);
    else
      finish(false, command.error().message);
  }

 private:
  void on_output(bool, std::string_view bytes) override {
    output_ += bytes.substr(0, kOutputBytesMax - std::min(output_.size(), kOutputBytesMax));
  }
  void on_command_over(const port::CommandEnd& end) override {
    if (!end.started) return finish(false, end.why);
    if (end.exit_code == 0) return finish(true, {});
    if (output_.empty() && end.exit_code == kKilledExitCode)
      output_ = "the command was killed, perhaps for lack of memory";
    finish(false, std::move(output_));
  }
  void on_alarm(port::Timer&) override {
    finish(false, join({"command \"", text_, "\" timed out"}));
  }

  std::string text_;
  std::string output_;
  std::unique_ptr<port::Command> command_;
};

}  // namespace

std::unique_ptr<Attempt> command_attempt(const AttemptPlace& place,
                                         const Deed& deed,
                                         Duration timeout,
                                         Attempt::Done done) {
  return std::make_unique<CommandAttempt>(place, deed, timeout, std::move(done));
}

}  // namespace coracle::node
