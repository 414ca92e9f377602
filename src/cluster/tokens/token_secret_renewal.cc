// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/token_secret_renewal.h"

#include "api/kind.h"
#include "api/secret_types.h"
#include "base/bytes.h"
#include "base/log.h"
#include "pki/token.h"

namespace coracle::cluster {

namespace {

constexpr size_t kSliceBytes = 256 * 1024;
constexpr Duration kBetweenSlices = milliseconds(5);

}  // namespace

void TokenSecretRenewal::start(std::string key_pem) {
  writer_.cancel();
  key_ = std::move(key_pem);
  after_.clear();
  writer_.schedule();
}

void TokenSecretRenewal::scan() {
  slice_bytes_ = 0;
  asking_.clear();
  client_.state().list_after(api::kSecret, std::string(after_), *this);
  if (!asking_.empty()) return;
  if (slice_bytes_ < kSliceBytes) return key_.clear();
  writer_.schedule(kBetweenSlices);
}

bool TokenSecretRenewal::has_old_token(const api::Object& secret) const {
  if (secret.text().find(api::kAccountTokenType) == std::string_view::npos) return false;
  json::Tree tree;
  const json::Node root = secret.parse(tree);
  const std::string token = from_base64(root["data"]["token"].string()).value_or("");
  return root["type"].string() == api::kAccountTokenType && !pki::verify_token(token, key_);
}

// Admission fills in a token that is missing.
bool TokenSecretRenewal::visit(const api::ObjectRef& secret) {
  if (!has_old_token(*secret)) {
    after_ = secret->key();
    slice_bytes_ += secret->bytes();
    return slice_bytes_ < kSliceBytes;
  }
  asking_ = secret->key();
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kSecret, std::string(secret->ns()), std::string(secret->name())};
  call.body = R"({"data":{"token":null}})";
  call.expected_version = secret->version();
  writer_.submit(std::move(call), {this, &TokenSecretRenewal::on_answer});
  return false;
}

void TokenSecretRenewal::on_answer(Result<api::ObjectRef> answer) {
  const Code code = answer ? Code::kNotFound : answer.error().code;
  if (code == Code::kConflict || code == Code::kUnavailable || code == Code::kTimeout ||
      code == Code::kTooManyRequests)
    return;
  if (code != Code::kNotFound)
    LOG(kWarn, "cluster: cannot renew the token of a Secret; create it again",
        kv("secret", asking_), kv("error", answer.error().message));
  after_ = asking_;
}

}  // namespace coracle::cluster
