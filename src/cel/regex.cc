// SPDX-License-Identifier: GPL-2.0-or-later
// The search. Compiling is in regex_parser.cc.
#include "cel/regex.h"

#include <memory>

#include "cel/lexer.h"
#include "cel/unicode.h"

namespace coracle::cel {
namespace {

bool at_boundary(std::string_view text, size_t at) {
  const bool before = at > 0 && is_name_char(text[at - 1]);
  const bool after = at < text.size() && is_name_char(text[at]);
  return before != after;
}

}  // namespace

// The character at the front, which is taken off. Bytes that are no UTF-8 stand for themselves.
uint32_t take_character(std::string_view& text) {
  const auto lead = static_cast<unsigned char>(text.front());
  size_t more = lead >= 0xF0 ? 3 : lead >= 0xE0 ? 2 : lead >= 0xC0 ? 1 : 0;
  uint32_t code = more == 0 ? lead : lead & (0x3Fu >> more);
  text.remove_prefix(1);
  for (; more > 0 && !text.empty(); --more) {
    code = code << 6 | (static_cast<unsigned char>(text.front()) & 0x3F);
    text.remove_prefix(1);
  }
  return code;
}

bool Regex::holds(Op op, std::string_view text, size_t at) {
  if (op == Op::kBoundary || op == Op::kNoBoundary)
    return at_boundary(text, at) == (op == Op::kBoundary);
  const bool begin = op == Op::kBegin || op == Op::kLineBegin;
  if (at == (begin ? 0 : text.size())) return true;
  return (op == Op::kLineBegin || op == Op::kLineEnd) && text[begin ? at - 1 : at] == '\n';
}

bool Regex::takes(uint32_t place, uint32_t character) const {
  const Regex& code = *this;
  const Step& step = code[place];
  if (step.op == Op::kRange)
    return static_cast<uint32_t>(step.x) <= character && character <= static_cast<uint32_t>(step.y);
  if (step.op == Op::kCategory)
    return (category_bit(character) & static_cast<uint32_t>(step.x)) != 0;
  if (step.op == Op::kScript) return is_in_script(character, static_cast<uint32_t>(step.x));
  const uint32_t last = place + static_cast<uint32_t>(step.x);
  bool in = false;
  uint32_t variant = character;
  do {
    for (uint32_t at = place + 1; at <= last && !in; ++at) {
      in = takes(at, variant);
      if (code[at].op >= Op::kClass) at += static_cast<uint32_t>(code[at].x);
    }
    if (step.y != 0 && !in) variant = next_fold(variant);
  } while (!in && variant != character);
  return in == (step.op == Op::kClass);
}

// Where the program stands, in the order of preference, each place once.
class Regex::Threads {
 public:
  struct Thread {
    uint32_t place;
    uint32_t begin;
  };

  // `memory`: three numbers a step, zeroed.
  Threads(const Regex& regex, uint32_t* memory)
      : regex_(regex),
        list_(reinterpret_cast<Thread*>(memory)),
        seen_(memory + 2 * regex.size()) {}

  void clear() {
    size_ = 0;
    ++round_;
  }
  size_t size() const { return size_; }
  const Thread& operator[](size_t at) const { return list_[at]; }

  // Follows everything that takes no character; how many steps that took. As deep as the pattern
  // nests, for what repeats comes back to a place that was seen.
  int64_t add(std::string_view text, size_t at, Thread thread) {
    int64_t work = 1;
    while (seen_[thread.place] != round_) {
      seen_[thread.place] = round_;
      const Step& step = regex_[thread.place];
      if (step.op == Op::kSplit) {
        work += add(text, at, {thread.place + static_cast<uint32_t>(step.x), thread.begin});
        thread.place += static_cast<uint32_t>(step.y);
      } else if (step.op == Op::kJump) {
        thread.place += static_cast<uint32_t>(step.x);
      } else if (step.op < Op::kSplit) {
        list_[size_++] = thread;
      } else if (holds(step.op, text, at)) {
        ++thread.place;
      }
      ++work;
    }
    return work;
  }

 private:
  const Regex& regex_;
  Thread* list_;
  uint32_t* seen_;
  size_t size_ = 0;
  uint32_t round_ = 1;
};

std::optional<Regex::Match> Regex::search(std::string_view text,
                                          size_t from,
                                          int64_t& steps) const {
  std::optional<Match> found;
  const Regex& code = *this;
  const std::unique_ptr<uint32_t[]> memory(new uint32_t[6 * size()]());
  Threads sets[] = {{code, memory.get()}, {code, memory.get() + 3 * size()}};
  const bool anchored = code[0].op == Op::kBegin;
  std::string_view rest = text.substr(from);
  for (size_t turn = 0; steps >= 0; ++turn) {
    Threads& now = sets[turn % 2];
    Threads& next = sets[(turn + 1) % 2];
    const size_t here = text.size() - rest.size();
    if (!found && (!anchored || here == 0))
      steps -= now.add(text, here, {0, static_cast<uint32_t>(here)});
    const bool more = !rest.empty();
    if (now.size() == 0 && (found || anchored)) break;
    const uint32_t character = more ? take_character(rest) : 0;
    const size_t behind = text.size() - rest.size();
    next.clear();
    for (size_t i = 0; i < now.size(); ++i) {
      const Threads::Thread thread = now[i];
      const Step& step = code[thread.place];
      if (step.op == Op::kMatch) {
        found = Match{thread.begin, here};
        break;  // those behind are less wanted
      }
      if (!more || !takes(thread.place, character)) continue;
      const uint32_t past = step.op == Op::kRange ? 1 : 1 + static_cast<uint32_t>(step.x);
      steps -= next.add(text, behind, {thread.place + past, thread.begin});
    }
    if (!more) break;
  }
  if (steps < 0) return std::nullopt;
  return found;
}

}  // namespace coracle::cel
