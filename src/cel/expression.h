// SPDX-License-Identifier: GPL-2.0-or-later
// An expression as it was written, parsed: a tree of terms in an arena of its own. Immutable; it
// borrows nothing but the functions it names.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/arena.h"
#include "base/result.h"
#include "cel/function.h"
#include "cel/value.h"

namespace coracle::cel {

enum class Op : uint8_t {
  kConstant,
  kName,
  kMember,  // a.b, a.?b
  kHas,     // has(a.b)
  kIndex,   // a[b], a[?b]
  kList,
  kMap,  // key, value, key, value
  kCall,
  kNot,
  kNegate,
  kAnd,  // of two or more
  kOr,
  kChoice,
  // In the order of kOperators.
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kRemainder,
  kEqual,
  kNotEqual,
  kLess,
  kLessEqual,
  kGreater,
  kGreaterEqual,
  kIn,
  // Macros: a range, then what is computed of each element by the name `text` (and `second`).
  kAll,
  kExists,
  kExistsOne,
  kMapTo,  // with three arguments the first of the two conditions filters
  kFilter,
  kSortBy,
  kTransformMap,  // transformList is kMapTo with two variables
  kTransformMapEntry,
  kOptMap,
  kOptFlatMap,
};

struct Term {
  Op op = Op::kConstant;
  bool optional = false;    // kMember, kIndex with '?'
  bool if_present = false;  // [?a], {?k: a}: an optional value, left out if it is none
  bool distinct = false;    // kMap: its keys are constants, and no two are equal
  uint8_t depth = 1;
  uint32_t at = 0;          // where in the source
  uint32_t count = 0;       // of arguments
  std::string_view text;    // name of a variable, member or function, or the operator
  std::string_view second;  // macros: the second variable, if any
  Value value;              // kConstant
  const Function* function = nullptr;
  Term* first = nullptr;  // arguments
  Term* next = nullptr;   // argument of the same term
};

class Expression {
 public:
  // Out of line, as those of Evaluation and Checker: they would be a tenth of whoever uses them.
  Expression(Expression&& from) noexcept;
  Expression& operator=(Expression&& from) noexcept;
  ~Expression();

  // Errors read as upstream's do: `ERROR: <input>:1:6: Syntax error: ...` and the line below.
  static Result<Expression> parse(std::string_view source, Functions more = nullptr);

  const Term& root() const { return *root_; }
  std::string_view source() const { return source_; }
  size_t bytes() const { return arena_.bytes_used(); }
  bool names(std::string_view variable) const;  // whether it reads this variable

 private:
  Expression();

  Arena arena_;
  std::string_view source_;
  Term* root_ = nullptr;
};

// `ERROR: <input>:1:5: what` with the line and a caret below it.
Error source_error(std::string_view source, uint32_t at, std::string_view what);

}  // namespace coracle::cel
