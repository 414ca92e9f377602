// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/news.h"

#include "api/skim.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/skim.h"

namespace coracle::controllers {

namespace {

template <class T, class Read>
const T& once(std::optional<T>& known, Read read) {
  if (!known) known.emplace(read());
  return *known;
}

News::Owner owner_of(const api::ObjectRef& object) {
  constexpr std::string_view kControls = "\"controller\":true";
  if (!object || !object->has_owners()) return {};
  api::Skimmer skimmer(object->text());
  if (!skimmer.enter("metadata") || !skimmer.enter("ownerReferences") || !skimmer.take('['))
    return {};
  do {
    const std::string_view owner = skimmer.take_value();
    if (contains(owner, kControls))
      return {api::skim(owner, {"apiVersion"}), api::skim(owner, {"kind"}),
              api::skim(owner, {"name"}), api::skim(owner, {"uid"})};
  } while (skimmer.take(','));
  return {};
}

}  // namespace

const News::Owner& News::owner() const {
  return once(owner_, [this] { return owner_of(after); });
}

const News::Owner& News::owner_before() const {
  return once(owner_before_, [this] { return owner_of(before); });
}

std::string_view News::node() const {
  return once(node_, [this] { return api::node_of(*after); });
}

std::string_view News::node_before() const {
  return once(node_before_, [this] { return before ? api::node_of(*before) : std::string_view(); });
}

bool News::has_ended() const {
  return once(has_ended_, [this] { return says_ended(*after); });
}

bool News::had_ended() const {
  return once(had_ended_, [this] { return before && says_ended(*before); });
}

// Bindings change nothing else, and are most of what a pod hears before it runs.
bool News::concerns_counters() const {
  return once(concerns_counters_, [this] {
    const bool binds = before && !node().empty() && node_before().empty();
    return !binds && is_news_of_pod(*this);
  });
}

}  // namespace coracle::controllers
