// SPDX-License-Identifier: GPL-2.0-or-later
// DELETE of a collection: the deletes of all objects that match, a bounded number of them at a
// time, each through the pipeline like any other. The answer is a list as it was before, read from
// the store's history so that memory does not grow with it; a Status if that forgot it.
// With a limit, only that page of the list is deleted, as upstream does. Either answer then has
// the continue token.
#include <algorithm>
#include <utility>

#include "apiserver/extension/shown_rows.h"
#include "apiserver/options.h"
#include "apiserver/pipeline.h"
#include "apiserver/rest/list.h"
#include "apiserver/rest/selection.h"
#include "apiserver/rest/write.h"
#include "apiserver/status.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kInFlightMax = 32;
constexpr size_t kInFlightBytesMax = 256 * 1024;  // of stored text; one object always goes
constexpr size_t kWarningsMax = 32;

class Sweep final : public Stream {
 public:
  Sweep(Parts& parts, Exchange& exchange, Selection selection);
  ~Sweep() override;

  void go();
  void on_drained() override { settle(fill()); }  // rows_ has more

 private:
  class One;
  Result<> begin();
  Result<> open_rows();
  Result<> fill();
  void remove(const store::Rows::Row& row);
  void done(const One& one, const Error* why);
  void settle(Result<> result);
  void answer();

  Parts& parts_;
  Exchange& exchange_;
  const Selection selection_;
  std::unique_ptr<ShownRows> rows_;  // a field selector speaks of the version that was asked for
  uint64_t version_ = 0;             // before the first was deleted
  std::string continued_after_;      // as in the request's token
  uint64_t matches_ = 0;
  std::string last_key_;  // that was read
  std::vector<std::unique_ptr<One>> in_flight_;
  size_t in_flight_bytes_ = 0;
  bool filling_ = false;
  std::optional<Error> error_;
};

class Sweep::One final : public Exchange {
 public:
  explicit One(Sweep& sweep) : Exchange(sweep.parts_.pipeline), sweep_(sweep) {}
  void reply(Reply) override { sweep_.done(*this, nullptr); }
  void fail(const Error& error, std::string_view) override { sweep_.done(*this, &error); }
  void close() override {}

  size_t bytes = 0;

 private:
  Sweep& sweep_;
};

Sweep::Sweep(Parts& parts, Exchange& exchange, Selection selection)
    : parts_(parts),
      exchange_(exchange),
      selection_(std::move(selection)) {}

Sweep::~Sweep() = default;

void Sweep::go() {
  settle(begin());
}

Result<> Sweep::begin() {
  const Request& request = exchange_.request;
  if (!request.options.continue_token.empty()) {
    const ContinueToken token = TRY(decode_continue(request.options.continue_token));
    last_key_ = TRY(continued_key(request, token));
    continued_after_ = token.after;
  }
  TRY(open_rows());
  version_ = rows_->version();
  return fill();
}

Result<> Sweep::open_rows() {
  const Request& request = exchange_.request;
  std::unique_ptr<store::Rows> stored = TRY(parts_.store.rows(prefix_of(request), last_key_, 0));
  rows_ = std::make_unique<ShownRows>(parts_, *request.kind, std::move(stored), *this,
                                      exchange_.response());
  return {};
}

Result<> Sweep::fill() {
  filling_ = true;
  store::Rows::Row row;
  Result<> result;
  while (rows_ && !error_ && in_flight_.size() < kInFlightMax &&
         in_flight_bytes_ < kInFlightBytesMax) {
    const Result<ShownRows::Read> read = rows_->next(row);
    if (read && *read == ShownRows::Read::kWait) break;
    if (!read) {
      rows_.reset();
      // The deletes themselves can exceed the history. The rest is then read as it is now.
      result = read.error().code == Code::kExpired ? open_rows() : read.error();
    } else if (*read == ShownRows::Read::kEnd) {
      rows_.reset();
    } else {
      last_key_ = row.key;
      if (!selection_.matches(row.text)) continue;
      remove(row);
      if (std::cmp_equal(++matches_, exchange_.request.options.limit)) rows_.reset();
    }
  }
  filling_ = false;
  return result;
}

void Sweep::remove(const store::Rows::Row& row) {
  const Request& sweep = exchange_.request;
  const api::StoredName stored = api::parse_storage_key(row.key);
  in_flight_.push_back(std::make_unique<One>(*this));
  One& one = *in_flight_.back();
  one.bytes = row.text.size();
  in_flight_bytes_ += one.bytes;
  Request& request = one.request;
  request.target = Target::kObjects;
  request.verb = Verb::kDelete;
  request.kind = sweep.kind;
  request.group = sweep.group;
  request.version = sweep.version;
  request.resource = sweep.resource;
  request.ns = std::string(stored.ns);
  request.name = std::string(stored.name);
  request.of_collection = true;
  request.user = sweep.user;
  request.deletion = sweep.deletion;
  request.options.dry_run = sweep.options.dry_run;
  parts_.pipeline.start_allowed(one);
}

void Sweep::done(const One& one, const Error* why) {
  if (why != nullptr && why->code != Code::kNotFound && !error_) error_ = *why;
  std::vector<std::string>& warnings = exchange_.request.warnings;
  for (const std::string& warning : one.request.warnings) {
    if (warnings.size() < kWarningsMax && std::ranges::find(warnings, warning) == warnings.end())
      warnings.push_back(warning);
  }
  in_flight_bytes_ -= one.bytes;
  std::erase_if(in_flight_, [&one](const auto& each) { return each.get() == &one; });
  if (!filling_) settle(fill());
}

// Answers once nothing is in flight and nothing is left.
void Sweep::settle(Result<> result) {
  if (!result && !error_) error_ = result.error();
  if (error_) rows_.reset();
  if (!in_flight_.empty() || rows_) return;
  error_ ? exchange_.fail(*error_) : answer();
}

// The list takes the place of this stream: it is gone afterwards.
void Sweep::answer() {
  Exchange& exchange = exchange_;
  Options& options = exchange.request.options;
  if (options.limit > 0 && std::cmp_equal(matches_, options.limit)) {
    const Result<uint64_t> rest = parts_.store.count(prefix_of(exchange.request), last_key_);
    if (!rest || *rest > 0)
      exchange.request.next_page = newest_from(*exchange.request.kind, last_key_);
  }
  if (continued_after_.empty()) {
    options.resource_version = std::to_string(version_);
    options.resource_version_match = "Exact";
  } else {
    options.continue_token = encode_continue({static_cast<int64_t>(version_), continued_after_});
  }
  if (exchange.response() != nullptr && list_objects(parts_, exchange)) return;
  exchange.reply({200, {}, success_status(exchange.request, {}, 200)});
}

}  // namespace

Result<Next> delete_collection(Parts& parts, Exchange& exchange) {
  if (exchange.request.kind == &api::kNamespace) {  // upstream does not offer it either
    return fail(Code::kMethodNotAllowed,
                "the server does not allow this method on the requested resource");
  }
  TRY(check_list_options(exchange.request));
  auto sweep = std::make_unique<Sweep>(parts, exchange, TRY(Selection::read(exchange.request)));
  Sweep& started = *sweep;
  exchange.stream = std::move(sweep);
  started.go();
  return Next::kDone;
}

}  // namespace coracle::apiserver
