// SPDX-License-Identifier: GPL-2.0-or-later
// Connects the standard streams of a command's process to its client, with flow control both ways.
#pragma once

#include <array>
#include <memory>
#include <string_view>

#include "api/commands/command_frames.h"
#include "port/clock.h"
#include "port/net.h"
#include "streams/session.h"

namespace coracle::daemon {

class CommandSession final : public streams::Session, http::Upgraded, port::Alarm {
 public:
  class Process {
   public:
    virtual void on_client_gone() = 0;  // not after on_exit()

   protected:
    ~Process() = default;
  };

  CommandSession(port::Clock& clock,
                 http::Response& response,
                 streams::SessionOwner& owner,
                 Process& process);
  ~CommandSession() override;

  // `streams` are the standard input, output and error of the process.
  Result<> start(std::string_view node_name, std::array<std::unique_ptr<port::Stream>, 3> streams);
  void on_exit(int code, int signal);
  void on_drained() override;

 private:
  struct Pipe final : port::StreamEvents {
    Pipe(CommandSession& owner, api::CommandChannel own) : session(owner), channel(own) {}
    void on_bytes(std::string_view bytes) override { session.send(channel, bytes); }
    void on_drained() override { session.response_.pause(false); }
    void on_closed(std::string_view why) override;

    CommandSession& session;
    const api::CommandChannel channel;
    std::unique_ptr<port::Stream> stream;  // null once it is closed
  };

  void on_bytes(std::string_view bytes) override;  // of the client
  void on_alarm(port::Timer& timer) override;
  void send(api::CommandChannel channel, std::string_view bytes);
  void report_input();
  void pause_output(bool paused);
  void arm_timer();

  port::Clock& clock_;
  http::Response& response_;
  streams::SessionOwner& owner_;
  Process* process_;  // null once it has exited
  const std::unique_ptr<port::Timer> timer_;
  Pipe input_{*this, api::CommandChannel::kInput};
  Pipe output_{*this, api::CommandChannel::kOutput};
  Pipe error_{*this, api::CommandChannel::kError};
  api::CommandFrameReader frames_;
  size_t unreported_input_ = 0;
  char exit_status_ = 0;
  bool is_paused_ = false;
};

}  // namespace coracle::daemon
