// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/pack.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "store/phrases.h"

namespace coracle::store {
namespace {

// Packed text: this byte, u16 bytes of the text, then codes, the highest bit first: of a byte, or
// of the length of a match and of how far back it lies; behind the first byte of the text lies the
// dictionary. No object's text begins so, and what is sealed begins with another byte (vault.cc).
constexpr char kPacked = 2;
constexpr size_t kHeadBytes = 1 + 2;

constexpr size_t kBytesMin = 192;
constexpr size_t kBytesMax = 32 * 1024;  // more would hold up the loop for longer than it saves
constexpr size_t kMatchBytesMin = 4;
constexpr size_t kMatchBytesGood = 8;  // no need to look for a longer one
constexpr size_t kIndexedBytesMax = 16;
constexpr uint32_t kHashBits = 12;
constexpr uint32_t kCodeBitsMax = 10;
constexpr uint32_t kOtherByte = 95;  // symbols: phrases.h
constexpr uint32_t kFirstLength = 96;
constexpr size_t kSymbols = kFirstLength + 30;

// Canonical prefix codes: the shorter the smaller, and in the order of the symbols.
struct Alphabet {
  struct Code {
    uint16_t code = 0;
    uint16_t bits = 0;
  };
  using Codes = std::array<Code, kSymbols>;
  struct Found {
    uint8_t symbol = 0;
    uint8_t bits = 0;
  };
  consteval explicit Alphabet(std::string_view lengths) {
    uint32_t next = 0;  // as if all codes had kCodeBitsMax
    for (uint32_t bits = 1; bits <= kCodeBitsMax; ++bits) {
      for (size_t symbol = 0; symbol < lengths.size(); ++symbol) {
        if (lengths[symbol] != "0123456789a"[bits]) continue;
        const uint32_t room = 1u << (kCodeBitsMax - bits);
        codes[symbol] = {static_cast<uint16_t>(next / room), static_cast<uint16_t>(bits)};
        for (const uint32_t end = next + room; next < end; ++next)
          found[next] = {static_cast<uint8_t>(symbol), static_cast<uint8_t>(bits)};
      }
    }
    whole = next == 1u << kCodeBitsMax;
  }
  Codes codes;
  Found found[1u << kCodeBitsMax];  // by the next bits of the stream
  bool whole = false;
};

constexpr Alphabet kAfter[] = {Alphabet(kSymbolBits[0]), Alphabet(kSymbolBits[1]),
                               Alphabet(kSymbolBits[2]), Alphabet(kSymbolBits[3])};
constexpr Alphabet kDistances(kDistanceBits);
static_assert(kAfter[0].whole && kAfter[1].whole && kAfter[2].whole && kAfter[3].whole);
static_assert(kDistances.whole);

// Which of the four alphabets follows a byte. A table, because a branch would be mispredicted.
constexpr auto kContexts = [] {
  std::array<uint8_t, 256> contexts{};
  for (size_t byte = 0; byte < contexts.size(); ++byte) {
    if (byte >= '0' && byte <= '9') contexts[byte] = 1;
    if (byte >= 'a' && byte <= 'z') contexts[byte] = 2;
    if (byte >= 'A' && byte <= 'Z') contexts[byte] = 3;
  }
  return contexts;
}();

constexpr uint32_t context_after(char last) {
  return kContexts[static_cast<uint8_t>(last)];
}

// The four alphabets for writing, without their tables for reading.
constexpr auto kCodes = [] {
  std::array<Alphabet::Codes, std::size(kAfter)> codes;
  for (size_t context = 0; context < codes.size(); ++context)
    codes[context] = kAfter[context].codes;
  return codes;
}();

// A symbol of a number tells its highest two bits and how many follow.
constexpr uint32_t bits_behind(uint32_t symbol) {
  return std::max(symbol / 2, 1u) - 1;
}
constexpr uint32_t least_number(uint32_t symbol) {
  return (symbol - 2 * bits_behind(symbol)) << bits_behind(symbol);
}

struct DistanceRange {
  uint8_t bits;
  uint8_t bits_behind;
  uint16_t least;
};
constexpr auto kDistanceRanges = [] {  // by the next bits of the stream
  std::array<DistanceRange, std::size(kDistances.found)> ranges{};
  for (size_t at = 0; at < ranges.size(); ++at) {
    const Alphabet::Found found = kDistances.found[at];
    ranges[at] = {found.bits, static_cast<uint8_t>(bits_behind(found.symbol)),
                  static_cast<uint16_t>(least_number(found.symbol) + 1)};
  }
  return ranges;
}();
constexpr Alphabet::Codes kDistanceCodes = kDistances.codes;

// What the next bits of the stream stand for: one or two printable bytes, or another symbol. Each
// look-up waits for the one before it, so two bytes at a time are nearly twice as fast.
struct Step {
  uint8_t bits;
  char bytes[2];  // if there are none: the symbol, and how many bits belong to it
  uint8_t more;   // the number of bytes, and the context that follows

