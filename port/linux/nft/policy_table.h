// SPDX-License-Identifier: GPL-2.0-or-later
// One table "coracle_policy": writes a description of its content, or a difference, to the kernel.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "port/linux/nft/nft_session.h"
#include "port/policy_filter.h"

namespace coracle::port_linux {

inline constexpr const char* kPolicyTable = "coracle_policy";

// All names are those in the kernel.
struct PolicyContent {
  struct Set {
    NftSet type;                                       // without its name
    std::map<std::string, std::string> elements = {};  // by key; in a map, the chain to jump to
  };
  std::map<std::string, Set> sets;
  std::map<std::string, std::vector<port::PolicyRule>> chains;
  // The chains with a hook, and the rules that never change.
  std::vector<NftChain> hooks;
  void (*add_fixed_rules)(NftBatch& batch, const PolicyContent& content) = nullptr;
  std::vector<std::string> link_prefixes;  // for add_fixed_rules
  Ip gateway;
};

class PolicyTable {
 public:
  PolicyTable(NftSession& session, const Family& family) : session_(session), family_(family) {}
  Result<> replace(const PolicyContent& content);
  // Both may leave out the sets and chains that are equal. False: it takes replace().
  bool change(const PolicyContent& from, const PolicyContent& to);
  bool is_intact();
  Result<> remove();

 private:
  Result<> rebuild(const PolicyContent& content, bool keeps_hooks);

  NftSession& session_;
  const Family& family_;
  bool is_applied_ = false;
  bool is_absent_ = false;  // known to be
};

}  // namespace coracle::port_linux
