// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/join_token_correction.h"

#include <string>
#include <utility>

#include "api/kind.h"
#include "base/bytes.h"
#include "cluster/join/bootstrap_token.h"

namespace coracle::cluster {

void JoinTokenCorrection::on_date_learned(Wall now, Duration step) {
  if (step.ns <= 0) return;
  const Wall estimate = now + step * -1;
  for (const api::ObjectRef& secret : list_token_secrets(client_.state())) {
    json::Tree tree;
    const BootstrapToken token = read_token_secret(secret->parse(tree));
    if (secret->version() <= since_version_ || !token.issued || !token.expires) continue;
    if (*token.issued > estimate + seconds(1) || *token.expires <= estimate) continue;
    json::Tree patch;
    const json::Node data = patch.make_object().object("data");
    data.set("coracle-issued", std::string_view(base64(rfc3339(*token.issued + step))));
    data.set("expiration", std::string_view(base64(rfc3339(*token.expires + step))));
    api::Call call;
    call.verb = api::CallVerb::kMergePatch;
    call.key = {&api::kSecret, std::string(kTokenNamespace), std::string(secret->name())};
    call.body = json::write(patch.root());
    call.expected_version = secret->version();
    client_.submit(std::move(call), *this, 0);
  }
}

}  // namespace coracle::cluster
