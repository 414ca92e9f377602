// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/list_stream.h"

#include "api/protobuf/protobuf_answer.h"
#include "apiserver/rest/list.h"
#include "apiserver/status.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/log.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

struct ListType {
  std::string version;
  std::string name;
};

ListType type_of(const api::Kind& kind, Format format) {
  if (format.shape == Shape::kPartial)
    return {std::string(meta_version(format.beta)), "PartialObjectMetadataList"};
  return {api::group_version(kind), join({kind.name, "List"})};
}

// Upstream's items of a built-in kind have no kind and apiVersion. client-go clears those of an
// object that it gets, but not those of items, which would then differ from it.
void remove_type(std::string& out, size_t item_begin) {
  const size_t metadata = out.find("\"metadata\":", item_begin);
  if (metadata != std::string::npos) out.erase(item_begin + 1, metadata - item_begin - 1);
}

}  // namespace

ListStream::ListStream(Parts& parts,
                       Exchange& exchange,
                       ListPlan plan,
                       std::unique_ptr<store::Rows> rows)
    : parts_(parts),
      exchange_(exchange),
      plan_(std::move(plan)),
      version_(rows->version()),
      limit_(exchange.request.options.limit),
      measures_(plan_.protobuf),
      accepts_gzip_(http::accepts_gzip(exchange.request.http.header("accept-encoding"))) {
  read(std::move(rows));
}

void ListStream::read(std::unique_ptr<store::Rows> rows) {
  rows_ = std::make_unique<ShownRows>(parts_, kind(), std::move(rows), *this, exchange_);
}

void ListStream::run() {
  append_head();
  pump();
}

// The metadata goes last if it may carry a continue token, which is known only then.
void ListStream::append_head() {
  if (plan_.protobuf) return;
  const std::string metadata = limit_ > 0 ? std::string() : list_metadata(version_);
  if (plan_.format.shape == Shape::kTable) {
    return append_table_head(chunk_, {&kind(), plan_.format.beta, metadata, true});
  }
  const ListType type = type_of(kind(), plan_.format);
  chunk_ += join({"{\"kind\":\"", type.name, "\",\"apiVersion\":\"", type.version, "\","});
  if (!metadata.empty()) chunk_ += join({"\"metadata\":", metadata, ","});
  chunk_ += "\"items\":[";
}

std::string ListStream::tail_metadata() const {
  std::string text;
  json::Writer out(text);
  out.begin_object();
  out.member("resourceVersion", std::string_view(std::to_string(version_)));
  if (more_) {
    const std::string prefix = api::storage_prefix(*exchange_.request.kind);
    const std::string below = last_key_.substr(prefix.size());
    out.member("continue", std::string_view(encode_continue({static_cast<int64_t>(version_), below,
                                                             plan_.server, plan_.began})));
    const Result<uint64_t> rest = parts_.store.count(plan_.prefix, last_key_);
    if (plan_.selection.everything() && rest && *rest > 0) {
      out.member("remainingItemCount", static_cast<int64_t>(*rest));
    }
  }
  out.end_object();
  return text;
}

void ListStream::append_tail() {
  if (plan_.protobuf) {
    // Said again as it was measured, whatever was written meanwhile.
    if (metadata_.empty()) metadata_ = tail_metadata();
    return api::append_protobuf_list_metadata(chunk_, metadata_);
  }
  chunk_ += ']';
  if (limit_ > 0) chunk_ += join({",\"metadata\":", tail_metadata()});
  chunk_ += "}\n";
}

Result<> ListStream::append_item(const store::Rows::Row& row) {
  const View view{&kind(), row.text, row.version};
  const bool first = items_++ == 0;
  if (plan_.protobuf) {
    std::string text;
    append_formatted(text, view, plan_.format, {});
    return api::append_protobuf_item(chunk_, text);
  }
  if (!first) chunk_ += ',';
  if (plan_.format.shape == Shape::kTable) {
    append_row(chunk_, view, plan_.format, parts_.clock.wall());
    return {};
  }
  const size_t begin = chunk_.size();
  append_formatted(chunk_, view, plan_.format, {});
  if (plan_.format.shape == Shape::kObject && !kind().is_custom) remove_type(chunk_, begin);
  return {};
}

Result<ShownRows::Read> ListStream::step() {
  store::Rows::Row row;
  const ShownRows::Read read = TRY(rows_->next(row));
  if (read != ShownRows::Read::kRow) return read;
  if (limit_ > 0 && items_ >= limit_) {
    more_ = true;
    return ShownRows::Read::kEnd;
  }
  if (plan_.selection.matches(row.text)) {
    TRY(append_item(row));
    if (limit_ > 0) last_key_ = std::string(row.key);
  }
  return read;
}

