// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/log_site.h"

#include "api/commands/remote_commands.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "budget/budget.h"
#include "cluster/status_answer.h"
#include "image/handler/image_handler.h"
#include "node/agent.h"
#include "nodeapi/stats/node_pages.h"
#include "nodeapi/system_logs.h"
#include "storage/handler/volume_handler.h"

namespace coracle::nodeapi {

namespace {

constexpr size_t kPageBytes = 256 * 1024;  // before its real size is known
constexpr size_t kLogBytes = 128 * 1024;

Result<api::LogOptions> read_options(const http::Request& request,
                                     std::string_view container,
                                     Wall now) {
  api::LogOptions options;
  options.container = std::string(container);
  for (const auto& [name, value] : http::parse_query(request.query)) {
    const bool truth = value == "true";
    if (name == "follow") options.follow = truth;
    if (name == "previous") options.previous = truth;
    if (name == "timestamps") options.timestamps = truth;
    if (name == "tailLines") options.tail_lines = parse_signed(value);
    if (name == "limitBytes") options.limit_bytes = parse_signed(value);
    if (name == "sinceSeconds") {
      const int64_t age = parse_signed(value).value_or(0);
      if (age <= 0) return fail(Code::kBadRequest, "invalid sinceSeconds: must be greater than 0");
      options.since = now + seconds(-age);
    }
    if (name != "sinceTime") continue;
    options.since = parse_rfc3339(value);
    if (!options.since)
      return fail(Code::kBadRequest, "invalid sinceTime: expected an RFC 3339 time");
  }
  return options;
}

}  // namespace

class LogSite::Tail final : api::LogSink {
 public:
  Tail(LogSite& site, http::Response& response) : site_(site), response_(response) {}

  // Servers ask for all their clients, so the Pod's namespace pays.
  Result<> reserve(budget::Budget& budget, std::string_view ns) {
    const budget::Owner owner = budget::namespace_owner(ns);
    TRY(place_.take(budget.logs, owner, 1));
    return memory_.take(budget.memory, owner, kLogBytes);
  }
  Result<> open(api::PodLogs& logs, const api::Object& pod, const api::LogOptions& options) {
    stream_ = TRY(logs.open(pod, options, *this));
    const http::Header headers[] = {{"content-type", "text/plain"}};
    response_.start(200, headers);
    begun_ = true;
    if (!early_.empty()) on_log(early_);
    std::string().swap(early_);
    return {};
  }
  bool over() const { return over_; }
  void on_drained() { stream_->pause(false); }

 private:
  void on_log(std::string_view bytes) override {
    if (!begun_) {
      early_ += bytes;
      return;
    }
    response_.write(bytes);
    if (response_.backlog() >= limits::kSendBufferBytesMax) stream_->pause(true);
  }
  void on_log_end() override {
    over_ = true;
    if (begun_) site_.ended(response_);
  }

