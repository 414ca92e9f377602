// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/reflector.h"

#include <algorithm>

#include "api/network/agent_link.h"
#include "api/pod/network_view.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"
#include "client/event_text.h"
#include "client/paths.h"

namespace coracle::client {

namespace {

// kube-apiserver's Node authorizer learns of a Pod a moment after its node does.
constexpr Duration kAuthorizerLag = seconds(2);
constexpr Duration kForbiddenPauseMax = minutes(1);  // until a foreign server's RBAC is changed
constexpr Duration kLivedLong = seconds(1);          // its end is no failure
// When a backup is restored versions jump by more (store/backup/backup.cc): a server that is so far
// behind has the store from before.
constexpr uint64_t kBehindMax = uint64_t{1} << 31;
constexpr size_t kLineBytesMax = limits::kBodyBytesMax + 64 * 1024;

}  // namespace

std::string Reflector::query() const {
  std::string query =
      paging_ ? "limit=20" : "watch=1&allowWatchBookmarks=true&timeoutSeconds=86400";
  std::string fields;
  if (!selection_.name.empty()) fields = "metadata.name=" + selection_.name;
  if (!selection_.node.empty()) fields = "spec.nodeName=" + selection_.node;
  if (!fields.empty()) query += "&fieldSelector=" + http::percent_encode(fields);
  if (paging_)
    return next_page_.empty() ? query : query + "&continue=" + http::percent_encode(next_page_);
  if (listing_) query += "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan";
  const uint64_t least = version_ > kBehindMax ? version_ - kBehindMax : 0;
  const uint64_t from = listing_ ? least : version_;
  if (from > 0) query += "&resourceVersion=" + std::to_string(from);
  return query;
}

void Reflector::run(http::Channel& channel) {
  if (running_) return;
  // A list that broke off is taken from its beginning.
  if (!complete_ || polled()) listing_ = true;
  paging_ = selection_.is_foreign && listing_ && !polled();
  running_ = true;
  bad_ = false;
  status_ = 0;
  rest_.clear();
  began_ = clock_.now();
  http::Request request;
  request.method = "GET";
  if (polled()) {
    const api::Key key{selection_.kind, selection_.ns, selection_.name};
    request.path = object_path(key, api::Subresource::kNone);
  } else {
    request.path = collection_path(*selection_.kind, selection_.ns);
    request.query = query();
  }
  request.headers = {{"accept", std::string(selection_.accept)}};
  if (!polled() && !selection_.is_foreign) {
    request.headers.push_back(
        {std::string(api::kAgentWatchHeader), std::to_string(selection_.bookmarks.seconds())});
    const uint64_t since = listing_ && !needs_digests_ ? reflected_.checksum_version(*this) : 0;
    if (since > 0)
      request.headers.push_back({std::string(api::kSinceHeader), std::to_string(since)});
    else if (listing_)
      request.headers.push_back({std::string(api::kKnownHeader), offer_known()});
  }
  if (listing_ && next_page_.empty()) reflected_.on_list_begins(*this);
  request_ = channel.send(std::move(request), *this);
}

std::string Reflector::offer_known() {
  offered_.clear();
  std::string digests;
  api::for_each(
      reflected_.known(), *selection_.kind, selection_.ns, [&](const api::ObjectRef& object) {
        if (!selection_.covers(*object) || offered_.size() >= api::kKnownMax) return;
        const bool is_view =
            selection_.accept == api::kNetworkViewType ||
            (selection_.kind == &api::kNode && object->name() != selection_.own_node);
        put_u64(digests, api::object_digest(object->text(), is_view ? 0 : object->version()));
        offered_.push_back(object);
      });
  return base64url(digests);
}

void Reflector::take_unchanged(std::string_view text) {
  const std::string bits = from_base64url(text).value_or("");
  const std::vector<api::ObjectRef> offered = std::exchange(offered_, {});
  for (size_t i = 0; i < offered.size() && i / 8 < bits.size(); ++i) {
    if ((bits[i / 8] >> i % 8 & 1) != 0) reflected_.on_unchanged(*this, *offered[i]);
  }
}

void Reflector::on_head(int status, const std::vector<http::Header>&) {
  status_ = status;
  ahead_ = status == 504 && !selection_.is_foreign;
  unauthorized_ = status == 401;
  if (status != 200) return;
  refusal_.clear();
  refusal_reason_.clear();
}

void Reflector::on_body(std::string_view bytes) {
  if (polled() || paging_) {
    if (rest_.size() + bytes.size() <= (paging_ ? limits::kJsonBytesMax : kLineBytesMax))
      rest_ += bytes;
    return;
  }
  while (!bytes.empty() && !bad_) {
    const size_t end = bytes.find('\n');
    if (rest_.size() + std::min(end, bytes.size()) > kLineBytesMax) {
      bad_ = true;
      return;
    }
    if (end == std::string_view::npos) {
      rest_ += bytes;
      return;
    }
    if (rest_.empty()) {
      take_line(bytes.substr(0, end));
    } else {
      rest_ += bytes.substr(0, end);
      const std::string line = std::exchange(rest_, {});
      take_line(line);
    }
    bytes.remove_prefix(end + 1);
  }
}

void Reflector::on_end() {
  if (polled() && (status_ == 200 || status_ == 404)) take_read();
  if (paging_ && status_ == 200) take_page();
  stop({});
  if (polled() && !bad_) due_ = clock_.now() + selection_.every;
  if (paging_ && status_ == 200 && !bad_) {
    backoff_.reset();
    due_ = clock_.now();
  }
}

void Reflector::take_page() {
  const std::string text = std::exchange(rest_, {});
  json::Tree tree;
  const Result<json::Node> page = tree.parse(text);
  const json::Node metadata = page ? (*page)["metadata"] : json::Node();
  const uint64_t version = parse_unsigned(metadata["resourceVersion"].string()).value_or(0);
  bad_ = version == 0;
  if (bad_) return;
  for (const json::Node item : (*page)["items"])
    take_event("ADDED", item);
  if (bad_) return;
  next_page_ = metadata["continue"].string();
  if (next_page_.empty()) complete_list(version);
}

void Reflector::complete_list(uint64_t version) {
  version_ = version;
  listing_ = needs_digests_ = false;
  complete_ = true;
  refused_ = false;
  backoff_.reset();
  reflected_.on_list_complete(*this, version_);
}

void Reflector::take_read() {
  const std::string text = std::exchange(rest_, {});
  json::Tree tree;
  const Result<json::Node> object = tree.parse(text);
  bad_ = !object;
  version_ = 0;  // a read is of the newest state, whatever was known before
  if (object && status_ == 200) take_event("ADDED", *object);
  if (bad_) return;
  complete_ = true;
  refused_ = false;
  backoff_.reset();
  reflected_.on_list_complete(*this, version_);
}

void Reflector::take_line(std::string_view line) {
  if (trim(line).empty()) return;
  json::Tree tree;
  json::ParseNotes notes;
  const Result<json::Node> event = tree.parse(line, &notes);
  if (!event) {
    bad_ = true;
    return;
  }
  if (status_ != 200) return take_error(*event);
  const std::string_view type = (*event)["type"].string();
  const json::Node object = (*event)["object"];
  if (type == "ERROR") return take_error(object);
  if (type == "BOOKMARK") return take_bookmark(object);
  const bool is_plain = event->size() == 2 && notes.duplicates.empty();
  take_event(type, object, is_plain ? stored_text_of_event(line, type) : std::string());
}

void Reflector::take_event(std::string_view type, json::Node object, std::string stored_text) {
  const uint64_t version =
      parse_unsigned(object["metadata"]["resourceVersion"].string()).value_or(0);
  Result<api::ObjectRef> made = api::make_object(*selection_.kind, std::move(stored_text), version);
  if (!made) made = api::seal(*selection_.kind, object, version);
  if (!made || version == 0) {
    bad_ = true;
    return;
  }
  if (!listing_ || polled()) version_ = std::max(version_, version);
  if (type == "DELETED") return reflected_.on_gone(*this, **made);
  reflected_.on_object(*this, std::move(*made));
}

void Reflector::take_bookmark(json::Node object) {
  const json::Node metadata = object["metadata"];
  const uint64_t version = parse_unsigned(metadata["resourceVersion"].string()).value_or(0);
  if (!listing_) {
    version_ = std::max(version_, version);
    return;
  }
  if (metadata["annotations"]["k8s.io/initial-events-end"].string() != "true") return;
  if (const std::optional<uint64_t> sum =
          parse_unsigned(metadata["annotations"][api::kChecksumAnnotation].string())) {
    needs_digests_ = !reflected_.confirm_checksum(*this, *sum);
    if (needs_digests_) return;
  }
  take_unchanged(metadata["annotations"][api::kUnchangedAnnotation].string());
  complete_list(version);
}

void Reflector::take_error(json::Node status) {
  const int64_t code = status["code"].integer();
  needs_digests_ = needs_digests_ || (code == 410 && listing_);
  // 504: the version is beyond the server's, whose etcd was restored.
  if (code == 410 || (code == 504 && selection_.is_foreign)) return list_again();
  bad_ = true;
  refused_ = !selection_.is_foreign || backoff_.delay() >= kAuthorizerLag;
  if (selection_.is_foreign && code == 403 && refusal_.empty() && selection_.name.empty())
    LOG(kWarn, "client: the node's RBAC rules lack a permission",
        kv("error", status["message"].string()));
  refusal_ = status["message"].string();
  refusal_reason_ = status["details"]["causes"].first()["reason"].string();
  // Every list would say the same.
  if (code == 401 && selection_.kind == &api::kNode)
    LOG(kWarn, "client: authentication failed", kv("error", status["message"].string()));
  LOG(kDebug, "client: watch failed", kv("kind", selection_.kind->plural),
      kv("error", status["message"].string()));
}

void Reflector::stop(std::string_view) {
  running_ = false;
  offered_.clear();
  // A refusal is one Status without a line's end.
  if (const std::string rest = std::exchange(rest_, {}); status_ != 200 && !rest.empty())
    take_line(rest);
  const bool lived = !bad_ && clock_.now() - began_ >= kLivedLong;
  if (lived)
    backoff_.reset();
  else if (selection_.is_foreign && is_forbidden())
    backoff_.next(kForbiddenPauseMax);
  else
    backoff_.next();
  due_ = clock_.now() + backoff_.delay();
  reflected_.on_stopped(*this);
}

}  // namespace coracle::client
