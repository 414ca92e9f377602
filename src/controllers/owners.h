// SPDX-License-Identifier: GPL-2.0-or-later
// Owner references: who controls what, adoption and release (upstream
// pkg/controller/controller_ref_manager.go).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/ownership.h"
#include "api/relations.h"
#include "api/selector.h"
#include "base/search.h"
#include "json/query.h"
#include "json/tree.h"

namespace coracle::controllers {

struct Now;

// An object together with its parsed tree, for the life of one plan.
struct Parsed {
  api::ObjectRef ref;
  std::unique_ptr<json::Tree> tree;
  json::Node node;
  bool is_summary = false;  // It lacks fields (summary.h), and must not be written back.
};
Parsed parse(const api::ObjectRef& object);

// The kind that a reference tells by apiVersion and kind; null: it is not served.
const api::Kind* kind_of(json::Node reference);

using api::controller_of;
bool is_controlled_by(json::Node object, std::string_view uid);
// The same without parsing: stored text is compact.
bool has_controller(const api::Object& object);

// One at a time, the objects of `kind` in this namespace that name `uid` as an owner.
template <class F>
void for_each_owned(const api::State& state,
                    const api::Kind& kind,
                    std::string_view ns,
                    std::string_view uid,
                    F&& f) {
  const api::Key first{&kind, std::string(ns), {}};
  api::for_each_related_key(
      state, api::related(api::Relation::kOwner, {uid}), &first, [&](const api::Key& key) {
        if (key.kind != &kind || key.ns != ns) return false;
        const api::ObjectRef object = state.get(kind, ns, key.name);
        return !object || !contains(object->text(), uid) || api::goes_on(f, object);
      });
}

// Those without a controller that the selector may match.
template <class F>
void for_each_orphan(const api::State& state,
                     const api::Kind& kind,
                     std::string_view ns,
                     const api::LabelSelector& selector,
                     F&& f) {
  for (const api::Related group :
       api::by_labels(state, api::Relation::kOrphan, kind, ns, selector)) {
    api::for_each_related(state, group, [&](const api::ObjectRef& object) {
      return has_controller(*object) || api::goes_on(f, object);
    });
  }
}

// Summaries of the objects of `kind` in this namespace that `uid` controls. Reads no others.
// `is_wanted` (null: all) selects by the text first.
std::vector<Parsed> controlled_by(const Now& now,
                                  const api::Kind& kind,
                                  std::string_view ns,
                                  std::string_view uid,
                                  bool (*is_wanted)(const api::Object&) = nullptr);

// The same for Pods. `is_wanted` does not apply to those that were read ahead.
std::vector<Parsed> controlled_pods(const Now& now,
                                    const api::Object& owner,
                                    bool (*is_wanted)(const api::Object&) = nullptr);

// {"apiVersion":..,"kind":..,"name":..,"uid":..,"controller":true,"blockOwnerDeletion":true} into
// `array`.
void append_controller_reference(json::Node array, const api::Object& owner);

struct ClaimFilters {
  // Which orphans are wanted; null: all.
  bool (*may_adopt)(const api::Object& owner, const api::Object& orphan) = nullptr;
  // Objects that are released like the others, but neither parsed nor returned.
  bool (*is_settled)(const api::Object&) = nullptr;
};

// Summaries of the objects of `kind` that the owner controls and its selector matches.
// Orphans that match are adopted and controlled ones that no longer match are released: those calls
// are added to the plan, and such objects are not returned before the API shows the change.
std::vector<Parsed> claim(const Now& now,
                          const api::Kind& kind,
                          const Parsed& owner,
                          const api::LabelSelector& selector,
                          api::Plan& plan,
                          ClaimFilters filters = {});

// A write of `node` back through `subresource`, guarded by the version it was read at.
api::Call merge_patch_call(const Parsed& object, std::string body);
api::Call update_call(const Parsed& object, api::Subresource subresource = api::Subresource::kNone);
api::Call delete_call(const api::Object& object);
api::Call eviction_call(const api::Object& pod);
// Before all other calls: one of them that is refused must not keep it from being written.
void write_status_first(api::Plan& plan, const Parsed& object);
void look_again(api::Plan& plan, Duration after);  // at the latest
// True if the calls of the plan take enough memory. The rest is then left to another plan.
bool defer_if_full(api::Plan& plan);

bool has_finalizer(json::Node object, std::string_view name);
void remove_finalizer(json::Node object, std::string_view name);

inline constexpr size_t kNameBaseMax = 58;  // apiserver names.SimpleNameGenerator
// A free name for the index-th new object of `owner`: "<base>-" cut to kNameBaseMax and a suffix
// of 5 that follows from the owner's uid and the state's version alone (plans are pure).
std::string free_name(const api::State& state,
                      const api::Kind& kind,
                      const api::Object& owner,
                      size_t index);
// FNV-1a over text, in the safe alphabet (apimachinery rand.SafeEncodeString).
std::string safe_hash(std::string_view text);

}  // namespace coracle::controllers
