// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/requests.h"

#include "archive/space_guard.h"
#include "json/writer.h"

namespace coracle::backup {
namespace {

std::string success_line(const TaskResult& result) {
  const Backup& backup = *result.backup;
  if (result.series.empty())
    return join(
        {"deleted the backup ", describe(backup), " of ", series_title(backup.series), "\n"});
  std::string line =
      join({"backup ", backup.id, " of ", series_title(result.series), ": ",
            node::human_size(backup.bytes), ", ", node::human_size(result.uploaded_bytes), " new"});
  if (result.frozen_for > Duration())
    line += join({", Pods paused for ", std::to_string(result.frozen_for.ms()), " ms"});
  return line + "\n";
}

}  // namespace

void Requests::add_backup(uint64_t token, std::set<std::string> series) {
  requests_.push_back({token, std::move(series)});
}

void Requests::add_deletion(uint64_t token, Task deletion) {
  requests_.push_back({.token = token, .waiting = {}, .deletion = std::move(deletion)});
}

void Requests::refuse(uint64_t token, const Error& error) {
  Request request{token, {}};
  note_error(request, {}, error);
  answer(request, {});
}

bool Requests::has_work() const {
  return std::ranges::any_of(
      requests_, [](const Request& each) { return !each.waiting.empty() || each.deletion; });
}

bool Requests::has_deletion() const {
  return std::ranges::any_of(requests_,
                             [](const Request& each) { return each.deletion.has_value(); });
}

bool Requests::wants(const std::string& series) const {
  return std::ranges::any_of(requests_,
                             [&](const Request& each) { return each.waiting.contains(series); });
}

std::string Requests::first_wanted_claim() const {
  for (const Request& request : requests_) {
    for (const std::string& series : request.waiting) {
      if (series != kStateSeries) return series;
    }
  }
  return {};
}

std::optional<Task> Requests::take_deletion() {
  for (Request& request : requests_) {
    if (!request.deletion) continue;
    request.running.emplace();
    return std::exchange(request.deletion, {});
  }
  return {};
}

void Requests::note_start(const std::string& series) {
  for (Request& request : requests_) {
    if (request.waiting.erase(series) > 0) request.running.insert(series);
  }
}

void Requests::note_error(Request& request, std::string_view subject, const Error& error) {
  request.error += join(
      {request.error.empty() ? "" : "; ", subject, subject.empty() ? "" : ": ", error.message});
  request.may_retry = request.may_retry && is_transient(error);
}

void Requests::note_result(const TaskResult& result) {
  for (Request& request : requests_) {
    if (request.running.erase(result.series) == 0) continue;
    if (!result.backup) request.failed.insert(result.series);
    if (result.backup)
      request.output += success_line(result);
    else
      note_error(request,
                 result.series.empty() ? "" : "cannot back up " + series_title(result.series),
                 result.backup.error());
  }
}

// What a client that has left has asked for is still done.
void Requests::show_progress(uint64_t bytes) {
  for (const Request& request : requests_)
    replies_.show_progress(request.token, bytes);
}

void Requests::answer(const Request& request, std::string_view warnings) {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("output", request.output);
  out.member("warnings", warnings);
  out.member("error", request.error);
  out.member("retry", request.may_retry);
  out.key("failed");
  out.begin_array();
  for (const std::set<std::string>* list : {&request.failed, &request.running, &request.waiting}) {
    for (const std::string& series : *list)
      out.value(series);
  }
  out.end_array();
  out.end_object();
  replies_.reply(request.token, text);
}

void Requests::answer_finished(const Result<>& after, std::string_view warnings) {
  requests_.remove_if([&](Request& request) {
    if (!request.waiting.empty() || !request.running.empty() || request.deletion) return false;
    if (!after) note_error(request, {}, after.error());
    answer(request, warnings);
    return true;
  });
}

// One whose backups are complete has succeeded all the same.
void Requests::fail_all(const Error& error) {
  answer_finished({}, {});
  for (Request& request : std::exchange(requests_, {})) {
    note_error(request, {}, error);
    answer(request, {});
  }
}

}  // namespace coracle::backup