// The first chunk decides whether the answer is compressed.
size_t ListStream::chunk_bytes() const {
  return accepts_gzip_ && !started_ && !measures_ ? http::kGzipBytesMin + 1
                                                  : limits::kListChunkBytes;
}

// A list is a request in progress, and must not keep its place for a client that reads nothing.
void ListStream::await_client() {
  if (!stall_) stall_ = parts_.clock.timer(*this);
  stall_->arm(parts_.clock.now() + limits::kRequestTimeout);
}

void ListStream::on_alarm(port::Timer& timer) {
  if (&timer != stall_.get()) return pump();
  const size_t backlog = exchange_.response()->backlog();
  if (std::exchange(stalled_backlog_, backlog) != backlog) return await_client();
  give_up(fail(Code::kTimeout, "the client is not reading"));
}

void ListStream::pump() {
  if (stall_) stall_->disarm();
  stalled_backlog_ = 0;
  for (;;) {
    while (chunk_.size() < chunk_bytes()) {
      const Result<ShownRows::Read> read = step();
      if (!read) return give_up(read.error());
      if (*read == ShownRows::Read::kWait) return;
      if (*read == ShownRows::Read::kEnd) return finish();
    }
    if (measures_) return measure();
    send_chunk(false);
    if (exchange_.response()->backlog() >= limits::kSendBufferBytesMax) return await_client();
    if (gzip_) return yield();  // many chunks would fit into the send buffer
  }
}

void ListStream::send_chunk(bool last) {
  http::Response& response = *exchange_.response();
  if (!started_) {
    std::vector<http::Header> headers = {
        {"content-type", std::string(plan_.protobuf ? kProtobuf : text_type(exchange_.request))},
        {"cache-control", "no-cache, private"}};
    if (accepts_gzip_) {
      gzip_ = std::make_unique<http::GzipStream>();
      headers.push_back({"content-encoding", "gzip"});
      headers.push_back({"vary", "Accept-Encoding"});
    }
    response.start(200, headers);
    started_ = true;
  }
  if (gzip_) chunk_ = gzip_->compress(chunk_, last);
  if (!chunk_.empty()) response.write(chunk_);
  clear_chunk();
}

void ListStream::clear_chunk() {
  chunk_.clear();
  if (chunk_.capacity() > 4 * limits::kListChunkBytes) std::string().swap(chunk_);
}

void ListStream::measure() {
  measured_ += chunk_.size();
  clear_chunk();
  yield();
}

// Others have their turn before the next chunk is made.
void ListStream::yield() {
  if (!timer_) timer_ = parts_.clock.timer(*this);
  timer_->arm(parts_.clock.now());
}

void ListStream::finish() {
  append_tail();
  if (measures_) return finish_measuring();
  if (!started_) {
    Reply reply;
    reply.text = std::move(chunk_);
    if (plan_.protobuf) reply.content_type = kProtobuf;
    return exchange_.reply(std::move(reply));
  }
  send_chunk(true);
  exchange_.response()->finish();
  exchange_.close();
}

void ListStream::finish_measuring() {
  const ListType type = type_of(kind(), plan_.format);
  std::string head = api::protobuf_head(type.version, type.name, measured_ + chunk_.size());
  if (measured_ == 0) {
    Reply reply;
    reply.text = head + chunk_;
    reply.content_type = kProtobuf;
    return exchange_.reply(std::move(reply));
  }
  auto rows = parts_.store.rows(plan_.prefix, plan_.after, version_);
  if (!rows) return give_up(rows.error());
  read(std::move(*rows));
  chunk_ = std::move(head);
  last_key_.clear();
  items_ = 0;
  more_ = false;
  measures_ = false;
  pump();
}

void ListStream::give_up(const Error& error) {
  // The objects are deleted, even if the history is too short to list them.
  if (!started_ && exchange_.request.verb == Verb::kDeleteCollection)
    return exchange_.reply({200, {}, success_status(exchange_.request, {}, 200)});
  if (!started_) {
    const std::string token =
        plan_.continued ? newest_from(*exchange_.request.kind, plan_.after) : "";
    return exchange_.fail(error, token);
  }
  LOG(kDebug, "apiserver: list response aborted", kv("error", error.message));
  exchange_.response()->abort();
  exchange_.close();
}

}  // namespace coracle::apiserver
