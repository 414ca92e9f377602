// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/counted_command.h"

namespace coracle::node {
namespace {

class CountedCommand final : public port::Command {
 public:
  CountedCommand(std::unique_ptr<port::Command> command,
                 budget::Shares& shares,
                 std::unique_ptr<budget::Reservation> turn)
      : command_(std::move(command)),
        charge_(shares, budget::kContainerCommandBytes),
        turn_(std::move(turn)) {}

  void send(std::string bytes) override { command_->send(std::move(bytes)); }
  void close_input() override { command_->close_input(); }
  size_t queued() const override { return command_->queued(); }
  void resize(uint16_t columns, uint16_t rows) override { command_->resize(columns, rows); }
  void pause_output(bool paused) override { command_->pause_output(paused); }
  void on_client_gone() override { turn_.reset(); }

 private:
  const std::unique_ptr<port::Command> command_;
  const budget::ChildCharge charge_;
  std::unique_ptr<budget::Reservation> turn_;
};

}  // namespace

Result<std::unique_ptr<port::Command>> counted(Result<std::unique_ptr<port::Command>> command,
                                               budget::Shares& shares,
                                               std::unique_ptr<budget::Reservation> turn) {
  if (!command) return command;
  return std::unique_ptr<port::Command>(
      std::make_unique<CountedCommand>(std::move(*command), shares, std::move(turn)));
}

}  // namespace coracle::node
