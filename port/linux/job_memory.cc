// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/job_memory.h"

#include <string>

#include "base/bytes.h"

namespace coracle::port_linux {
namespace {

constexpr Duration kPatience = minutes(10);  // Another pull may hold the memory for a whole layer.
constexpr Duration kPollInterval = milliseconds(200);
constexpr size_t kMebibyte = size_t{1} << 20;
// zstd needs its window and some buffers. A window as large as the budget is allowed.
constexpr size_t kToleranceBytes = kMebibyte;

}  // namespace

void JobMemory::request() {
  outcome_.reset();
  const size_t most = pool_.capacity();
  if (wanted_ > most + kToleranceBytes) {
    outcome_ = fail(Code::kTooLarge, join({"it needs more than ", std::to_string(most / kMebibyte),
                                           " MiB of memory, which is the memory-budget"}));
    return;
  }
  if (!reservation_.is_open()) reservation_.open(pool_, {budget::Tier::kUser, "system:images"});
  if (reservation_.request(wanted_, *this, kPatience)) outcome_.emplace();
}

void JobMemory::on_refused(budget::Reservation&, const Error& why) {
  outcome_ = fail(Code::kUnavailable, why.message);
}

Result<> JobMemory::reserve(size_t bytes, port::JobContext& context) {
  wanted_ = bytes;
  void (*step)(void*) = [](void* self) {
    auto& memory = *static_cast<JobMemory*>(self);
    memory.request();
    memory.answer_ = memory.outcome_;
  };
  while (job_.call_on_loop(step, this)) {
    if (answer_) return *answer_;
    TRY(context.wait(kPollInterval));
    step = [](void* self) {
      auto& memory = *static_cast<JobMemory*>(self);
      // The late report of the previous job has withdrawn the request.
      if (!memory.outcome_ && !memory.reservation_.is_waiting()) memory.request();
      memory.answer_ = memory.outcome_;
    };
  }
  return fail(Code::kUnavailable, "cancelled");
}

}  // namespace coracle::port_linux
