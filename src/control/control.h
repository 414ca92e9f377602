// SPDX-License-Identifier: GPL-2.0-or-later
// The daemon's local socket, <run-dir>/coracle.sock, for commands that only make sense on this
// machine (images). Mode 0600: whoever opens it is root. One JSON line each way:
// {"words":["image","load","/x.tar"]} -> {"ok":true,"text":"..."}. Before its answer a long
// command may send notices: {"warning":"...","done":0,"total":0}.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/result.h"
#include "port/linux/machine.h"
#include "port/net.h"

namespace coracle::control {

std::string control_path(const std::string& run_dir);

// As the first word, asks for the text of a listing to be a JSON document.
inline constexpr std::string_view kJsonPrefix = "json";

// Whether `words` ask for the JSON form of `listing`, such as "member list".
bool asks_for_json(const std::vector<std::string>& words, std::string_view listing);

// Answers commands, later or at once, by answer(token, ...).
class ControlSite {
 public:
  virtual void on_command(uint64_t token, const std::vector<std::string>& words) = 0;

 protected:
  ~ControlSite() = default;
};

// A warning, or progress in bytes.
struct Notice {
  std::string warning = {};
  uint64_t done = 0;
  uint64_t total = 0;
};

using NoticeCallback = Callback<const Notice&>;

class ControlReplies {
 public:
  // A client that left is not an error.
  virtual void answer(uint64_t token, const Result<std::string>& text) = 0;
  virtual bool notify(uint64_t token, const Notice& notice) = 0;  // false: the client has left

 protected:
  ~ControlReplies() = default;
};

class ControlServer final : public ControlReplies, port::Acceptor {
 public:
  explicit ControlServer(ControlSite& site);
  ~ControlServer();
  Result<> listen(port::Network& network, const std::string& path);
  void answer(uint64_t token, const Result<std::string>& text) override;
  bool notify(uint64_t token, const Notice& notice) override;

 private:
  class Conversation;
  void on_accept(std::unique_ptr<port::Stream> stream) override;

  ControlSite& site_;
  std::unique_ptr<port::Listener> listener_;
  std::map<uint64_t, std::unique_ptr<Conversation>> conversations_;
  uint64_t next_token_ = 1;
};

// Asks the daemon and waits. kNotFound: no daemon is listening. An error keeps the first reason
// of the daemon's.
Result<std::string> ask_daemon(port_linux::Machine& machine,
                               const std::string& path,
                               const std::vector<std::string>& words,
                               NoticeCallback on_notice = {});

}  // namespace coracle::control
