// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/control.h"

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/limits.h"
#include "json/tree.h"
#include "json/writer.h"

namespace coracle::control {

namespace {

constexpr size_t kLineBytesMax = 64 * 1024;
constexpr size_t kConversationsMax = 16;     // more are closed at once
constexpr Duration kPatience = minutes(10);  // loading an image from slow flash takes its time

std::string command_line(const std::vector<std::string>& words) {
  std::string line;
  json::Writer out(line);
  out.begin_object();
  out.key("words");
  out.begin_array();
  for (const std::string& word : words)
    out.value(word);
  out.end_array();
  out.end_object();
  return line + "\n";
}

std::string answer_line(const Result<std::string>& text) {
  std::string line;
  json::Writer out(line);
  out.begin_object();
  out.member("ok", text.has_value());
  out.member("text", text ? std::string_view(*text) : std::string_view(text.error().message));
  if (!text && !text.error().causes.empty())
    out.member("reason", std::string_view(text.error().causes.front().reason));
  out.end_object();
  return line + "\n";
}

std::string notice_line(const Notice& notice) {
  std::string line;
  json::Writer out(line);
  out.begin_object();
  out.member("warning", std::string_view(notice.warning));
  out.member("done", static_cast<int64_t>(notice.done));
  out.member("total", static_cast<int64_t>(notice.total));
  out.end_object();
  return line + "\n";
}

// The asking side: passes notices on, and collects the line of the answer.
class Question final : public port::StreamEvents, public port::Alarm {
 public:
  Question(port_linux::Machine& machine, NoticeCallback on_notice)
      : machine_(machine),
        on_notice_(std::move(on_notice)),
        timer_(machine.clock().timer(*this)) {
    timer_->arm(machine_.clock().now() + kPatience);
  }
  void on_connected() override { connected = true; }
  void on_bytes(std::string_view bytes) override {
    line += bytes;
    timer_->arm(machine_.clock().now() + kPatience);
    for (size_t end = 0; (end = line.find('\n')) != std::string::npos; line.erase(0, end + 1)) {
      json::Tree tree;
      const Result<json::Node> read = tree.parse(std::string_view(line).substr(0, end));
      if (!read || (*read)["ok"]) return machine_.stop();
      on_notice_({std::string((*read)["warning"].string()),
                  static_cast<uint64_t>((*read)["done"].integer()),
                  static_cast<uint64_t>((*read)["total"].integer())});
    }
    if (line.size() > limits::kJsonBytesMax) machine_.stop();
  }
  void on_closed(std::string_view reason) override {
    why = std::string(reason);
    machine_.stop();
  }
  void on_alarm(port::Timer&) override { machine_.stop(); }

  std::string line;
  std::string why;  // it was closed
  bool connected = false;

 private:
  port_linux::Machine& machine_;
  NoticeCallback on_notice_;
  std::unique_ptr<port::Timer> timer_;
};

}  // namespace

std::string control_path(const std::string& run_dir) {
  return run_dir + "/coracle.sock";
}

bool asks_for_json(const std::vector<std::string>& words, std::string_view listing) {
  if (words.size() < 2 || words[0] != kJsonPrefix) return false;
  std::string asked = words[1];
  for (size_t i = 2; i < words.size(); ++i) {
    if (!words[i].empty()) asked += " " + words[i];
  }
  return asked == listing;
}

class ControlServer::Conversation final : public port::StreamEvents {
 public:
  Conversation(ControlServer& server, uint64_t token, std::unique_ptr<port::Stream> stream)
      : server_(server),
        token_(token),
        stream_(std::move(stream)) {
    stream_->listen_to(*this);
  }

  void answer(const Result<std::string>& text) {
    stream_->send(answer_line(text));
    stream_->finish();
  }

  // Progress is dropped while the client does not read.
  void notify(const Notice& notice) {
    if (!notice.warning.empty() || stream_->queued() == 0) stream_->send(notice_line(notice));
  }

 private:
  void on_bytes(std::string_view bytes) override {
    if (asked_) return;
    line_ += bytes;
    const size_t end = line_.find('\n');
    if (end == std::string::npos && line_.size() <= kLineBytesMax) return;
    asked_ = true;
    if (end == std::string::npos) return answer(fail(Code::kBadRequest, "the command is too long"));
    json::Tree tree;
    const auto command = tree.parse(std::string_view(line_).substr(0, end));
    std::vector<std::string> words;
    if (command) {
      for (const json::Node word : (*command)["words"])
        words.emplace_back(word.string());
    }
    server_.site_.on_command(token_, words);
  }

  void on_closed(std::string_view) override {
    server_.conversations_.erase(token_);
  }  // *this is gone

  ControlServer& server_;
  uint64_t token_;
  std::unique_ptr<port::Stream> stream_;
  std::string line_;
  bool asked_ = false;
};

ControlServer::ControlServer(ControlSite& site) : site_(site) {}
ControlServer::~ControlServer() = default;

Result<> ControlServer::listen(port::Network& network, const std::string& path) {
  listener_ = TRY(network.listen_local(path, *this));
  return {};
}

void ControlServer::answer(uint64_t token, const Result<std::string>& text) {
  const auto found = conversations_.find(token);
  if (found != conversations_.end()) found->second->answer(text);
}

bool ControlServer::notify(uint64_t token, const Notice& notice) {
  const auto found = conversations_.find(token);
  if (found == conversations_.end()) return false;
  found->second->notify(notice);
  return true;
}

void ControlServer::on_accept(std::unique_ptr<port::Stream> stream) {
  if (conversations_.size() >= kConversationsMax) return;
  const uint64_t token = next_token_++;
  conversations_[token] = std::make_unique<Conversation>(*this, token, std::move(stream));
}

Result<std::string> ask_daemon(port_linux::Machine& machine,
                               const std::string& path,
                               const std::vector<std::string>& words,
                               NoticeCallback on_notice) {
  Question question(machine, std::move(on_notice));
  const auto stream = machine.network().connect_local(path, question);
  stream->send(command_line(words));
  machine.run();
  if (!question.connected)
    return fail(
        Code::kNotFound,
        join({"cannot connect to a daemon on this machine (check that it runs, and --run-dir): ",
              question.why}));
  const size_t end = question.line.find('\n');
  if (end == std::string::npos)
    return fail(Code::kUnavailable, "no response from the daemon; see its log");
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(std::string_view(question.line).substr(0, end)));
  std::string text(answer["text"].string());
  if (answer["ok"].boolean()) return text;
  const std::string_view reason = answer["reason"].string();
  Error error = fail(Code::kUnavailable, text);
  return reason.empty() ? error : with_reason(std::move(error), reason);
}

}  // namespace coracle::control
