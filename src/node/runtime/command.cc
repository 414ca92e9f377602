// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/command.h"

#include <algorithm>
#include <utility>

namespace coracle::node {

namespace {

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
  Result<> open(RuntimeSandbox& sandbox, const std::string& id) {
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

}  // namespace

Result<std::unique_ptr<port::Command>> exec_in(RuntimeSandbox& sandbox,
                                               const ExecRequest& request,
                                               port::CommandEvents& events) {
  for (const std::string& word : request.words) {
    if (word.find('\0') != std::string::npos)
      return fail(Code::kBadRequest, "an argument of the command contains a NUL byte");
  }
  return sandbox.exec(request, events);
}

Result<std::unique_ptr<port::Command>> attach_to(RuntimeSandbox& sandbox,
                                                 port::Clock& clock,
                                                 const std::string& id,
                                                 AttachInput input,
                                                 port::CommandEvents& events) {
  auto attached = std::make_unique<Attached>(clock, input, events);
  TRY(attached->open(sandbox, id));
  return std::unique_ptr<port::Command>(std::move(attached));
}

}  // namespace coracle::node
