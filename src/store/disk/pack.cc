// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/pack.h"

#include <algorithm>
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
  Code codes[kSymbols];
  Found found[1u << kCodeBitsMax];  // by the next bits of the stream
  bool whole = false;
};

constexpr Alphabet kAfter[] = {Alphabet(kSymbolBits[0]), Alphabet(kSymbolBits[1]),
                               Alphabet(kSymbolBits[2]), Alphabet(kSymbolBits[3])};
constexpr Alphabet kDistances(kDistanceBits);
static_assert(kAfter[0].whole && kAfter[1].whole && kAfter[2].whole && kAfter[3].whole);
static_assert(kDistances.whole);

constexpr uint32_t context_after(char last) {
  if (last >= '0' && last <= '9') return 1;
  if (last >= 'a' && last <= 'z') return 2;
  return last >= 'A' && last <= 'Z' ? 3 : 0;
}

const Alphabet& alphabet_after(char last) {
  return kAfter[context_after(last)];
}

// The four alphabets for reading, by context and the next bits of the stream. An entry also has the
// context that follows: branching on each letter is mispredicted often enough to take most of the
// time of a list.
struct SymbolTable {
  static constexpr uint32_t kBitsMask = 15;
  static constexpr uint32_t kSymbolShift = 4;
  static constexpr uint32_t kSymbolMask = 127;
  static constexpr uint32_t kContextShift = 14;

  consteval SymbolTable() {
    uint16_t* entry = entries;
    for (const Alphabet& alphabet : kAfter) {
      for (const Alphabet::Found found : alphabet.found) {
        const uint32_t symbol = found.symbol;
        const uint32_t next =
            symbol < kOtherByte ? context_after(static_cast<char>(' ' + symbol)) : 0;
        *entry++ =
            static_cast<uint16_t>(found.bits | symbol << kSymbolShift | next << kContextShift);
      }
    }
  }
  uint16_t entries[std::size(kAfter) << kCodeBitsMax] = {};
};
constexpr SymbolTable kSymbolTable;

