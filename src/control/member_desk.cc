// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/member_desk.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "control/table.h"
#include "json/tree.h"

namespace coracle::control {

namespace {

std::string_view role_of(const store::Member& member) {
  if (member.role == store::MemberRole::kVoter) return "voter";
  return member.wants_vote ? "joining" : "learner";
}

std::string name_of(const std::vector<store::Member>& members, raft::NodeId id) {
  for (const store::Member& member : members) {
    if (member.id == id) return member.name;
  }
  return "member " + std::to_string(id);
}

}  // namespace

class MemberDesk::Order final {
 public:
  Order(MemberDesk& desk, uint64_t number) : token(number), desk_(desk) {}
  Callback<Result<>> done() { return {this, &Order::on_membership}; }
  void on_membership(Result<> outcome) {
    const raft::NodeId gone = std::exchange(removes_next, raft::kNobody);
    if (gone != raft::kNobody)
      change = desk_.membership_.remove(gone, done());
    else
      desk_.ended(*this, std::move(outcome));
  }
  Handle change;
  const uint64_t token;
  raft::NodeId removes_next = raft::kNobody;
  bool removes_self = false;  // then the outcome may be learned from the others alone

 private:
  MemberDesk& desk_;
};

MemberDesk::MemberDesk(store::Membership& membership,
                       MemberLinks& links,
                       port::Clock& clock,
                       ControlServer& control)
    : membership_(membership),
      links_(links),
      clock_(clock),
      control_(control),
      probed_(clock.timer(*this)) {}

MemberDesk::~MemberDesk() = default;

bool MemberDesk::take(uint64_t token, const std::vector<std::string>& words) {
  if (words.empty()) return false;
  if (asks_for_json(words, "standing")) {
    control_.answer(token, standing_json());
    return true;
  }
  if (asks_for_json(words, "member list")) {
    list(token, true);
    return true;
  }
  if (words[0] == "standing") {
    control_.answer(token, standing());
    return true;
  }
  if (words[0] != "member" && words[0] != "leader") return false;
  if (words[0] == "member" && words.size() == 2 && words[1] == "list") {
    list(token, false);
    return true;
  }
  if (const Result<> begun = begin(token, words); !begun) control_.answer(token, begun.error());
  return true;
}

// Followers seldom talk to each other, so a follower asks before it says who is there.
void MemberDesk::list(uint64_t token, bool as_json) {
  listings_.emplace_back(token, as_json);
  if (probed_->armed()) return;
  if (membership_.standing().members.empty()) links_.probe();
  on_alarm(*probed_);
}

void MemberDesk::on_alarm(port::Timer&) {
  if (membership_.standing().members.empty() && links_.is_probing())
    return probed_->arm(clock_.now() + milliseconds(10));
  for (const auto& [token, as_json] : std::exchange(listings_, {}))
    control_.answer(token, as_json ? members_json() : member_lines());
}

bool MemberDesk::is_reachable(const store::Standing& now, raft::NodeId member) const {
  if (member == now.self) return true;
  const auto lag = std::ranges::find(now.members, member, &store::Standing::Lag::id);
  return lag != now.members.end() ? lag->active : links_.is_connected(member);
}

Result<raft::NodeId> MemberDesk::find(std::string_view name) const {
  for (const store::Member& member : membership_.members()) {
    if (member.name == name || std::to_string(member.id) == name) return member.id;
  }
  return fail(Code::kNotFound,
              join({"member \"", name, "\" not found; see `coracle member list`"}));
}

// Any voter that does not lead now; one that is known to be there if possible.
raft::NodeId MemberDesk::heir() const {
  const store::Standing now = membership_.standing();
  raft::NodeId best = raft::kNobody;
  bool best_active = false;
  for (const store::Member& member : membership_.members()) {
    if (member.role != store::MemberRole::kVoter || member.id == now.leader) continue;
    const bool active = std::ranges::any_of(
        now.members, [&](const auto& lag) { return lag.id == member.id && lag.active; });
    if (best != raft::kNobody && !active) continue;
    if (best == raft::kNobody || !best_active) best = member.id, best_active = active;
  }
  return best;
}

Result<> MemberDesk::begin(uint64_t token, const std::vector<std::string>& words) {
  const std::string& verb = words.size() > 1 ? words[1] : words[0];
  raft::NodeId target = raft::kNobody;
  if (words.size() > 2) {
    target = TRY(find(words[2]));
  } else if (verb == "transfer") {
    target = heir();
    if (target == raft::kNobody)
      return fail(Code::kConflict, "cannot transfer leadership: there is no other voter");
  }
  orders_.push_back(std::make_unique<Order>(*this, token));
  Order& order = *orders_.back();
  order.removes_self = verb == "remove" && target == membership_.standing().self;
  if (verb == "remove" && target == membership_.standing().leader && heir() != raft::kNobody) {
    order.removes_next = target;  // led by another one first, the cluster does not notice
    order.change = membership_.transfer(heir(), order.done());
  } else if (verb == "remove" && target != raft::kNobody) {
    order.change = membership_.remove(target, order.done());
  } else if (verb == "promote" && target != raft::kNobody) {
    order.change = membership_.promote(target, order.done());
  } else if (verb == "transfer") {
    order.change = membership_.transfer(target, order.done());
  } else {
    orders_.pop_back();
    return fail(Code::kBadRequest, "unknown command");
  }
  return {};
}

void MemberDesk::ended(Order& order, Result<> outcome) {
  const store::Standing now = membership_.standing();
  const bool done = outcome || (order.removes_self && now.removed);
  Result<std::string> answer = done ? Result<std::string>(std::string("done\n")) : outcome.error();
  if (!done && now.leader == raft::kNobody && !now.removed && !now.failed)
    answer.error().message += "; this needs a quorum, and `coracle status` says how to regain it";
  control_.answer(order.token, answer);
  std::erase_if(orders_, [&](const auto& each) { return each.get() == &order; });
}

std::string MemberDesk::standing() const {
  const store::Standing now = membership_.standing();
  const auto& members = membership_.members();
  const auto voters = std::count_if(members.begin(), members.end(), [](const auto& member) {
    return member.role == store::MemberRole::kVoter;
  });
  if (now.removed)
    return join(
        {"this server was removed from the cluster (member ", std::to_string(now.self),
         "); to rejoin, run `coracle reset --keep-claims` and start it with --join "
         "and --token; to "
         "keep the device as an agent, run `coracle agent --join SERVER --token TOKEN` instead\n"});
  std::string progress = now.leader == raft::kNobody ? "" : ", up to date";
  if (now.applied < now.commit)
    progress = join({", writes to apply: ", std::to_string(now.commit - now.applied)});
  std::string out =
      join({"leader: ", now.leader == raft::kNobody ? "none" : name_of(members, now.leader),
            "\nterm: ", std::to_string(now.term), "\nserver: ", name_of(members, now.self),
            progress, "\n"});
  out += join({"quorum: ", now.leader == raft::kNobody ? "no" : "yes", " (needs ",
               std::to_string(voters / 2 + 1), " of ", std::to_string(voters), " servers)\n"});
  return out;
}

std::string MemberDesk::standing_json() const {
  const store::Standing now = membership_.standing();
  const auto& members = membership_.members();
  const bool has_leader = now.leader != raft::kNobody;
  json::Tree tree;
  const json::Node server = tree.make_object();
  server.set("name", name_of(members, now.self));
  server.set("id", static_cast<int64_t>(now.self));
  server.set("removed", now.removed);
  server.set_null("leader");
  if (has_leader) server.set("leader", name_of(members, now.leader));
  server.set("quorum", has_leader && !now.removed);
  server.set("voters",
             int64_t{std::ranges::count(members, store::MemberRole::kVoter, &store::Member::role)});
  server.set("term", static_cast<int64_t>(now.term));
  server.set("commitIndex", static_cast<int64_t>(now.commit));
  server.set("appliedIndex", static_cast<int64_t>(now.applied));
  return json::write(server);
}

std::string MemberDesk::members_json() const {
  const store::Standing now = membership_.standing();
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  for (const store::Member& member : membership_.members()) {
    const json::Node item = items.append_object();
    item.set("name", member.name);
    item.set("id", static_cast<int64_t>(member.id));
    item.set("role", role_of(member));
    item.set("leader", member.id == now.leader);
    set_strings(item, "peerAddresses", member.addresses);
    item.set("reachable", is_reachable(now, member.id));
    item.set_null("entriesBehind");  // Only the leader knows it of the other members.
    if (member.id == now.leader) item.set("entriesBehind", 0);
    for (const store::Standing::Lag& lag : now.members) {
      if (lag.id != member.id || member.id == now.self) continue;
      if (lag.active)
        item.set("entriesBehind",
                 static_cast<int64_t>(now.commit - std::min(now.commit, lag.match)));
    }
  }
  return json::write(tree.root());
}

std::string MemberDesk::member_lines() const {
  const store::Standing now = membership_.standing();
  std::string out = now.removed ? standing() : std::string();
  std::string_view joining;
  std::string_view silent;  // a voter
  size_t name_width = 15;
  for (const store::Member& member : membership_.members())
    name_width = std::max(name_width, member.name.size() + 2);
  out += cell("NAME", name_width) + "ID     ROLE       ADDRESS                 STATE\n";
  for (const store::Member& member : membership_.members()) {
    const bool is_silent = !is_reachable(now, member.id);
    std::string state = is_silent ? "silent" : member.id == now.leader ? "leader" : "reachable";
    for (const store::Standing::Lag& lag : now.members) {
      if (lag.id != member.id || member.id == now.self || is_silent) continue;
      state = join({std::to_string(now.commit - std::min(now.commit, lag.match)), " behind"});
    }
    if (is_silent && member.role == store::MemberRole::kVoter) silent = member.name;
    if (member.wants_vote) joining = member.name;
    out += cell(member.name, name_width) + cell(std::to_string(member.id), 7) +
           cell(role_of(member), 11) +
           cell(member.addresses.empty() ? "-" : member.addresses.front(), 24) + state + "\n";
  }
  if (!joining.empty() && !silent.empty()) {
    out += join({joining, " becomes a voter when ", silent,
                 " is reachable again, or is removed with `coracle ", "member remove ", silent,
                 "`\n"});
  }
  return out;
}

}  // namespace coracle::control