  constexpr uint32_t context() const { return more & 3u; }
  constexpr uint32_t count() const { return more >> 2; }
};
constexpr uint32_t kStepBits = 11;

consteval Step step_for(uint32_t context, uint32_t next_bits) {
  const auto symbol_at = [](uint32_t after, uint32_t bits) {
    return kAfter[after].found[bits % (1u << kStepBits) >> (kStepBits - kCodeBitsMax)];
  };
  const Alphabet::Found first = symbol_at(context, next_bits);
  if (first.symbol >= kOtherByte) {
    const uint32_t behind =
        first.symbol == kOtherByte ? 8 : bits_behind(first.symbol - kFirstLength);
    return {first.bits, {static_cast<char>(first.symbol), static_cast<char>(behind)}, 0};
  }
  Step step{first.bits, {static_cast<char>(' ' + first.symbol), 0}, 0};
  const Alphabet::Found second = symbol_at(context_after(step.bytes[0]), next_bits << first.bits);
  const uint32_t bits = uint32_t{first.bits} + second.bits;
  const uint32_t count = second.symbol < kOtherByte && bits <= kStepBits ? 2 : 1;
  if (count == 2) {
    step.bits = static_cast<uint8_t>(bits);
    step.bytes[1] = static_cast<char>(' ' + second.symbol);
  }
  step.more = static_cast<uint8_t>(context_after(step.bytes[count - 1]) | count << 2);
  return step;
}

template <uint32_t kContext>
consteval std::array<Step, 1u << kStepBits> steps_after() {
  std::array<Step, 1u << kStepBits> steps{};
  for (uint32_t bits = 0; bits < steps.size(); ++bits)
    steps[bits] = step_for(kContext, bits);
  return steps;
}
// Each is a constant of its own: clang limits the steps of one evaluation.
template <uint32_t kContext>
constexpr auto kStepsAfter = steps_after<kContext>();
constexpr std::array<Step, 1u << kStepBits> kSteps[] = {kStepsAfter<0>, kStepsAfter<1>,
                                                        kStepsAfter<2>, kStepsAfter<3>};

// The compiler makes one load of it.
template <class Word, size_t... kAt>
constexpr Word load(const char* from, std::index_sequence<kAt...>) {
  return (... | (Word{static_cast<uint8_t>(from[kAt])} << (8 * kAt)));
}
void store_big_endian(char* to, uint64_t word) {
  if (std::endian::native == std::endian::little) word = std::byteswap(word);
  std::memcpy(to, &word, sizeof word);
}
constexpr uint32_t four_at(const char* from) {
  return load<uint32_t>(from, std::make_index_sequence<kMatchBytesMin>());
}
constexpr uint32_t hash_of(uint32_t four) {
  return four * 2654435761u >> (32 - kHashBits);
}

// How many bytes are the same, the first four of which are known to be.
size_t common(const char* a, const char* b, size_t most) {
  constexpr std::make_index_sequence<8> kEight;
  size_t bytes = kMatchBytesMin;
  for (; bytes + 8 <= most; bytes += 8) {
    const uint64_t difference =
        load<uint64_t>(a + bytes, kEight) ^ load<uint64_t>(b + bytes, kEight);
    if (difference != 0) return bytes + static_cast<size_t>(std::countr_zero(difference)) / 8;
  }
  while (bytes < most && a[bytes] == b[bytes])
    ++bytes;
  return bytes;
}

// Where four bytes with a hash stand last, counted from 1.
struct Places {
  uint16_t last[1u << kHashBits] = {};
};
consteval Places places_in(std::string_view text) {
  Places places;
  for (size_t at = 0; at + kMatchBytesMin <= text.size(); ++at)
    places.last[hash_of(four_at(&text[at]))] = static_cast<uint16_t>(at + 1);
  return places;
}
constexpr Places kKnown = places_in(kDictionary);

struct Match {
  size_t bytes = 0;
  size_t distance = 0;
};

class Matches {
 public:
  explicit Matches(std::string_view text) : text_(text) {}

