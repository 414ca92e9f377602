// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/list_stream.h"

#include "api/protobuf/encoder.h"
#include "api/protobuf/protobuf_answer.h"
#include "apiserver/response.h"
#include "apiserver/rest/formatting_charge.h"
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
      measures_(plan_.format.protobuf),
      accepts_gzip_(http::accepts_gzip(exchange.request.http.header("accept-encoding"))) {
  read(std::move(rows));
}

void ListStream::read(std::unique_ptr<store::Rows> rows) {
  rows_ = std::make_unique<ShownRows>(parts_, kind(), std::move(rows), *this, exchange_.response());
}

void ListStream::run() {
  append_head();
  pump();
}

// The metadata goes last if it may carry a continue token, which is known only then.
void ListStream::append_head() {
  if (plan_.format.protobuf) return;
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
    int64_t remaining = std::max<int64_t>(plan_.remaining, 0) - static_cast<int64_t>(items_);
    if (!plan_.selection.everything()) {
      remaining = 0;
    } else if (remaining <= 0) {
      const Result<uint64_t> rest = parts_.store.count(plan_.prefix, last_key_);
      remaining = rest ? static_cast<int64_t>(*rest) : 0;
    }
    out.member("continue",
               std::string_view(encode_continue(
                   {static_cast<int64_t>(version_), below, plan_.server, plan_.began, remaining})));
    if (remaining > 0) out.member("remainingItemCount", remaining);
  }
  out.end_object();
  return text;
}

void ListStream::append_tail() {
  if (plan_.format.protobuf) return;
  chunk_ += ']';
  if (limit_ > 0) chunk_ += join({",\"metadata\":", tail_metadata()});
  chunk_ += "}\n";
}

void ListStream::append_item(const store::Rows::Row& row) {
  const bool first = items_++ == 0;
  if (plan_.format.protobuf) return encode_item(row);
  const View view{&kind(), row.text, row.version};
  if (!first) chunk_ += ',';
  if (plan_.format.shape == Shape::kTable)
    return append_row(chunk_, view, plan_.format, parts_.clock.wall());
  const size_t begin = chunk_.size();
  append_formatted(chunk_, view, plan_.format, {});
  if (plan_.format.shape == Shape::kObject && !kind().is_custom) remove_type(chunk_, begin);
}

void ListStream::encode_item(const store::Rows::Row& row) {
  std::string text;
  append_formatted(text, {&kind(), row.text, row.version}, plan_.format, {});
  const size_t begin = chunk_.size();
  const bool only_counts = measures_ && begin >= chunk_bytes();
  const bool is_partial = plan_.format.shape == Shape::kPartial;
  api::ProtobufEncoder encoder(only_counts ? nullptr : &chunk_);
  const size_t item = encoder.open(api::kProtobufListItems);
  encoder.add_fields(is_partial ? api::kPartialObjectMetadata : *kind().message, text);
  encoder.close(item);
  const size_t end = encoder.finish();
  if (only_counts) {
    awaited_bytes_ += static_cast<int64_t>(end);
  } else if (measures_) {
    encoded_key_ = row.key;
  } else {
    awaited_bytes_ -= static_cast<int64_t>(end - begin);
  }
  if (encoder.omitted().empty() || !omission_.empty()) return;
  omission_ = join({"the field \"", encoder.omitted().substr(0, 100), "\" of ",
                    api::skim(text, {"metadata", "name"}), " is served as application/json only"});
}

Result<ShownRows::Read> ListStream::step() {
  if (plan_.format.protobuf && !measures_ && awaited_bytes_ <= 0) return ShownRows::Read::kEnd;
  store::Rows::Row row;
  const ShownRows::Read read = TRY(rows_->next(row));
  if (read != ShownRows::Read::kRow) return read;
  if (limit_ > 0 && items_ >= limit_) {
    more_ = true;
    return ShownRows::Read::kEnd;
  }
  FormattingCharge charge;
  TRY(charge.take(parts_, row.text, plan_.selection, plan_.format.needs_tree()));
  if (plan_.selection.matches(row.text)) {
    append_item(row);
    if (limit_ > 0) last_key_ = std::string(row.key);
  }
  return read;
}

// The first chunk decides whether the answer is compressed.
size_t ListStream::chunk_bytes() const {
  return accepts_gzip_ && !started_ ? http::kGzipBytesMin + 1 : limits::kListChunkBytes;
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
    while (measures_ || chunk_.size() < chunk_bytes()) {
      const Result<ShownRows::Read> read = step();
      if (!read) return give_up(read.error());
      if (*read == ShownRows::Read::kWait) return;
      if (*read == ShownRows::Read::kEnd) return finish();
    }
    send_chunk(false);
    if (exchange_.response()->backlog() >= limits::kSendBufferBytesMax) return await_client();
    if (gzip_) return yield();  // many chunks would fit into the send buffer
  }
}

void ListStream::send_chunk(bool last) {
  http::Response& response = *exchange_.response();
  if (!started_) {
    std::vector<http::Header> headers = {
        {"content-type",
         std::string(plan_.format.protobuf ? kProtobuf : text_type(exchange_.request))},
        {"cache-control", "no-cache, private"}};
    if (accepts_gzip_) {
      gzip_ = std::make_unique<http::GzipStream>();
      rows_->charge_also(http::GzipStream::kMemoryBytes);
      headers.push_back({"content-encoding", "gzip"});
      headers.push_back({"vary", "Accept-Encoding"});
    }
    add_warning_headers(exchange_.request, headers);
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

// Others have their turn before the next chunk is made.
void ListStream::yield() {
  if (!timer_) timer_ = parts_.clock.timer(*this);
  timer_->arm(parts_.clock.now());
}

void ListStream::finish() {
  append_tail();
  if (measures_) return finish_measuring();
  // A conversion webhook may have answered differently the second time.
  if (awaited_bytes_ != 0)
    return give_up(fail(Code::kInternal, "the list changed its length while it was sent"));
  if (!started_) {
    Reply reply;
    reply.text = std::move(chunk_);
    if (plan_.format.protobuf) reply.content_type = kProtobuf;
    return exchange_.reply(std::move(reply));
  }
  send_chunk(true);
  exchange_.response()->finish();
  exchange_.close();
}

void ListStream::finish_measuring() {
  measures_ = false;
  Result<std::unique_ptr<store::Rows>> rest = std::unique_ptr<store::Rows>();
  if (awaited_bytes_ > 0) rest = parts_.store.rows(plan_.prefix, encoded_key_, version_);
  // JSON omits nothing, and needs no history that reaches back to the start of the first pass.
  if (!rest || !omission_.empty()) {
    if (const Result<Format> json = negotiate(exchange_.request, false)) return restart(*json);
    if (!rest) return give_up(rest.error());
    exchange_.request.warnings.push_back(omission_);
  }
  const ListType type = type_of(kind(), plan_.format);
  const uint64_t items_bytes = chunk_.size() + static_cast<uint64_t>(awaited_bytes_);
  chunk_.insert(0, api::protobuf_list_head(type.version, type.name, tail_metadata(), items_bytes));
  if (awaited_bytes_ == 0) return finish();
  read(std::move(*rest));
  items_ = 0;
  pump();
}

void ListStream::restart(Format format) {
  auto rows = parts_.store.rows(plan_.prefix, plan_.after, plan_.at);
  if (!rows) return give_up(rows.error());
  plan_.format = format;
  version_ = (*rows)->version();
  read(std::move(*rows));
  clear_chunk();
  items_ = awaited_bytes_ = 0;
  more_ = false;
  run();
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
