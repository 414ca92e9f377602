// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/join_token_correction.h"

#include <string>
#include <utility>

#include "api/kind.h"
#include "base/bytes.h"
#include "cluster/tokens/bootstrap_token.h"

namespace coracle::cluster {

void JoinTokenCorrection::on_date_learned(Wall now, Duration step) {
  if (step.ns <= 0) return;
  estimate_ = now + step * -1;
  step_ = step;
  corrected_.clear();
  watch_until_ = clock_.now() + minutes(1);
  correct();
}

// It looks again for a minute, because a leader that has not learned the date yet takes a
// corrected token for one from the future, and moves it back.
void JoinTokenCorrection::correct() {
  if (clock_.now() >= watch_until_) return;
  for (const api::ObjectRef& secret : list_token_secrets(client_.state())) {
    json::Tree tree;
    const BootstrapToken token = read_token_secret(secret->parse(tree));
    if (secret->version() <= since_version_ || !token.issued || !token.expires) continue;
    if (corrected_.contains(secret->version())) continue;
    if (*token.issued > estimate_ + seconds(1) || *token.expires <= estimate_) continue;
    json::Tree patch;
    const json::Node data = patch.make_object().object("data");
    data.set("coracle-issued", std::string_view(base64(rfc3339(*token.issued + step_))));
    data.set("expiration", std::string_view(base64(rfc3339(*token.expires + step_))));
    api::Call call;
    call.verb = api::CallVerb::kMergePatch;
    call.key = {&api::kSecret, std::string(kTokenNamespace), std::string(secret->name())};
    call.body = json::write(patch.root());
    call.expected_version = secret->version();
    writer_.submit(std::move(call), [this](const Result<api::ObjectRef>& answer) {
      if (answer && *answer) corrected_.insert((*answer)->version());
    });
  }
  if (!writer_.is_writing()) writer_.back_off();
}

}  // namespace coracle::cluster
