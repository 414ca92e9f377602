// SPDX-License-Identifier: GPL-2.0-or-later
// This node's WireGuard key: it is made here, saved, published on the Node, and replaced on request
// or when it is old. A new key is saved before it is published, and used only once the Node has it,
// so that a power cut at any point leaves the key that the peers know.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/network/pod_encryption.h"
#include "api/writer.h"
#include "base/callback.h"
#include "pki/x25519.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

class NodeKey final {
 public:
  static constexpr Duration kLife = minutes(90 * 24 * 60);

  struct Context {
    api::Client& client;
    port::Clock& clock;
    port::Disk& disk;
    port::Random& random;
    port::JobQueue& queue;
  };

  // `on_change` is called when the key or problem() changes.
  NodeKey(const Context& context,
          std::string node_name,
          const std::string& data_dir,
          Callback<> on_change);
  NodeKey(const NodeKey&) = delete;
  NodeKey& operator=(const NodeKey&) = delete;

  std::optional<pki::X25519Key> private_key() const;  // none: it is not read or saved yet
  // Once the link works. The key of `record` is filled in, and instance 0 keeps the published one.
  void publish(const api::WireGuardRecord& record);
  const std::string& problem() const { return problem_; }

 private:
  struct Key {
    pki::X25519Key secret = {};
    pki::X25519Key public_key = {};
    int64_t created = 0;  // in Unix seconds
    std::string request;  // a digest of the device's identity and the last request to rotate
  };

  void on_change(const api::Change& change);
  void on_answer(Result<api::ObjectRef> answer);
  void reconcile();
  void load();
  Result<> parse(std::string_view text);
  void add_key(std::string request);
  void save(std::vector<Key> keys);
  void write_record(const api::WireGuardRecord& record);
  void continue_after(const Result<>& outcome);
  void set_problem(const Result<>& outcome);

  Context context_;
  Callback<> on_change_;
  const std::string node_name_;
  const std::string path_;
  std::vector<Key> keys_;  // as saved: the one in use, and perhaps its successor
  std::optional<api::WireGuardRecord> record_;
  std::string problem_;
  bool is_loaded_ = false;
  port::JobHandle job_;
  api::Writer writer_{context_.client,
                      context_.clock,
                      {{milliseconds(500), seconds(10)}},
                      {this, &NodeKey::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::node
