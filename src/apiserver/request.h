// SPDX-License-Identifier: GPL-2.0-or-later
// Request: what one client asked for, from the first byte understood to the answer. Each stage of
// the pipeline fills in what the next ones read; nothing in it outlives the answer.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/apply/apply.h"
#include "api/kind.h"
#include "api/object.h"
#include "base/arena.h"
#include "base/result.h"
#include "http/message.h"
#include "json/tree.h"
#include "store/store.h"

namespace coracle::apiserver {

enum class Verb : uint8_t {
  kGet,
  kList,
  kWatch,
  kCreate,
  kUpdate,
  kPatch,
  kDelete,
  kDeleteCollection,
};
std::string_view verb_name(Verb verb);  // as RBAC spells it

// kNowhere is answered 404 only after authentication and authorization, as upstream does.
enum class Target : uint8_t { kNowhere, kObjects, kReview, kUsage, kPage, kProxy, kCommand };

struct User {
  std::string name;
  std::string uid;
  std::vector<std::string> groups;
  std::vector<std::pair<std::string, std::string>> extra;
  std::optional<std::array<char, 32>> certificate = {};  // its SHA-256, if the user has shown one

  // `extra` and the credential-id of the certificate, which few requests need as text.
  std::vector<std::pair<std::string, std::string>> all_extra() const;
  bool in(std::string_view group) const;
  std::string_view node() const;  // of "system:node:<name>" in system:nodes; else empty
};

enum class PatchType : uint8_t { kJson, kMerge, kStrategic, kApply };
enum class FieldValidation : uint8_t { kWarn, kStrict, kIgnore };

// The query of a request (metav1.ListOptions, CreateOptions, ...) and the body of a DELETE.
struct Options {
  bool watch = false;
  bool bookmarks = false;
  std::optional<bool> send_initial_events;
  std::string label_selector;
  std::string field_selector;
  std::string resource_version;
  std::string resource_version_match;
  std::string continue_token;
  int64_t limit = 0;
  std::optional<int64_t> timeout_s;
  std::string include_object;
  bool dry_run = false;
  std::string field_manager;
  bool force = false;
  FieldValidation field_validation = FieldValidation::kWarn;
};

struct DeleteOptions {
  std::optional<int64_t> grace_seconds;
  std::optional<bool> orphan_dependents;
  std::string propagation;  // "", Background, Foreground, Orphan
  std::string uid;          // preconditions
  std::string resource_version;
};

// The object an error is about, where it is not the one in the URL.
struct About {
  std::string group;
  std::string resource;
  std::string name;
};

// A mutating policy or webhook that was asked and wants to hear of what others change after it.
struct Hearer {
  std::string name;
  bool stale = false;  // something was changed since
};

// An entry of managedFields that was noted in another version than the request's.
struct TranslatedEntry {
  api::ManagedEntry stored;
  const api::Kind* version = nullptr;
  std::string object;         // in that version
  api::FieldSet fields = {};  // as the request's version calls them
};

// A webhook's denial. Its Status reaches the client as it is, which an Error cannot express.
// The Error that stands for it has this reason.
inline constexpr std::string_view kWebhookDenial = "WebhookDenial";
struct Denial {
  std::string status;
  int code = 0;
};

// What the last stage proposes.
struct Effect {
  enum class What : uint8_t { kNothing, kPut, kDelete };
  What what = What::kNothing;
  std::string text;
};

struct Request {
  http::Request http;  // in process only the body is filled

  // route
  Target target = Target::kNowhere;
  Verb verb = Verb::kGet;
  std::string group;
  std::string version;
  std::string resource;          // plural, as in the URL
  std::string subresource_text;  // "" for none
  std::string ns;
  std::string name;
  const api::Kind* kind = nullptr;  // that is stored
  const api::Kind* twin = nullptr;  // its other version, if that is what the client speaks
  api::Subresource subresource = api::Subresource::kNone;
  Options options;
  PatchType patch_type = PatchType::kMerge;
  std::optional<Error> bad_options;
  bool foreign = false;  // another API server answers

  // authenticate
  User user;

  // decode
  json::Tree body_tree;
  json::Node body;  // patch, options or the body of a subresource
  json::Tree object_tree;
  json::Node object;  // the object to be written
  json::Node sent;    // in object_tree, for mutating admission (admission/reviewed_object.h)
  json::Tree old_tree;
  json::Node old;  // the stored one; a null Node when one is created
  api::ObjectRef stored;
  api::ObjectRef recalled;  // `stored` in the version of the request, where it is stored in another
  DeleteOptions deletion;
  std::vector<std::string> warnings;
  std::vector<std::pair<std::string, std::string>> annotations;  // for the audit log
  uint64_t expected_version = 0;                                 // in-process preconditions
  std::string expected_uid;
  bool for_leader = false;     // as in store::Proposal
  bool unconditional = false;  // no version was given: a lost race is run again
  bool generated_name = false;
  bool creates_with_version = false;  // refused only after admission, as upstream does
  bool creates_without_labels = false;
  bool reassigns = false;      // the repair of a duplicate, which changes immutable fields
  bool replaces = false;       // a dry run of a create that does not mind an object of that name
  bool evicting = false;       // an eviction: a delete by another name
  bool of_collection = false;  // one delete of a deletecollection
  std::string next_page;       // the continue token of a deletecollection that its limit ended
  uint32_t attempts = 0;
  bool patched = false;  // by a policy or a webhook
  std::vector<Hearer> hearers;
  Arena owners;                            // the fields of `managed` and `translated`
  std::vector<api::ManagedEntry> managed;  // of the object, as far as the body decides
  std::vector<TranslatedEntry> translated;
  bool applied = false;         // by server-side apply
  bool resets_managed = false;  // the body sets metadata.managedFields

  // store
  Effect effect;
  std::string said;                  // what is written, in the version of the request, likewise
  std::vector<store::Claim> claims;  // what admission relied on, for the leader to check
  int success_code = 200;

  std::optional<About> about;
  std::optional<Denial> denial;

  bool creating() const { return !old; }
  // Nothing but the status is written.
  bool writes_status() const {
    return subresource == api::Subresource::kStatus || subresource == api::Subresource::kApproval;
  }
  // Exec, attach, port-forward and proxies: CONNECT to admission. Remote commands are streams too.
  bool connects() const {
    return target == Target::kProxy || target == Target::kCommand ||
           subresource == api::Subresource::kExec || subresource == api::Subresource::kAttach ||
           subresource == api::Subresource::kPortForward;
  }
  std::string& annotation(std::string_view key);
  const api::Kind& spoken() const { return twin == nullptr ? *kind : *twin; }
};

// The message and the Status details of an error about the object in the URL.
std::string qualified_resource(std::string_view group,
                               std::string_view resource);  // "deployments.apps"
Error not_found(std::string_view group_resource, std::string_view name);
Error conflict(std::string_view group_resource, std::string_view name, std::string_view why);
// upstream's OptimisticLockErrorMsg
inline constexpr std::string_view kObjectModified =
    "the object has been modified; please apply your changes to the latest version and try again";

}  // namespace coracle::apiserver
