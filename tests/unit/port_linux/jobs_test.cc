// SPDX-License-Identifier: GPL-2.0-or-later
#include <functional>

#include <gtest/gtest.h>

#include "budget/budget.h"
#include "tests/unit/port_linux/linux_port.h"

namespace coracle::port_linux {
namespace {

class FunctionJob final : public port::Job {
 public:
  FunctionJob(std::function<void()> body, bool& done) : body_(std::move(body)), done_(done) {}
  void run() override { body_(); }
  void done() override { done_ = true; }

 private:
  std::function<void()> body_;
  bool& done_;
};

// A server that echoes its first connection.
class JobContextTest : public ::testing::Test, port::Acceptor, port::StreamEvents {
 protected:
  void SetUp() override { listener_ = port_.network().listen(port_.any_port(), *this).value(); }
  void submit(std::function<void()> body) {
    queue_->submit(std::make_unique<FunctionJob>(std::move(body), done_));
  }
  bool finishes() {
    return port_.run_until([&] { return done_; }, seconds(60));
  }

  LinuxPort port_;
  std::unique_ptr<port::Listener> listener_;
  std::unique_ptr<port::Stream> accepted_;
  bool done_ = false;
  std::unique_ptr<port::InterruptibleQueue> queue_ = port_.queues().create_interruptible("test");
  port::JobContext& context_ = queue_->context();

 private:
  void on_accept(std::unique_ptr<port::Stream> stream) override {
    accepted_ = std::move(stream);
    accepted_->listen_to(*this);
  }
  void on_bytes(std::string_view bytes) override { accepted_->send(std::string(bytes)); }
  void on_closed(std::string_view) override {}
};

TEST_F(JobContextTest, ConnectsByNameAndTimesOutOnSilence) {
  submit([&, port = listener_->local().port] {
    const auto socket = context_.connect({"localhost", port}, seconds(30));
    ASSERT_TRUE(socket) << socket.error().message;
    char byte = 0;
    ASSERT_TRUE((*socket)->send("x", seconds(30)));
    EXPECT_EQ(*(*socket)->receive(&byte, 1, seconds(30)), 1u);
    EXPECT_EQ(byte, 'x');
    EXPECT_EQ((*socket)->receive(&byte, 1, milliseconds(20)).error().code, Code::kTimeout);
  });
  EXPECT_TRUE(finishes());
}

TEST_F(JobContextTest, AJobWaitsForMemoryAndIsChargedUntilItIsDone) {
  budget::Pool& memory = port_.machine.budget().memory;
  const budget::Owner other{budget::Tier::kUser, "other"};
  budget::Reservation all;
  budget::Reservation overdraft(budget::Purpose::kImage);
  all.open(memory, other);
  overdraft.open(memory, other);
  all.force(memory.capacity());
  overdraft.force(memory.capacity());
  std::atomic<bool> is_granted = false;
  std::atomic<bool> may_end = false;
  submit([&] {
    const Result<> too_much = context_.reserve_memory(memory.capacity() * 2);
    EXPECT_TRUE(too_much.error().message.ends_with("the memory-budget"));
    is_granted = static_cast<bool>(context_.reserve_memory(memory.capacity() / 2));
    while (!may_end && context_.wait(milliseconds(5))) {
    }
  });
  EXPECT_FALSE(port_.run_until([&] { return is_granted.load(); }, milliseconds(500)));
  all.close();
  overdraft.close();
  while (!is_granted && !done_)
    port_.run_until([] { return false; }, milliseconds(5));
  EXPECT_EQ(memory.used(), memory.capacity() / 2);
  may_end = true;
  EXPECT_TRUE(finishes());
  EXPECT_EQ(memory.used(), 0u);
}

TEST_F(JobContextTest, ReportsARefusedConnection) {
  const port::Endpoint closed = listener_->local();
  listener_.reset();
  submit([&] {
    EXPECT_EQ(context_.connect(closed, seconds(30)).error().message, "connection refused");
  });
  EXPECT_TRUE(finishes());
}

TEST_F(JobContextTest, CancellingEndsABlockedCall) {
  submit([&, to = listener_->local()] {
    const auto socket = context_.connect(to, seconds(30));
    ASSERT_TRUE(socket);
    context_.set_progress(4096);
    char byte = 0;
    EXPECT_EQ((*socket)->receive(&byte, 1, minutes(60)).error().message, "cancelled");
    EXPECT_FALSE(context_.wait(minutes(60)));
  });
  while (queue_->progress() == 0 && !done_)
    port_.run_until([] { return false; }, milliseconds(5));
  queue_->interrupt();
  EXPECT_TRUE(finishes());
}

TEST(ThreadQueues, AThreadExistsOnlyWhileItHasWork) {
  LinuxPort port;
  const auto has_thread = [&] {
    const auto tasks = port.disk().list("/proc/self/task");
    return std::ranges::any_of(*tasks, [&](const std::string& id) {
      const auto name = port.disk().read_file("/proc/self/task/" + id + "/comm");
      return name && *name == "audit-log\n";
    });
  };
  port::JobQueue& queue = port.queues().queue(port::QueueName::kAuditLog);
  EXPECT_FALSE(has_thread());
  for (int round = 0; round < 2; round++) {
    auto hang = port.hang(queue);
    EXPECT_TRUE(has_thread());
    hang.reset();
    EXPECT_TRUE(port.run_until([&] { return !has_thread(); }, minutes(1)));
  }
}

TEST(ThreadQueues, AHangingJobOutlivesItsMachine) {
  auto port = std::make_unique<LinuxPort>();
  const auto hang = port->hang(port->queues().queue(port::QueueName::kBackups));
  port.reset();
  EXPECT_EQ(::write(hang->get(), "x", 1), 1);  // The job still holds the other end.
}

}  // namespace
}  // namespace coracle::port_linux