  Match find(size_t at) const {
    if (at + kMatchBytesMin > text_.size()) return {};
    const char* const here = text_.data() + at;
    const size_t left = text_.size() - at;
    const uint32_t four = four_at(here);
    const uint32_t hash = hash_of(four);
    Match best;
    const size_t seen = seen_.last[hash];
    if (seen > 0 && four_at(&text_[seen - 1]) == four)
      best = {common(&text_[seen - 1], here, left), at + 1 - seen};
    const size_t known = kKnown.last[hash];
    if (known > 0 && four_at(&kDictionary[known - 1]) == four) {
      const size_t behind = kDictionary.size() + 1 - known;
      const size_t bytes = common(&kDictionary[known - 1], here, std::min(left, behind));
      if (bytes > best.bytes + 1) best = {bytes, at + behind};
    }
    return best;
  }
  void pass(size_t at) {
    if (at + kMatchBytesMin <= text_.size())
      seen_.last[hash_of(four_at(&text_[at]))] = static_cast<uint16_t>(at + 1);
  }

 private:
  std::string_view text_;
  Places seen_;
};

class Writer {
 public:
  Writer(char* at, const char* end) : at_(at), end_(end) {}
  bool full() const { return end_ - at_ < 16; }  // one byte or match more may not fit

  void put(uint32_t value, uint32_t bits) {
    hold_ = hold_ << bits | value;
    held_ += bits;
    // Always stored, and kept only as far as it is whole bytes: there is no branch to mispredict.
    store_big_endian(at_, hold_ << (64 - held_));
    at_ += held_ / 8;
    held_ %= 8;
  }
  void put(const Alphabet::Codes& codes, uint32_t symbol) {
    put(codes[symbol].code, codes[symbol].bits);
  }
  void put_number(const Alphabet::Codes& codes, uint32_t first, size_t number) {
    const uint32_t value = static_cast<uint32_t>(number);
    const uint32_t rest = static_cast<uint32_t>(std::bit_width(value | 2)) - 2;
    ASSERT(rest <= 30);
    const Alphabet::Code code = codes[first + 2 * rest + (value >> rest)];
    put(uint32_t{code.code} << rest | (value & ((1u << rest) - 1)), code.bits + rest);
  }
  void put_byte(const Alphabet::Codes& codes, char byte) {
    if (byte >= ' ' && byte <= '~') return put(codes, static_cast<uint32_t>(byte - ' '));
    put(codes, kOtherByte);
    put(static_cast<uint8_t>(byte), 8);
  }
  char* finish() const { return at_ + (held_ > 0 ? 1 : 0); }

 private:
  char* at_;
  const char* const end_;
  uint64_t hold_ = 0;
  uint32_t held_ = 0;
};

// Behind the end of its bytes it reads zeros.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : bytes_(bytes) {}

  // Makes at least 56 bits available: enough for a whole match.
  void fill() {
    hold_ |= next_word() >> held_;
    taken_ += (held_ ^ 63) / 8;
    held_ |= 56;
  }
  // These need fill() first.
  uint32_t peek(uint32_t bits) const { return static_cast<uint32_t>(hold_ >> 1 >> (63 - bits)); }
  void skip(uint32_t bits) {
    hold_ <<= bits;
    held_ -= bits;
  }
  uint32_t take(uint32_t bits) {
    const uint32_t value = peek(bits);
    skip(bits);
    return value;
  }
  // What was taken is what there was, but for the zeros that fill the last byte.
  bool at_end() const { return taken_ - held_ / 8 == bytes_.size(); }

 private:
  uint64_t next_word() const {
    if (taken_ + 8 <= bytes_.size())
      return std::byteswap(load<uint64_t>(&bytes_[taken_], std::make_index_sequence<8>()));
    uint64_t word = 0;
    for (size_t at = taken_; at < bytes_.size(); ++at)
      word |= uint64_t{static_cast<uint8_t>(bytes_[at])} << (56 - 8 * (at - taken_));
    return word;
  }

  const std::string_view bytes_;
  size_t taken_ = 0;   // bytes
  uint64_t hold_ = 0;  // the next bit is the highest
  uint32_t held_ = 0;
};

// Writes the text into `out`, which has its size.
class Unpacker {
 public:
  Unpacker(std::string_view codes, std::string& out)
      : reader_(codes),
        begin_(out.data()),
        at_(begin_),
        end_(begin_ + out.size()) {}

  bool run() {
    while (at_ < end_) {
      reader_.fill();
      const Step* step = nullptr;
      if (end_ - at_ >= 2 * kStepsPerFill ? take_bytes(step) : take_byte(step)) continue;
      reader_.skip(step->bits);
      reader_.fill();
      const uint32_t symbol = static_cast<uint8_t>(step->bytes[0]);
      const uint32_t behind = static_cast<uint8_t>(step->bytes[1]);
      const uint32_t low = reader_.take(behind);
      if (symbol == kOtherByte) {
        *at_++ = static_cast<char>(low);
        context_ = context_after(at_[-1]);
      } else if (!copy(((symbol - kFirstLength - 2 * behind) << behind) + low + kMatchBytesMin)) {
        return false;
      }
    }
    return reader_.at_end();
  }

