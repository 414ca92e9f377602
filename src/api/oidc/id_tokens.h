// SPDX-License-Identifier: GPL-2.0-or-later
// What the API server asks about the ID tokens of OpenID Connect providers. cluster/oidc answers.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/list.h"
#include "base/result.h"

namespace coracle::api {

struct OidcUser {
  std::string name;
  std::string uid;
  std::vector<std::string> groups;
  std::vector<std::pair<std::string, std::string>> extra;
};

class IdTokens {
 public:
  // It may be destroyed at any time.
  class KeyWaiter : public Link<KeyWaiter> {
   public:
    virtual void on_key_wait_over() = 0;

   protected:
    ~KeyWaiter() = default;
  };
  enum class Lifetime : uint8_t { kCheck, kIgnore };

  virtual bool knows_issuer(std::string_view token) const = 0;
  // A token that no known key has signed may start a download of its issuer's keys.
  virtual Result<OidcUser> verify(std::string_view token, Lifetime lifetime) = 0;
  virtual bool has_checked_signature(std::string_view token) const = 0;  // and found it good
  // False: no download is under way that could help this token soon.
  virtual bool await_keys(std::string_view token, KeyWaiter& waiter) = 0;

 protected:
  ~IdTokens() = default;
};

}  // namespace coracle::api