  LogSite& site_;
  http::Response& response_;
  budget::Reservation place_;
  budget::Reservation memory_;
  std::unique_ptr<api::LogStream> stream_;
  std::string early_;
  bool begun_ = false;
  bool over_ = false;
};

LogSite::LogSite(api::Client& client,
                 port::Clock& clock,
                 budget::Budget& budget,
                 AuthOptions options)
    : state_(client.state()),
      budget_(budget),
      auth_(client, clock, budget.reviews, std::move(options), {this, &LogSite::on_decision}),
      sessions_(clock, budget) {}
LogSite::~LogSite() = default;

void LogSite::share_images(std::unique_ptr<ImageHandler> images) {
  images_ = std::move(images);
}

void LogSite::serve_volumes(std::unique_ptr<VolumeHandler> volumes,
                            std::unique_ptr<ClaimContentHandler> contents) {
  contents_ = std::move(contents);
  volumes_ = std::move(volumes);
}

void LogSite::on_request(http::Request&& request, http::Response& response) {
  if (images_ != nullptr && ImageHandler::takes(request.path))
    return images_->on_request(std::move(request), response);
  const bool is_for_volumes = request.path.starts_with(api::kVolumesPath);
  if (is_for_volumes && contents_ != nullptr && contents_->takes(request.path))
    return contents_->on_request(std::move(request), response);
  if (is_for_volumes && volumes_ != nullptr)
    return volumes_->on_request(std::move(request), response);
  if (is_for_volumes && agent_ == nullptr)  // A refusal would end a move.
    return cluster::answer_status(response,
                                  fail(Code::kUnavailable, "the node has not started yet"));
  auth_.check(std::move(request), response);
}

void LogSite::on_decision(const http::Request& request,
                          http::Response& response,
                          const Result<>& decision) {
  const Result<> begun = decision ? begin(request, response) : decision;
  if (!begun) cluster::answer_status(response, begun.error());
}

Result<> LogSite::begin(const http::Request& request, http::Response& response) {
  if (streams::AgentSessions::takes(request.path)) return begin_session(request, response);
  if (commands_ != nullptr && request.path.starts_with(api::kCommandsPath))
    return sessions_.begin_command(*commands_, node_name_, request, response);
  if (SystemLogs::takes(request.path)) return begin_system_log(request, response);
  if (request.path == "/healthz") {
    response.answer(200, "text/plain; charset=utf-8", "ok");
    return {};
  }
  if (NodePages::takes(request.path)) {
    if (agent_ == nullptr) return fail(Code::kUnavailable, "the node has not started yet");
    if (!response.reserve(kPageBytes)) {
      waiting_[&response] = request;
      return {};
    }
    if (pages_ == nullptr) pages_ = std::make_unique<NodePages>(*agent_);
    return pages_->answer(request, response);
  }
  const std::vector<std::string_view> parts = split(request.path, '/');
  if (parts.size() != 5 || parts[1] != "containerLogs" || request.method != "GET")
    return fail(Code::kNotFound, "path not found");
  if (agent_ == nullptr) return fail(Code::kUnavailable, "the node has not started yet");
  const api::ObjectRef pod = state_.get(api::kPod, parts[2], parts[3]);
  if (!pod) return fail(Code::kNotFound, join({"pod \"", parts[3], "\" not found on this node"}));
  const api::LogOptions options =
      TRY(read_options(request, parts[4], agent_->context().ports.clock.wall()));
  auto tail = std::make_unique<Tail>(*this, response);
  TRY(tail->reserve(budget_, pod->ns()));
  TRY(tail->open(*agent_, *pod, options));
  if (tail->over()) {
    response.finish();
    return {};
  }
  tails_[&response] = std::move(tail);
  return {};
}

Result<> LogSite::begin_session(const http::Request& request, http::Response& response) {
  const std::vector<std::string_view> parts = split(request.path, '/');
  if (parts.size() < 4) return fail(Code::kNotFound, "path not found");
  if (agent_ == nullptr) return fail(Code::kUnavailable, "the node has not started yet");
  const api::ObjectRef pod = state_.get(api::kPod, parts[2], parts[3]);
  if (!pod) return fail(Code::kNotFound, join({"pod \"", parts[3], "\" not found on this node"}));
  return sessions_.begin(*agent_, pod, request, response);
}

Result<> LogSite::begin_system_log(const http::Request& request, http::Response& response) {
  if (agent_ == nullptr) return fail(Code::kUnavailable, "the node has not started yet");
  const node::NodeContext& around = agent_->context();
  if (system_logs_ == nullptr)
    system_logs_ = std::make_unique<SystemLogs>(around.ports.disk, around.ports.queues,
                                                around.options.log_link_directory);
  return system_logs_->begin(request, response);
}

// From inside the stream's own event, the last thing it does.
void LogSite::ended(http::Response& response) {
  response.finish();
  tails_.erase(&response);
}

void LogSite::on_drained(http::Response& response) {
  if (const auto waited = waiting_.extract(&response))
    return on_decision(waited.mapped(), response, {});
  const auto found = tails_.find(&response);
  if (found != tails_.end()) return found->second->on_drained();
  sessions_.on_drained(response);
  if (system_logs_ != nullptr) system_logs_->on_drained(response);
  if (images_ != nullptr) images_->on_drained(response);
  if (contents_ != nullptr) contents_->on_drained(response);
}

void LogSite::on_gone(http::Response& response) {
  auth_.forget(response);
  waiting_.erase(&response);
  tails_.erase(&response);
  sessions_.on_gone(response);
  if (system_logs_ != nullptr) system_logs_->on_gone(response);
  if (images_ != nullptr) images_->on_gone(response);
  if (volumes_ != nullptr) volumes_->on_gone(response);
  if (contents_ != nullptr) contents_->on_gone(response);
}

}  // namespace coracle::nodeapi
