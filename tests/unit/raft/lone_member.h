// SPDX-License-Identifier: GPL-2.0-or-later
// Member 1, whose peers the test plays. Its log begins after index 5 of term 1. Each input returns
// what the member then sends, and the facts that it traces.
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "raft/core.h"
#include "tests/unit/raft/describe.h"
#include "tests/unit/raft/memory_storage.h"

namespace coracle::raft {

struct Reaction {
  Reaction(const char* messages = "", std::vector<Fact> traced = {})  // NOLINT: implicit by design
      : sent(messages),
        facts(std::move(traced)) {}
  bool operator==(const Reaction&) const = default;
  friend std::ostream& operator<<(std::ostream& out, const Reaction& reaction) {
    out << '"' << reaction.sent << "\", facts";
    for (const Fact fact : reaction.facts)
      out << ' ' << static_cast<int>(fact);
    return out;
  }

  std::string sent;  // "TO: MESSAGE; ...", after "refused" if the input was
  std::vector<Fact> facts;
};

class LoneMember final : Trace {
 public:
  explicit LoneMember(Options options = {}, ConfState members = {{1, 2, 3}, {}, {}, {}}) {
    storage.apply({.index = 5, .term = 1, .conf_state = std::move(members)});
    storage.set_hard_state({.term = 1, .commit = 5});
    options.id = 1;
    core = Core::open(options, storage, this).value();
    reaction_ = {};
  }

  const Machine* operator->() const { return &core->machine(); }
  std::string progress(NodeId of) const { return describe(*core->machine().tracker().find(of)); }

  Reaction give(Input input) {
    if (!core->give(std::move(input))) add("refused");
    return settle();
  }
  Reaction give(Input::Kind kind, NodeId node = kNobody) {
    return give({.kind = kind, .request = 7, .node = node});
  }
  Reaction propose(std::string_view data = "x") {
    return give({.kind = Input::Kind::kPropose, .data = Payload(data)});
  }
  Reaction change(std::vector<Change> changes,
                  ConfChange::Transition transition = ConfChange::Transition::kAuto) {
    return give({.kind = Input::Kind::kChange, .change = {transition, std::move(changes), {}}});
  }
  Reaction tick(int count = 1) {
    for (; count > 1; --count)
      ASSERT(core->give({}));
    return give(Input{});
  }
  // Without a term, it has that of this member.
  Reaction from(NodeId peer, Message message) {
    message.from = peer;
    message.to = 1;
    if (message.term == 0 && message.type != MessageType::kReadIndex)
      message.term = core->machine().term();
    return give({.kind = Input::Kind::kMessage, .message = std::move(message)});
  }
  Reaction ack(NodeId peer, Index index) {
    return from(peer, {.type = MessageType::kAppendReply, .index = index});
  }

  // It leads term 2, and has sent its empty entry 6. These peers have acknowledged that.
  void lead(std::initializer_list<NodeId> acknowledged = {2, 3}) {
    give(Input::Kind::kCampaign);
    from(2, {.type = MessageType::kVoteReply});
    ASSERT(core->machine().role() == Role::kLeader);
    for (const NodeId peer : acknowledged)
      ack(peer, 6);
  }

  MemoryStorage storage;
  std::unique_ptr<Core> core;

 private:
  void note(const Note& note) override { reaction_.facts.push_back(note.fact); }
  void add(const std::string& text) {
    reaction_.sent += reaction_.sent.empty() ? text : "; " + text;
  }

  Reaction settle() {
    while (core->has_effects()) {
      const Effects effects = core->take_effects();
      if (!effects.snapshot.empty()) storage.apply(effects.snapshot);
      storage.append(effects.entries);
      for (const Message& message : effects.messages)
        add(std::to_string(message.to) + ": " + text_of(message));
      for (const ReadState& read : effects.reads)
        add("read at " + std::to_string(read.index));
      for (const Entry& entry : effects.committed) {
        if (entry.type != EntryType::kNormal)
          ASSERT(core->apply(*decode_conf_change(entry.data.view())));
      }
      core->advance();
    }
    return std::exchange(reaction_, {});
  }

  static std::string text_of(const Message& message) {
    using enum MessageType;
    using std::to_string;
    const std::string index = to_string(message.index);
    switch (message.type) {
      case kAppend:
        return join({"append ", index, "+", to_string(message.entries.size()), " commit ",
                     to_string(message.commit)});
      case kAppendReply:
        return message.reject ? join({"nack ", index, " hint ", to_string(message.reject_hint), "@",
                                      to_string(message.log_term)})
                              : "ack " + index;
      case kVote:
      case kPreVote:
        return join({message.type == kVote ? "vote " : "prevote ", to_string(message.term),
                     " last ", index, "@", to_string(message.log_term),
                     message.transfer ? " transfer" : ""});
      case kVoteReply:
      case kPreVoteReply:
        return (message.reject ? "no " : "yes ") + to_string(message.term);
      case kHeartbeat:
        return "heartbeat " + to_string(message.commit);
      case kHeartbeatReply:
        return "alive";
      case kSnapshot:
        return "snapshot " + to_string(message.snapshot.index);
      case kTimeoutNow:
        return "timeout";
      case kReadIndexReply:
        return "read at " + index;
      default:
        return "forwarded";
    }
  }

  Reaction reaction_;
};

}  // namespace coracle::raft