// The compiler makes one load of it.
template <class Word, size_t... kAt>
constexpr Word load(const char* from, std::index_sequence<kAt...>) {
  return (... | (Word{static_cast<uint8_t>(from[kAt])} << (8 * kAt)));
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
    if (held_ < 32) return;
    held_ -= 32;
    const uint32_t word = static_cast<uint32_t>(hold_ >> held_);
    for (uint32_t shift = 32; shift > 0; ++at_)
      *at_ = static_cast<char>(word >> (shift -= 8));
  }
  void put(const Alphabet& alphabet, uint32_t symbol) {
    put(alphabet.codes[symbol].code, alphabet.codes[symbol].bits);
  }
  // A symbol tells the highest two bits and how many follow.
  void put_number(const Alphabet& alphabet, uint32_t first, size_t number) {
    const uint32_t value = static_cast<uint32_t>(number);
    if (value < 4) return put(alphabet, first + value);
    const uint32_t rest = static_cast<uint32_t>(std::bit_width(value)) - 2;
    put(alphabet, first + 2 * rest + (value >> rest));
    put(value & ((1u << rest) - 1), rest);
  }
  void put_byte(const Alphabet& alphabet, char byte) {
    if (byte >= ' ' && byte <= '~') return put(alphabet, static_cast<uint32_t>(byte - ' '));
    put(alphabet, kOtherByte);
    put(static_cast<uint8_t>(byte), 8);
  }
  char* finish() {
    for (hold_ <<= 8; held_ > 0; held_ -= std::min(held_, 8u))
      *at_++ = static_cast<char>(hold_ >> held_);
    return at_;
  }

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
    taken_ += (63 - held_) / 8;
    held_ |= 56;
  }
  uint32_t peek_code() {
    if (held_ < kCodeBitsMax) fill();
    return static_cast<uint32_t>(hold_ >> (64 - kCodeBitsMax));
  }
  void skip(uint32_t bits) {
    hold_ <<= bits;
    held_ -= bits;
  }
  // These two need fill() first.
  uint32_t take(uint32_t bits) {
    const auto value = static_cast<uint32_t>(hold_ >> (64 - bits));
    skip(bits);
    return value;
  }
  size_t take_number(uint32_t symbol) {
    if (symbol < 4) return symbol;
    const uint32_t rest = symbol / 2 - 1;
    return (2 + symbol % 2) << rest | take(rest);
  }
  // What was taken is what there was, but for the zeros that fill the last byte.
  bool at_end() const { return taken_ - held_ / 8 == bytes_.size(); }

 private:
  uint64_t next_word() const {
    if (taken_ + 8 <= bytes_.size())
      return __builtin_bswap64(load<uint64_t>(&bytes_[taken_], std::make_index_sequence<8>()));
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
    for (uint32_t context = 0; at_ < end_;) {
      const uint32_t entry = kSymbolTable.entries[context << kCodeBitsMax | reader_.peek_code()];
      reader_.skip(entry & SymbolTable::kBitsMask);
      const uint32_t symbol = entry >> SymbolTable::kSymbolShift & SymbolTable::kSymbolMask;
      if (symbol < kOtherByte) {
        *at_++ = static_cast<char>(' ' + symbol);
        context = entry >> SymbolTable::kContextShift;
        continue;
      }
      reader_.fill();
      if (symbol == kOtherByte) {
        *at_++ = static_cast<char>(reader_.take(8));
      } else if (!copy(reader_.take_number(symbol - kFirstLength) + kMatchBytesMin)) {
        return false;
      }
      context = context_after(at_[-1]);
    }
    return reader_.at_end();
  }

 private:
  bool copy(size_t bytes) {
    const Alphabet::Found found = kDistances.found[reader_.peek_code()];
    reader_.skip(found.bits);
    const size_t distance = reader_.take_number(found.symbol) + 1;
    const size_t written = static_cast<size_t>(at_ - begin_);
    if (bytes > static_cast<size_t>(end_ - at_)) return false;
    const char* from = at_ - std::min(distance, written);
    if (distance > written) {
      const size_t back = distance - written;  // from the end of the dictionary
      if (back > kDictionary.size() || bytes > back) return false;
      from = kDictionary.data() + kDictionary.size() - back;
    }
    if (from + bytes <= at_ || distance > written) {
      std::memcpy(at_, from, bytes);
      at_ += bytes;
      return true;
    }
    for (; bytes > 0; --bytes)  // it reads what it has just written
      *at_++ = *from++;
    return true;
  }

  Reader reader_;
  char* const begin_;
  char* at_;
  const char* const end_;
};

Error damaged() {
  return fail(Code::kCorrupt, "the compressed data of an object is damaged");
}

}  // namespace

bool is_packed(std::string_view text) {
  return text.size() > kHeadBytes && text[0] == kPacked;
}

std::string pack(std::string_view text) {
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
    const Alphabet& alphabet = alphabet_after(at == 0 ? '\0' : text[at - 1]);
    Match next;
    if (match.bytes > 0 && match.bytes < kMatchBytesGood) next = matches.find(at + 1);
    if (match.bytes == 0 || next.bytes > match.bytes) {
      writer.put_byte(alphabet, text[at]);
      matches.pass(at++);
      match = next.bytes > 0 ? next : matches.find(at);
      continue;
    }
    writer.put_number(alphabet, kFirstLength, match.bytes - kMatchBytesMin);
    writer.put_number(kDistances, 0, match.distance - 1);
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

// Flattened, so that the state of the reader stays in registers.
[[gnu::flatten]] Result<> unpack(std::string& text) {
  if (!is_packed(text)) return damaged();
  const auto byte = [&text](size_t at) { return size_t{static_cast<uint8_t>(text[at])}; };
  std::string out(byte(1) | byte(2) << 8, '\0');
  if (!Unpacker(std::string_view(text).substr(kHeadBytes), out).run()) return damaged();
  text = std::move(out);
  return {};
}

}  // namespace coracle::store
