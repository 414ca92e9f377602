// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_commands.h"

#include "http/client.h"
#include "http/url.h"
#include "json/tree.h"
#include "node/cri/spdy_client.h"

namespace coracle::node {

namespace {

constexpr size_t kStatusBytesMax = size_t{1} << 20;  // it quotes the command

class SyncCommand final : public port::Command {
 public:
  explicit SyncCommand(CriCall call) : call_(std::move(call)) {}
  void send(std::string) override {}
  void close_input() override {}
  size_t queued() const override { return 0; }
  void resize(uint16_t, uint16_t) override {}
  void pause_output(bool) override {}

 private:
  CriCall call_;
};

// The requests for Exec, ExecSync and Attach begin with the same fields.
grpc::Writer command_request(const CriCommand& command) {
  grpc::Writer request;
  request.text(cri::ExecRequest::kContainerId, command.runtime_id);
  for (const std::string& word : command.words)
    request.item(cri::ExecRequest::kCmd, word);
  return request;
}

// The Status object that ends a session of v4.channel.k8s.io.
port::CommandEnd command_end(json::Node status) {
  if (status["status"].string() == "Success") return {};
  for (const json::Node cause : status["details"]["causes"]) {
    if (cause["reason"].string() == "ExitCode")
      return {true, static_cast<int>(parse_signed(cause["message"].string()).value_or(1)), {}};
  }
  // The session that reports this failure adds the prefix again.
  constexpr std::string_view kPrefix =
      "Internal error occurred: error executing command in container: ";
  std::string_view message = status["message"].string();
  if (message.starts_with(kPrefix)) message.remove_prefix(kPrefix.size());
  return {false, 0, std::string(message)};
}

// It speaks SPDY because the WebSocket protocols of containerd 1.6 cannot close stdin.
class StreamingCommand final : public port::Command, http::DuplexEvents, SpdyClientEvents {
 public:
  StreamingCommand(CriClient& client,
                   const CriPorts& ports,
                   const CriCommand& command,
                   port::CommandEvents& events);

  void send(std::string bytes) override;
  void close_input() override;
  size_t queued() const override { return unsent_.size() + (server_ ? server_->backlog() : 0); }
  void resize(uint16_t columns, uint16_t rows) override;
  void pause_output(bool paused) override;

 private:
  enum StreamId : uint32_t { kStatus = 1, kStdin = 3, kStdout = 5, kStderr = 7, kResize = 9 };
  void connect(const CriPorts& ports, std::string_view location);
  void on_head(int status, const std::vector<http::Header>&) override;
  void on_body(std::string_view bytes) override;
  void on_end() override {}  // on_head() has closed a connection that was not upgraded.
  void on_failed(std::string_view why) override;
  void on_sent() override {
    if (queued() == 0) events_.on_input_taken();
  }
  void open_streams();
  void on_stream_accepted() override;
  void on_stream_data(uint32_t stream, std::string_view bytes) override;
  void on_frame_out(std::string frame) override { server_->write(frame); }
  void write(const std::string& frames);
  void finish(const port::CommandEnd& end);

