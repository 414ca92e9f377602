// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/command.h"

#include <algorithm>
#include <utility>

namespace coracle::node {

namespace {

constexpr size_t kConfigBytesMax = 4 * 1024 * 1024;

// A container may answer the last input within this time.
constexpr Duration kAttachLinger = milliseconds(250);

class Attached final : public port::Command, port::CommandEvents, port::Alarm {
 public:
  Attached(port::Clock& clock, AttachInput input, port::CommandEvents& events)
      : clock_(clock),
        input_(input),
        events_(events) {}
  ~Attached() override {
    if (input_ == AttachInput::kOnce && command_ != nullptr) command_->close_input();
  }
  Result<> open(port::Sandbox& sandbox, const std::string& id) {
    command_ = TRY(sandbox.attach(id, input_ != AttachInput::kNone, *this));
    return {};
  }
  void send(std::string bytes) override { command_->send(std::move(bytes)); }
  void close_input() override {
    if (input_ == AttachInput::kOnce) command_->close_input();
    if (input_ != AttachInput::kShared || timer_ != nullptr) return;
    timer_ = clock_.timer(*this);
    timer_->arm(clock_.now() + kAttachLinger);
  }
  size_t queued() const override { return command_->queued(); }
  void resize(uint16_t columns, uint16_t rows) override { command_->resize(columns, rows); }
  void pause_output(bool paused) override { command_->pause_output(paused && !over_); }

 private:
  void on_output(bool is_error, std::string_view bytes) override {
    if (!over_) events_.on_output(is_error, bytes);
  }
  void on_input_taken() override {
    if (!over_) events_.on_input_taken();
  }
  void on_command_over(const port::CommandEnd& end) override {
    if (!std::exchange(over_, true)) events_.on_command_over(end);
  }
  void on_alarm(port::Timer& timer) override {
    if (!over_ && queued() > 0) return timer.arm(clock_.now() + kAttachLinger);
    on_command_over({});
  }

  port::Clock& clock_;
  const AttachInput input_;
  port::CommandEvents& events_;
  std::unique_ptr<port::Command> command_;
  std::unique_ptr<port::Timer> timer_;
  bool over_ = false;
};

void add_terminal_type(json::Node environment) {
  for (const json::Node line : environment) {
    if (line.string().starts_with("TERM=")) return;
  }
  environment.append("TERM=xterm");
}

}  // namespace

Result<std::string> joining_process(port::Disk& disk,
                                    const std::string& bundle,
                                    const std::vector<std::string>& words,
                                    bool terminal) {
  const std::string text = TRY(disk.read_file(bundle + "/config.json", kConfigBytesMax));
  json::Tree tree;
  const json::Node process = TRY(tree.parse(text))["process"];
  process.set("terminal", terminal);
  const json::Node arguments = process.array("args");
  arguments.clear();
  for (const std::string& word : words) {
    if (word.find('\0') != std::string::npos)
      return fail(Code::kBadRequest, "an argument of the command contains a NUL byte");
    arguments.append(std::string_view(word));
  }
  if (terminal) add_terminal_type(process.array("env"));
  return json::write(process);
}

Result<std::unique_ptr<port::Command>> attach_to(port::Sandbox& sandbox,
                                                 port::Clock& clock,
                                                 const std::string& id,
                                                 AttachInput input,
                                                 port::CommandEvents& events) {
  auto attached = std::make_unique<Attached>(clock, input, events);
  TRY(attached->open(sandbox, id));
  return std::unique_ptr<port::Command>(std::move(attached));
}

}  // namespace coracle::node
