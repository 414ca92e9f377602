// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/commands/command_session.h"

#include "api/commands/remote_commands.h"
#include "base/bytes.h"
#include "base/limits.h"

namespace coracle::daemon {

CommandSession::CommandSession(port::Clock& clock,
                               http::Response& response,
                               streams::SessionOwner& owner,
                               Process& process)
    : clock_(clock),
      response_(response),
      owner_(owner),
      process_(&process),
      timer_(clock.timer(*this)) {}

// The process is killed before its input closes, or it would take half an upload for a whole one.
CommandSession::~CommandSession() {
  if (process_ != nullptr) process_->on_client_gone();
}

Result<> CommandSession::start(std::string_view node_name,
                               std::array<std::unique_ptr<port::Stream>, 3> streams) {
  for (Pipe* pipe : {&input_, &output_, &error_}) {
    pipe->stream = std::move(streams[static_cast<size_t>(pipe->channel)]);
    pipe->stream->listen_to(*pipe);
  }
  const http::Header headers[] = {{"connection", "Upgrade"},
                                  {"upgrade", std::string(api::kCommandProtocol)},
                                  {std::string(api::kCommandNodeHeader), std::string(node_name)}};
  if (!response_.upgrade(headers, *this))
    return fail(Code::kBadRequest, "unable to upgrade: HTTP/1.1 is required");
  arm_timer();
  return {};
}

void CommandSession::on_bytes(std::string_view bytes) {
  while (input_.stream != nullptr && !bytes.empty()) {
    const std::string_view piece = frames_.next(bytes);
    if (piece.empty()) return;
    if (frames_.channel() == api::CommandChannel::kInput) input_.stream->send(std::string(piece));
    if (frames_.channel() == api::CommandChannel::kInputEnd) input_.stream->end_sending();
    if (input_.stream->queued() > 0) response_.pause(true);
    unreported_input_ += piece.size();
    report_input();
  }
}

void CommandSession::report_input() {
  const size_t receipts = unreported_input_ / api::kInputReceiptBytes;
  if (receipts == 0 || is_paused_) return;
  unreported_input_ %= api::kInputReceiptBytes;
  send(api::CommandChannel::kInputReceipt, std::string(receipts, '.'));
}

void CommandSession::send(api::CommandChannel channel, std::string_view bytes) {
  response_.write(api::command_frame(channel, bytes));
  if (response_.backlog() >= limits::kSendBufferBytesMax) pause_output(true);
  arm_timer();
}

void CommandSession::on_drained() {
  pause_output(false);
  report_input();
  arm_timer();
}

void CommandSession::pause_output(bool paused) {
  is_paused_ = paused;
  for (const Pipe* pipe : {&output_, &error_}) {
    if (pipe->stream != nullptr) pipe->stream->pause_reading(paused);
  }
}

void CommandSession::Pipe::on_closed(std::string_view) {
  stream.reset();
  if (channel == api::CommandChannel::kInput) session.response_.pause(false);
  session.arm_timer();
}

void CommandSession::on_exit(int code, int signal) {
  process_ = nullptr;
  exit_status_ = static_cast<char>(signal == 0 ? code : 1);
  if (signal != 0)
    send(api::CommandChannel::kError,
         join({"the command was killed by signal ", std::to_string(signal), "\n"}));
  arm_timer();
}

void CommandSession::arm_timer() {
  const bool is_over = process_ == nullptr && output_.stream == nullptr && error_.stream == nullptr;
  timer_->arm(clock_.now() + (is_over ? Duration() : api::kCommandKeepalive));
}

void CommandSession::on_alarm(port::Timer&) {
  if (is_paused_) return;
  if (process_ != nullptr || output_.stream != nullptr || error_.stream != nullptr)
    return send(api::CommandChannel::kOutput, {});
  response_.write(api::command_frame(api::CommandChannel::kExit, {&exit_status_, 1}));
  response_.finish();
  owner_.on_session_over();
}

}  // namespace coracle::daemon