  port::CommandEvents& events_;
  const bool has_input_;
  const bool has_terminal_;
  CriCall call_;
  std::unique_ptr<http::Client> server_;
  SpdyClient spdy_{*this};
  std::string unsent_;  // frames that wait until the server has accepted all streams
  std::string status_;
  size_t unaccepted_ = 0;
  bool is_upgraded_ = false;
  bool is_paused_ = false;
  bool is_over_ = false;
};

StreamingCommand::StreamingCommand(CriClient& client,
                                   const CriPorts& ports,
                                   const CriCommand& command,
                                   port::CommandEvents& events)
    : events_(events),
      has_input_(command.input),
      has_terminal_(command.terminal) {
  grpc::Writer request = command_request(command);
  const bool is_attach = command.words.empty();
  if (is_attach)
    request.flag(cri::AttachRequest::kStdin, has_input_)
        .flag(cri::AttachRequest::kTty, has_terminal_)
        .flag(cri::AttachRequest::kStdout, true)
        .flag(cri::AttachRequest::kStderr, !has_terminal_);
  else
    request.flag(cri::ExecRequest::kTty, has_terminal_)
        .flag(cri::ExecRequest::kStdin, has_input_)
        .flag(cri::ExecRequest::kStdout, true)
        .flag(cri::ExecRequest::kStderr, !has_terminal_);
  call_ = client.runtime(is_attach ? "Attach" : "Exec", request,
                         [this, &ports](const grpc::Status& status, grpc::Message reply) {
                           if (!status.ok()) return finish({false, 0, status.text()});
                           connect(ports, reply.text(cri::StreamingResponse::kUrl));
                         });
}

void StreamingCommand::connect(const CriPorts& ports, std::string_view location) {
  const Result<http::Url> url = http::parse_url(location);
  if (!url || url->tls)
    return finish({false, 0, "the runtime's streaming server must use plain HTTP, not TLS"});
  http::Request request;
  request.method = "POST";
  request.path = url->target;
  request.headers = {{"connection", "Upgrade"},
                     {"upgrade", "SPDY/3.1"},
                     {"x-stream-protocol-version", "v4.channel.k8s.io"}};
  server_ = std::make_unique<http::Client>(ports.clock, ports.network,
                                           port::Endpoint{url->host, url->port}, nullptr);
  // A command may leave its input unread for any length of time.
  server_->upgrade(request, *this, http::IfStalled::kWait);
}

void StreamingCommand::on_head(int status, const std::vector<http::Header>&) {
  if (status != 101)
    return finish(
        {false, 0,
         "the runtime's streaming server answered with HTTP status " + std::to_string(status)});
  server_->pause(is_paused_);
  open_streams();
}

void StreamingCommand::on_body(std::string_view bytes) {
  if (!spdy_.receive(bytes)) return finish({false, 0, "the runtime sent an invalid SPDY frame"});
  if (status_.empty()) return;
  json::Tree tree;
  if (const Result<json::Node> status = tree.parse(status_)) finish(command_end(*status));
}

void StreamingCommand::open_streams() {
  is_upgraded_ = true;
  const auto open = [this](StreamId id, std::string_view type) {
    ++unaccepted_;
    server_->write(spdy_.open_stream(id, "streamtype", type));
  };
  open(kStatus, "error");
  if (has_input_) open(kStdin, "stdin");
  open(kStdout, "stdout");
  if (has_terminal_)
    open(kResize, "resize");
  else
    open(kStderr, "stderr");
}

void StreamingCommand::on_stream_accepted() {
  if (unaccepted_ == 0 || --unaccepted_ > 0 || unsent_.empty()) return;
  server_->write(std::exchange(unsent_, {}));
}

void StreamingCommand::on_stream_data(uint32_t stream, std::string_view bytes) {
  if (stream == kStdout || stream == kStderr) events_.on_output(stream == kStderr, bytes);
  if (stream == kStatus && status_.size() < kStatusBytesMax) status_ += bytes;
}

void StreamingCommand::on_failed(std::string_view why) {
  finish({false, 0, join({"the connection to the runtime's streaming server ended: ", why})});
}

void StreamingCommand::finish(const port::CommandEnd& end) {
  is_over_ = true;
  unsent_.clear();
  if (server_ != nullptr) server_->close();
  events_.on_command_over(end);
}

void StreamingCommand::write(const std::string& frames) {
  if (is_over_) return;
  if (!is_upgraded_ || unaccepted_ > 0) {
    unsent_ += frames;
    return;
  }
  server_->write(frames);
  server_->flush();  // The caller may destroy the command in this turn.
}

void StreamingCommand::send(std::string bytes) {
  if (has_input_) write(SpdyClient::data_frames(kStdin, bytes));
}

void StreamingCommand::close_input() {
  if (has_input_) write(SpdyClient::end_frame(kStdin));
}

void StreamingCommand::resize(uint16_t columns, uint16_t rows) {
  if (!has_terminal_) return;
  write(SpdyClient::data_frames(kResize, join({R"({"Width":)", std::to_string(columns),
                                               R"(,"Height":)", std::to_string(rows), "}\n"})));
}

void StreamingCommand::pause_output(bool paused) {
  is_paused_ = paused;
  if (is_upgraded_) server_->pause(paused);
}

}  // namespace

std::unique_ptr<port::Command> cri_exec_sync(CriClient& client,
                                             const CriCommand& command,
                                             Duration timeout,
                                             port::CommandEvents& events) {
  // CRI-O kills the process only at this time-out, for which 0 means never. It is rounded up, so
  // that the caller's own time-out comes first.
  const int64_t limit = std::max<int64_t>((timeout + milliseconds(999)).seconds(), 1);
  return std::make_unique<SyncCommand>(client.runtime(
      "ExecSync", command_request(command).number(cri::ExecSyncRequest::kTimeout, limit),
      [&events](const grpc::Status& status, grpc::Message reply) {
        if (!status.ok()) return events.on_command_over({false, 0, status.text()});
        events.on_output(false, reply.text(cri::ExecSyncResponse::kStdout));
        events.on_output(true, reply.text(cri::ExecSyncResponse::kStderr));
        events.on_command_over(
            {true, static_cast<int>(reply.number(cri::ExecSyncResponse::kExitCode)), {}});
      },
      Duration{}));
}

std::unique_ptr<port::Command> cri_stream(CriClient& client,
                                          const CriPorts& ports,
                                          const CriCommand& command,
                                          port::CommandEvents& events) {
  return std::make_unique<StreamingCommand>(client, ports, command, events);
}

}  // namespace coracle::node
