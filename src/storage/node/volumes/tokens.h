// SPDX-License-Identifier: GPL-2.0-or-later
// The service account tokens of one pod: asked for through the API's token subresource, renewed
// when 80 % of their life is over (upstream pkg/kubelet/token). Kept in memory only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/callback.h"
#include "json/tree.h"
#include "port/clock.h"
#include "storage/node/volumes/volumes.h"

namespace coracle::node {

class Tokens final {
 public:
  // With `is_metered`, a token that the server has made valid for a year is renewed once a day.
  Tokens(api::Client& client,
         port::Clock& clock,
         Callback<bool, std::string_view> on_tokens,
         bool is_metered)
      : client_(client),
        clock_(clock),
        on_tokens_(std::move(on_tokens)),
        is_metered_(is_metered) {}
  Tokens(const Tokens&) = delete;
  Tokens& operator=(const Tokens&) = delete;

  // Adds one for ensure() to ask for. The result is valid until the next call.
  const TokenText& want(TokenWanted wanted);
  // Asks for what the pod wants and what is due. True when every wanted token is there.
  bool ensure(json::Node pod);
  std::optional<Mono> due() const;  // when to call ensure again
  void renew();                     // all of them, with the next ensure
  bool is_renewing() const;         // one is still from before renew()
  // Without a quorum a Pod must not wait for a token that nobody could check: ensure() then fills
  // in a worthless one and keeps asking.
  void allow_placeholders() { placeholders_ = true; }
  void renew_placeholders();  // a quorum is back
  const std::vector<TokenText>& all() const { return texts_; }

 private:
  struct State {
    bool pending = false;
    bool stale = false;          // the text is from before renew()
    bool request_stale = false;  // the last request is
    Mono ask_at;
  };
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);
  void ask(size_t index, json::Node pod);

  api::Client& client_;
  port::Clock& clock_;
  Callback<bool, std::string_view> on_tokens_;
  const bool is_metered_;
  std::vector<TokenText> texts_;  // text empty: not there yet
  std::vector<State> states_;     // parallel
  bool placeholders_ = false;
  Handle calls_;
};

}  // namespace coracle::node
