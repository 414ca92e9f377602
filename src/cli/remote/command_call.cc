// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/command_call.h"

#include "api/commands/remote_commands.h"
#include "base/bytes.h"
#include "cli/io/printable.h"
#include "cli/remote/terminal_text.h"
#include "json/tree.h"

namespace coracle::cli {

namespace {

// Periods are counted because the loop's time stands still while the command waits for a pipe.
constexpr int kMissedKeepalivesMax = 3;
constexpr size_t kCommandRefusalBytesMax = 64 * 1024;

}  // namespace

CommandCall::CommandCall(port_linux::Machine& machine,
                         ApiSession& session,
                         const CommandRequest& request)
    : machine_(machine),
      server_(session.url()),
      timer_(machine.clock().timer(*this)),
      client_(session.new_client()),
      node_(request.node) {
  http::Request post = session.new_request(
      "POST",
      join({api::kCommandsPath, http::percent_encode(node_.empty() ? api::kAnyServer : node_), "/",
            request.command}));
  if (request.shows_progress) post.query = "progress=true";
  for (const std::string& argument : request.arguments)
    post.query += join({post.query.empty() ? "" : "&", "arg=", http::percent_encode(argument)});
  post.headers.push_back({"connection", "Upgrade"});
  post.headers.push_back({"upgrade", std::string(api::kCommandProtocol)});
  client_->upgrade(post, *this, http::IfStalled::kWait);
  timer_->arm(machine_.clock().now() + api::kCommandKeepalive);
}

size_t CommandCall::input_capacity() const {
  return has_started() && !is_over_ && client_->backlog() == 0 ? window_.available() : 0;
}

void CommandCall::send_input(std::string_view bytes) {
  window_.on_sent(bytes.size(), machine_.clock().now());
  client_->write(bytes.empty() ? api::command_frame(api::CommandChannel::kInputEnd, "\n")
                               : api::command_frame(api::CommandChannel::kInput, bytes));
}

void CommandCall::on_head(int status, const std::vector<http::Header>& headers) {
  status_ = status;
  for (const http::Header& header : headers) {
    if (header.name == api::kCommandNodeHeader && node_.empty()) node_ = printable(header.value);
  }
  wake();
}

void CommandCall::on_body(std::string_view bytes) {
  if (!has_started()) {
    refusal_ += bytes;
    if (refusal_.size() > kCommandRefusalBytesMax) on_failed("the response is too large");
    return;
  }
  while (!is_over_ && !bytes.empty()) {
    const std::string_view piece = frames_.next(bytes);
    if (frames_.channel() == api::CommandChannel::kOutput) output += piece;
    if (frames_.channel() == api::CommandChannel::kError) errors += piece;
    if (frames_.channel() == api::CommandChannel::kInputReceipt)
      window_.on_receipts(piece.size(), machine_.clock().now());
    if (frames_.channel() == api::CommandChannel::kExit && !piece.empty())
      end(static_cast<unsigned char>(piece[0]));
  }
  wake();
}

void CommandCall::on_end() {
  json::Tree tree;
  const Result<json::Node> refusal = tree.parse(refusal_);
  std::string message = printable(refusal ? (*refusal)["message"].string() : trim(refusal_));
  if (status_ == 401) message += "; the kubeconfig's credential is missing, expired or revoked";
  if (status_ == 404)
    message =
        "the server or the node runs a release that does not offer this command through the API: "
        "upgrade it, or run the command on the device";
  end(fail(Code::kUnavailable, std::move(message)));
}

void CommandCall::on_failed(std::string_view why) {
  end(fail(Code::kUnavailable,
           has_started() ? join({"the connection to node ", node_, " was lost: ", why})
                         : join({"request to the server at ", server_, " failed: ", why})));
}

void CommandCall::on_alarm(port::Timer&) {
  if (++silent_periods_ > kMissedKeepalivesMax) return on_failed("no response for 30 s");
  timer_->arm(machine_.clock().now() + api::kCommandKeepalive);
}

void CommandCall::end(Result<int> exit_status) {
  if (is_over_) return;
  wake();
  is_over_ = true;
  exit_status_ = std::move(exit_status);
  timer_->disarm();
}

void CommandCall::wake() {
  silent_periods_ = 0;
  if (!is_over_) machine_.stop();
}

Result<std::string> command_output(port_linux::Machine& machine,
                                   ApiSession& session,
                                   const CommandRequest& request,
                                   std::string* node) {
  CommandCall call(machine, session, request);
  while (!call.is_over())
    machine.run();
  if (!call.exit_status()) return call.exit_status().error();
  if (node != nullptr) *node = call.node();
  if (*call.exit_status() == 0) return take_terminal_text(call.output, true);
  return fail(Code::kConflict, std::string(trim(take_terminal_text(call.errors, true))));
}

}  // namespace coracle::cli
