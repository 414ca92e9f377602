// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/meter.h"

#include <algorithm>
#include <cstdio>

#include "base/bytes.h"
#include "base/metrics.h"

namespace coracle::apiserver {
namespace {

// apiserver pkg/endpoints/metrics: the verbs of HTTP, but for lists and watches.
constexpr std::string_view kVerbNames[] = {"GET", "LIST",  "WATCH",  "POST",
                                           "PUT", "PATCH", "DELETE", "DELETECOLLECTION"};

std::string_view name_of(Verb verb) {
  return kVerbNames[static_cast<size_t>(verb)];
}

// With the bounds that upstream's service level objectives name: 1 s, 5 s and 30 s.
constexpr uint32_t kSliBounds[] = {5, 25, 100, 400, 1000, 5000, 30000};
constinit metrics::Family sli_durations(
    {metrics::Endpoint::kServer, metrics::Type::kHistogram,
     "apiserver_request_sli_duration_seconds",
     "Latency of requests, without watches, streams and proxies.", "resource,scope,verb",
     kSliBounds});

std::string_view scope_of(const Request& request) {
  if (!request.name.empty() || request.verb == Verb::kCreate) return "resource";
  return request.ns.empty() ? "cluster" : "namespace";
}

void head(std::string& out, std::string_view name, std::string_view type, std::string_view help) {
  out += join({"# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n"});
}

void line(std::string& out, std::initializer_list<std::string_view> words, uint64_t value) {
  out += join(words);
  out += join({"} ", std::to_string(value), "\n"});
}

std::string in_seconds(int64_t value, int64_t unit) {
  char text[32];
  std::snprintf(text, sizeof text, "%g", static_cast<double>(value) / static_cast<double>(unit));
  return text;
}

}  // namespace

void Meter::count(const Request& request, int code) {
  Row row{request.verb, request.kind, request.subresource, code, 1};
  const auto find = [this, &row] {
    if (row.kind == nullptr) row.subresource = api::Subresource::kNone;
    return std::ranges::find_if(rows_, [&row](const Row& each) {
      return each.verb == row.verb && each.kind == row.kind &&
             each.subresource == row.subresource && each.code == row.code;
    });
  };
  auto found = find();
  if (found == rows_.end() && rows_.size() >= kRowsMax) {
    row.kind = nullptr;
    found = find();
  }
  if (found != rows_.end()) {
    ++found->count;
  } else if (rows_.size() < 2 * kRowsMax) {
    rows_.push_back(row);
  }
}

void Meter::time(const Request& request, Duration taken) {
  if (times_.empty()) times_.resize(kVerbs);
  Times& times = times_[static_cast<size_t>(request.verb)];
  const auto bound = std::lower_bound(kBounds.begin(), kBounds.end(), taken.ms());
  ++times.buckets[static_cast<size_t>(bound - kBounds.begin())];
  times.sum_us += taken.ns / 1000;
  if (request.target != Target::kObjects || request.connects() ||
      request.subresource == api::Subresource::kLog)
    return;
  sli_durations.observe({request.kind->plural, scope_of(request), name_of(request.verb)}, taken);
}

std::string Meter::text(const budget::Budget& budget) const {
  std::string out;
  head(out, "apiserver_request_total", "counter", "Requests by verb, resource and status code.");
  for (const Row& row : rows_) {
    const bool known = row.kind != nullptr;
    line(
        out,
        {"apiserver_request_total{code=\"", std::to_string(row.code),
         "\",component=\"apiserver\",group=\"", known ? row.kind->group : "", "\",resource=\"",
         known ? row.kind->plural : "", "\",subresource=\"", api::subresource_name(row.subresource),
         "\",verb=\"", name_of(row.verb), "\",version=\"", known ? row.kind->version : "", "\""},
        row.count);
  }
  constexpr std::string_view kTime = "apiserver_request_duration_seconds";
  head(out, kTime, "histogram", "Latency of requests, without watches.");
  for (size_t verb = 0; verb < times_.size(); ++verb) {
    const Times& times = times_[verb];
    const std::string labels = join({"{component=\"apiserver\",verb=\"", kVerbNames[verb], "\""});
    uint64_t sum = 0;
    for (size_t at = 0; at < times.buckets.size(); ++at) {
      sum += times.buckets[at];
      const std::string bound =
          at < kBounds.size() ? in_seconds(kBounds[at], 1000) : std::string("+Inf");
      line(out, {kTime, "_bucket", labels, ",le=\"", bound, "\""}, sum);
    }
    out += join({kTime, "_sum", labels, "} ", in_seconds(times.sum_us, 1'000'000), "\n"});
    line(out, {kTime, "_count", labels}, sum);
  }
  constexpr std::string_view kNow = "apiserver_current_inflight_requests";
  head(out, kNow, "gauge", "Requests in progress.");
  line(out, {kNow, "{request_kind=\"mutating\""}, budget.writes.used());
  line(out, {kNow, "{request_kind=\"readOnly\""}, budget.reads.used());
  head(out, "apiserver_longrunning_requests", "gauge", "Open watches.");
  line(out, {"apiserver_longrunning_requests{verb=\"WATCH\""}, budget.watches.used());
  head(out, "apiserver_audit_event_total", "counter", "Events written to the audit log.");
  line(out, {"apiserver_audit_event_total{"}, audited);
  return out;
}

}  // namespace coracle::apiserver
