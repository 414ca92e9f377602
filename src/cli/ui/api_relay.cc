// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/ui/api_relay.h"

#include "base/bytes.h"

namespace coracle::cli {

namespace {

constexpr std::string_view kPageLists =
    "/api/v1/nodes /api/v1/pods /api/v1/events /api/v1/persistentvolumeclaims "
    "/api/v1/persistentvolumes /apis/apps/v1/deployments /apis/apps/v1/statefulsets "
    "/apis/apps/v1/daemonsets /apis/coracle.io/v1/updateplans";
constexpr size_t kPageWatchesMax = 16;
constexpr size_t kRelayedListBytesMax = 256 * 1024 * 1024;
constexpr size_t kRelayedMetricsBytesMax = 4 * 1024 * 1024;  // A node may be in wrong hands.

bool is_metrics_path(std::string_view path) {
  const std::vector<std::string_view> parts = split(path, '/');
  if (parts.size() != 7) return path == "/metrics";
  const std::string_view node = parts[4];
  return !node.starts_with('.') &&
         path == join({"/api/v1/nodes/", http::percent_encode(node), "/proxy/metrics"});
}

RelayedRead list_read(std::string_view path, std::string_view query) {
  return {std::string(path),
          join({query, path.ends_with("/events") ? "&fieldSelector=type%3DWarning" : ""})};
}

}  // namespace

std::vector<RelayedRead> reads_for_page(std::string_view path, std::string_view query) {
  if (path.starts_with("get/")) {
    path.remove_prefix(3);
    if (is_metrics_path(path)) return {{std::string(path), {}}};
    // Version 0 is served without a quorum too.
    if (has_word(kPageLists, ' ', path)) return {list_read(path, "resourceVersion=0")};
  }
  std::vector<RelayedRead> reads;
  for (const auto& [list, version] : http::parse_query(query)) {
    if (path != "watch" || !has_word(kPageLists, ' ', list) || !parse_unsigned(version) ||
        reads.size() == kPageWatchesMax)
      return {};
    reads.push_back(list_read(list, "watch=true&resourceVersion=" + version));
  }
  return reads;
}

ApiRelay::ApiRelay(ApiSession& session, const RelayedRead& read, Listener& listener)
    : listener_(listener),
      client_(session.new_client()),
      bytes_left_(read.query.empty() ? kRelayedMetricsBytesMax : kRelayedListBytesMax) {
  http::Request request = session.new_request("GET", read.path);
  request.query = read.query;
  client_->send(request, *this);
}

void ApiRelay::pause(bool paused) {
  if (is_reading_) client_->pause(paused);
}

void ApiRelay::on_head(int status, const std::vector<http::Header>&) {
  is_reading_ = true;
  listener_.on_relay_status(status);
}

void ApiRelay::on_body(std::string_view bytes) {
  if (bytes.size() > bytes_left_) return listener_.on_relay_end();
  bytes_left_ -= bytes.size();
  const size_t whole = bytes.rfind('\n') + 1;
  if (whole > 0) listener_.on_relay_bytes(std::exchange(line_, {}).append(bytes.substr(0, whole)));
  line_ += bytes.substr(whole);
}

void ApiRelay::on_end() {
  is_reading_ = false;
  listener_.on_relay_bytes(line_);
  listener_.on_relay_end();
}

void ApiRelay::on_failed(std::string_view why) {
  line_ = is_reading_ ? "" : why;
  listener_.on_relay_status(502);
  on_end();
}

}  // namespace coracle::cli