 private:
  static constexpr ptrdiff_t kStepsPerFill = 56 / kStepBits;
  static constexpr size_t kShortMatchBytes = 16;

  // These two stop before a symbol that is no printable byte, and then return false.
  bool take_bytes(const Step*& step) {
#pragma GCC unroll 5
    for (ptrdiff_t taken = 0; taken < kStepsPerFill; ++taken) {
      step = &kSteps[context_][reader_.peek(kStepBits)];
      if (step->count() == 0) return false;
      reader_.skip(step->bits);
      context_ = step->context();
      const size_t count = step->count();
      std::memcpy(at_, step->bytes, 2);
      at_ += count;
    }
    return true;
  }
  bool take_byte(const Step*& step) {
    step = &kSteps[context_][reader_.peek(kStepBits)];
    if (step->count() == 0) return false;
    reader_.skip(kCodes[context_][static_cast<size_t>(step->bytes[0] - ' ')].bits);
    context_ = context_after(step->bytes[0]);
    *at_++ = step->bytes[0];
    return true;
  }

  bool copy(size_t bytes) {
    const DistanceRange& range = kDistanceRanges[reader_.peek(kCodeBitsMax)];
    reader_.skip(range.bits);
    const size_t distance = size_t{range.least} + reader_.take(range.bits_behind);
    const size_t written = static_cast<size_t>(at_ - begin_);
    const size_t room = static_cast<size_t>(end_ - at_);
    const bool known = distance > written;  // it lies in the dictionary
    const size_t back = distance - (known ? written : 0);
    if (back > kDictionary.size() && known) return false;
    const char* const from = (known ? kDictionary.data() + kDictionary.size() : at_) - back;
    if (bytes <= kShortMatchBytes && std::min(back, room) >= kShortMatchBytes) {
      std::memcpy(at_, from, kShortMatchBytes);  // one load and one store; the surplus is replaced
    } else if (bytes > room || (known && bytes > back)) {
      return false;
    } else if (bytes <= back) {
      std::memcpy(at_, from, bytes);
    } else {
      for (size_t at = 0; at < bytes; ++at)  // it reads what it has just written
        at_[at] = from[at];
    }
    context_ = context_after(from[bytes - 1]);
    at_ += bytes;
    return true;
  }

  Reader reader_;
  char* const begin_;
  char* at_;
  const char* const end_;
  uint32_t context_ = 0;
};

Error damaged() {
  return fail(Code::kCorrupt, "the compressed data of an object is damaged");
}

}  // namespace

bool is_packed(std::string_view text) {
  return text.size() > kHeadBytes && text[0] == kPacked;
}

// Flattened, as unpack() is, so that the state stays in registers.
[[gnu::flatten]] std::string pack(std::string_view text) {
  if (text.size() < kBytesMin || text.size() > kBytesMax) return {};
  std::string out(text.size() - text.size() / 8, '\0');  // saving less is not worth its reading
  out[0] = kPacked;
  out[1] = static_cast<char>(text.size());
  out[2] = static_cast<char>(text.size() >> 8);
  Writer writer(out.data() + kHeadBytes, out.data() + out.size());
  Matches matches(text);
  Match match = matches.find(0);
  for (size_t at = 0; at < text.size();) {
    if (writer.full()) return {};
    const Alphabet::Codes& codes = kCodes[at == 0 ? 0 : context_after(text[at - 1])];
    Match next;
    if (match.bytes > 0 && match.bytes < kMatchBytesGood) next = matches.find(at + 1);
    if (match.bytes == 0 || next.bytes > match.bytes) {
      writer.put_byte(codes, text[at]);
      matches.pass(at++);
      match = next.bytes > 0 ? next : matches.find(at);
      continue;
    }
    writer.put_number(codes, kFirstLength, match.bytes - kMatchBytesMin);
    writer.put_number(kDistanceCodes, 0, match.distance - 1);
    const size_t end = at + match.bytes;
    // What lies deep in a long match can be found where it was copied from.
    for (const size_t indexed = std::min(end, at + kIndexedBytesMax); at < indexed; at += 2)
      matches.pass(at);
    at = end;
    match = matches.find(at);
  }
  out.resize(static_cast<size_t>(writer.finish() - out.data()));
  return out;
}

[[gnu::flatten]] Result<> unpack(std::string_view packed, std::string& text) {
  if (!is_packed(packed)) return damaged();
  const auto byte = [packed](size_t at) { return size_t{static_cast<uint8_t>(packed[at])}; };
  text.resize(byte(1) | byte(2) << 8);
  if (!Unpacker(packed.substr(kHeadBytes), text).run()) return damaged();
  return {};
}

Result<> unpack(std::string& text) {
  std::string out;
  TRY(unpack(text, out));
  text = std::move(out);
  return {};
}

}  // namespace coracle::store
