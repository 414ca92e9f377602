// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/backup_session.h"

namespace coracle::backup {
namespace {

constexpr Duration kReplyWithin = seconds(5);
// The server is silent while it waits for its uplink, or uploads the cluster state in between.
constexpr Duration kServerSilenceMax = minutes(60);

Error invalid_step() {
  return fail(Code::kBadRequest, "invalid step of a backup");
}

}  // namespace

BackupSession::BackupSession(const SessionContext& context, uint64_t id)
    : context_(context),
      id_(id),
      capture_(context, {this, &BackupSession::on_step_done}),
      timer_(context.host.node.ports.clock.timer(*this)) {}

Result<Handle> BackupSession::submit(uint64_t sequence,
                                     nodeapi::FieldReader& fields,
                                     StepReply reply) {
  if (sequence + 1 != steps_) {
    const uint64_t step = fields.number();
    const bool is_valid = sequence == steps_ && !capture_.is_busy() &&
                          step <= static_cast<uint64_t>(Step::kCommit) &&
                          (step == 0) == (steps_ == 0);
    ++steps_;
    result_.reset();
    step_ = static_cast<Step>(step);
    if (Result<> begun = is_valid ? begin(step_, fields) : invalid_step(); !begun) {
      cancel();
      return begun.error();
    }
  }
  reply_.complete(fail(Code::kUnavailable, "the request was repeated"));
  reply_ = std::move(reply);
  has_request_ = true;
  timer_->arm(context_.host.now() + (result_ ? Duration() : kReplyWithin));
  return reply_.handle();
}

Result<> BackupSession::open(nodeapi::FieldReader& arguments) {
  std::vector<std::string> volumes;
  const Duration freeze_limit =
      milliseconds(static_cast<int64_t>(std::min<uint64_t>(arguments.number(), UINT32_MAX)));
  while (arguments.is_valid() && !arguments.at_end())
    volumes.emplace_back(arguments.text());
  if (!arguments.is_valid() || volumes.empty() || volumes.size() > kVolumesPerSessionMax)
    return invalid_step();
  return capture_.open(CaptureSession::Purpose::kBackup, std::move(volumes), freeze_limit);
}

Result<> BackupSession::begin(Step step, nodeapi::FieldReader& arguments) {
  if (step == Step::kOpen) return open(arguments);
  if (step == Step::kCapture) {
    capture_.capture();
    return {};
  }
  const bool is_for_one = step == Step::kOffer || step == Step::kFetch;
  const uint64_t volume = is_for_one ? arguments.number() : 0;
  std::string flags(step == Step::kOffer ? "" : arguments.text());
  const size_t count = capture_.volumes().size();
  if (!arguments.is_valid() || volume >= count || (!is_for_one && flags.size() != count))
    return invalid_step();
  capture_.run([step, index = static_cast<size_t>(volume), flags = std::move(flags)](
                   Capture& capture, PassClock& clock) -> Result<std::string> {
    if (step == Step::kOffer) return capture.upload(index).offer();
    if (step == Step::kFetch) return capture.upload(index).fetch(flags);
    for (size_t i = 0; i < flags.size(); ++i) {
      if (step == Step::kScan && flags[i] == 0) capture.upload(i).forget_last_backup();
      if (step == Step::kCommit && flags[i] != 0) capture.upload(i).commit();
    }
    if (step == Step::kScan) TRY(capture.scan(clock));
    return std::string();
  });
  return {};
}

void BackupSession::on_step_done(Result<std::string> result) {
  if (result) result->insert(0, 1, '\1');
  result_ = std::move(result);
  if (reply_.is_pending()) timer_->arm(context_.host.now());
}

void BackupSession::on_alarm(port::Timer&) {
  if (!std::exchange(has_request_, false)) return cancel();
  timer_->arm(context_.host.now() + kServerSilenceMax);
  StepReply reply = std::move(reply_);
  if (!reply.is_pending()) return;
  if (!result_) return reply.complete(std::string(1, '\0'));
  if (!*result_ || step_ == Step::kCommit) cancel();
  reply.complete(std::move(*result_));
}

void BackupSession::cancel() {
  timer_->disarm();
  capture_.cancel();
  reply_.complete(fail(Code::kUnavailable, "another backup has begun"));
}

}  // namespace coracle::backup
