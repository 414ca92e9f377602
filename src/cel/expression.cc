// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/expression.h"

#include <algorithm>

#include "base/bytes.h"
#include "cel/bounds.h"
#include "cel/parser.h"

namespace coracle::cel {
namespace {

bool reads(const Term& term, std::string_view variable) {
  if (term.op == Op::kName && term.text == variable) return true;
  for (const Term* each = term.first; each != nullptr; each = each->next) {
    if (reads(*each, variable)) return true;
  }
  return false;
}

}  // namespace

Expression::Expression() = default;
Expression::Expression(Expression&& from) noexcept = default;
Expression& Expression::operator=(Expression&& from) noexcept = default;
Expression::~Expression() = default;

Result<Expression> Expression::parse(std::string_view source, Functions more) {
  if (source.size() > kSourceBytesMax)
    return source_error({}, 0, "expression code point size exceeds limit: at most 32768 bytes");
  Expression made;
  made.source_ = made.arena_.copy(source);
  made.root_ = TRY(Parser(made.source_, made.arena_, more).parse());
  return made;
}

bool Expression::names(std::string_view variable) const {
  return reads(*root_, variable);
}

Error source_error(std::string_view source, uint32_t at, std::string_view what) {
  const std::string_view before = source.substr(0, at);
  const size_t line = before.rfind('\n') + 1;  // npos + 1 is 0
  const auto number = std::count(before.begin(), before.end(), '\n') + 1;
  const std::string_view shown = source.substr(line, source.find('\n', at) - line);
  return fail(Code::kBadRequest,
              join({"ERROR: <input>:", std::to_string(number), ":", std::to_string(at - line + 1),
                    ": ", what, "\n | ", shown, "\n | ", std::string(at - line, '.'), "^"}));
}

}  // namespace coracle::cel
