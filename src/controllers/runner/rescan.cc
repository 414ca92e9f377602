// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/rescan.h"

#include <algorithm>

#include "api/slice.h"

namespace coracle::controllers {
namespace {

constexpr Duration kPauseBetweenPasses = seconds(10);

bool watches(const Controller& controller, const api::Kind& kind) {
  return controller.first_keys == nullptr &&
         std::ranges::any_of(controller.watches, [&kind](const Watch& watch) {
           return watch.kind == nullptr || watch.kind == &kind;
         });
}

}  // namespace

void Rescan::request(const Controller& controller, Mono at) {
  requested_at_ = requested_.empty() ? at : std::min(requested_at_, at);
  requested_.insert(&controller);
}

void Rescan::clear() {
  requested_.clear();
  scanning_.clear();
  kinds_.clear();
}

std::optional<Mono> Rescan::due_at() const {
  if (requested_.empty() || is_running()) return std::nullopt;
  return std::max(requested_at_, not_before_);
}

void Rescan::begin() {
  scanning_ = std::exchange(requested_, {});
  after_.clear();
  for (const api::Kind* kind : api::all_kinds()) {
    if (std::ranges::any_of(scanning_,
                            [kind](const Controller* each) { return watches(*each, *kind); }))
      kinds_.push_back(kind);
  }
  for (const Controller* controller : scanning_)
    listener_.on_rescan_begun(*controller);
}

void Rescan::read_slice(const api::State& state, Mono now) {
  if (const std::optional<Mono> at = due_at(); at && *at <= now) begin();
  if (!is_running()) return;
  for (api::Slice slice({this, &Rescan::on_object}); !kinds_.empty(); kinds_.pop_back()) {
    if (!slice.read(state, *kinds_.back(), after_)) return;
  }
  scanning_.clear();
  not_before_ = now + kPauseBetweenPasses;
}

void Rescan::on_object(const api::ObjectRef& object) {
  for (const Controller* controller : scanning_) {
    if (watches(*controller, object->kind())) listener_.on_rescanned(*controller, object);
  }
}

}  // namespace coracle::controllers
