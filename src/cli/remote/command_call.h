// SPDX-License-Identifier: GPL-2.0-or-later
// The client's end of one remote command. It stops the event loop whenever something has happened,
// so its user runs the loop until is_over(), and may wait for several calls at once.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/commands/command_frames.h"
#include "cli/remote/api_session.h"
#include "cli/remote/upload_window.h"

namespace coracle::cli {

struct CommandRequest {
  std::string node;  // empty: any server
  std::string command;
  std::vector<std::string> arguments = {};
  bool shows_progress = false;
};

class CommandCall final : http::DuplexEvents, port::Alarm {
 public:
  CommandCall(port_linux::Machine& machine, ApiSession& session, const CommandRequest& request);

  bool has_started() const { return status_ == 101; }
  bool is_over() const { return is_over_; }
  int status() const { return status_; }                           // of the HTTP response
  const std::string& node() const { return node_; }                // once it has started
  const Result<int>& exit_status() const { return exit_status_; }  // once it is over

  size_t input_capacity() const;            // the bytes that may be sent now
  void send_input(std::string_view bytes);  // empty: the end

  // What has arrived; the user removes what it has handled.
  std::string output;
  std::string errors;

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override;
  void on_sent() override { wake(); }
  void on_alarm(port::Timer& timer) override;
  void end(Result<int> exit_status);
  void wake();

  port_linux::Machine& machine_;
  const std::string server_;
  const std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<http::Client> client_;
  api::CommandFrameReader frames_;
  int status_ = 0;
  std::string node_;
  std::string refusal_;
  Result<int> exit_status_{0};
  bool is_over_ = false;
  int silent_periods_ = 0;
  UploadWindow window_;
};

// Runs a command to its end. Any exit status but 0 is an error with the command's message. `node`
// receives the device on which it ran.
Result<std::string> command_output(port_linux::Machine& machine,
                                   ApiSession& session,
                                   const CommandRequest& request,
                                   std::string* node = nullptr);

}  // namespace coracle::cli
