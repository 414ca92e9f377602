// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/export_session.h"

#include "backup/api/claim_settings.h"
#include "base/limits.h"
#include "cluster/status_answer.h"

namespace coracle::backup {
namespace {

constexpr Duration kAskAgainAfter = seconds(20);
constexpr Duration kClientAbsenceMax = seconds(30);
constexpr size_t kExportPieceBytes = 128 * 1024;

Result<std::string> read_piece(Capture& capture, PassClock&) {
  std::string piece(kExportPieceBytes, '\0');
  size_t filled = 0;
  for (size_t got = 1; got > 0 && filled < piece.size(); filled += got)
    got = TRY(capture.read_export(piece.data() + filled, piece.size() - filled));
  piece.resize(filled);
  return piece;
}

// The query is id=ID&freeze=MILLISECONDS.
Duration freeze_limit_in(std::string_view query) {
  for (const auto& [name, value] : http::parse_query(query)) {
    const std::optional<uint64_t> number = parse_unsigned(value);
    if (name == "freeze" && number)
      return std::min(kFreezeLimitMax, milliseconds(static_cast<int64_t>(*number & UINT32_MAX)));
  }
  return kDefaultFreezeLimit;
}

}  // namespace

ExportSession::ExportSession(const SessionContext& context, std::string volume, std::string id)
    : context_(context),
      volume_(std::move(volume)),
      id_(std::move(id)),
      capture_(context, {this, &ExportSession::on_step_done}),
      timer_(context.host.node.ports.clock.timer(*this)) {}

Result<> ExportSession::begin(http::Response& response) {
  Result<> opened =
      capture_.open(CaptureSession::Purpose::kExport, {volume_}, freeze_limit_in(id_));
  if (opened) return attach(response);
  end();
  return opened;
}

Result<> ExportSession::attach(http::Response& response) {
  if (response_ != nullptr) return fail(Code::kConflict, "this export has a client already");
  response_ = &response;
  if (phase_ == Phase::kReady)
    timer_->arm(context_.host.now());
  else if (!id_.empty())
    timer_->arm(context_.host.now() + kAskAgainAfter);
  return {};
}

void ExportSession::on_alarm(port::Timer&) {
  if (response_ == nullptr) return end();
  if (phase_ != Phase::kReady) {
    std::exchange(response_, nullptr)->answer(202, "text/plain", {});
    return timer_->arm(context_.host.now() + kClientAbsenceMax);
  }
  if (!outcome_) {
    cluster::answer_status(*std::exchange(response_, nullptr), outcome_.error());
    return end();
  }
  phase_ = Phase::kSending;
  const http::Header headers[] = {{"content-type", "application/x-tar"}};
  response_->wait_for_slow_reader();
  response_->start(200, headers);
  on_drained(*response_);
}

void ExportSession::on_step_done(Result<std::string> result) {
  if (phase_ == Phase::kSending && result) return send(*result);
  if (phase_ == Phase::kSending) {
    context_.owner.on_export_failed(volume_, result.error());
    std::exchange(response_, nullptr)->abort();
    return end();
  }
  if (phase_ == Phase::kOpening && result) {
    phase_ = Phase::kCapturing;
    return capture_.capture();
  }
  phase_ = Phase::kReady;
  if (!result) outcome_ = std::move(result).error();
  if (response_ != nullptr) timer_->arm(context_.host.now());
}

void ExportSession::send(const std::string& piece) {
  if (piece.empty()) {
    std::exchange(response_, nullptr)->finish();
    return end();
  }
  response_->write(piece);
  if (response_ != nullptr) on_drained(*response_);
}

void ExportSession::on_drained(http::Response& response) {
  if (&response == response_ && phase_ == Phase::kSending && !capture_.is_busy() &&
      response.backlog() < limits::kSendBufferBytesMax)
    capture_.run(read_piece);
}

void ExportSession::on_gone(http::Response& response) {
  if (&response != response_) return;
  response_ = nullptr;
  end();
}

void ExportSession::end() {
  timer_->disarm();
  capture_.cancel();
}

}  // namespace coracle::backup
