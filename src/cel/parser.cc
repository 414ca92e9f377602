// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/parser.h"

#include <algorithm>
#include <new>

#include "base/bytes.h"
#include "base/sort.h"
#include "cel/bounds.h"
#include "cel/library.h"
#include "cel/words.h"

namespace coracle::cel {
namespace {

// In the order of Op, from kAdd on.
struct Operator {
  char sign[3];
  char level;
};
constexpr Operator kOperators[] = {{"+", 1},  {"-", 1}, {"*", 2},  {"/", 2}, {"%", 2},  {"==", 0},
                                   {"!=", 0}, {"<", 0}, {"<=", 0}, {">", 0}, {">=", 0}, {"in", 0}};

struct Macro {
  char name[18];
  Op op;
  uint8_t least;  // arguments
  uint8_t most;
  bool pair;  // of variables
};
constexpr Macro kMacros[] = {
    {"all", Op::kAll, 2, 2, false},
    {"all", Op::kAll, 3, 3, true},
    {"exists", Op::kExists, 2, 2, false},
    {"exists", Op::kExists, 3, 3, true},
    {"exists_one", Op::kExistsOne, 2, 2, false},
    {"exists_one", Op::kExistsOne, 3, 3, true},
    {"existsOne", Op::kExistsOne, 2, 2, false},
    {"existsOne", Op::kExistsOne, 3, 3, true},
    {"map", Op::kMapTo, 2, 3, false},
    {"filter", Op::kFilter, 2, 2, false},
    {"sortBy", Op::kSortBy, 2, 2, false},
    {"transformList", Op::kMapTo, 3, 4, true},
    {"transformMap", Op::kTransformMap, 3, 4, true},
    {"transformMapEntry", Op::kTransformMapEntry, 3, 4, true},
    {"optMap", Op::kOptMap, 2, 2, false},
    {"optFlatMap", Op::kOptFlatMap, 2, 2, false},
};

// "net.IP" for the selection of IP from the name net; empty if it is no chain of names.
std::string qualified_name(const Term& term) {
  if (term.op == Op::kName) return std::string(term.text);
  if (term.op != Op::kMember || term.depth > 3) return {};
  const std::string outer = qualified_name(*term.first);
  return outer.empty() ? outer : join({outer, ".", term.text});
}

bool has_distinct_keys(const Term& map) {
  std::vector<std::string> keys;
  for (const Term* key = map.first; key != nullptr; key = key->next->next) {
    const Value& value = key->value;
    const bool whole = value.type == Type::kInt || value.type == Type::kUint;
    if (key->op != Op::kConstant || (!whole && value.type != Type::kString)) return false;
    keys.push_back(whole ? std::to_string(value.integer) : std::string(value.text()));
  }
  sort(keys);
  return std::ranges::adjacent_find(keys) == keys.end();
}

constexpr std::string_view kReserved =
    " as=! break=! const=! continue=! else=! for=! function=! if=! import=! let=! loop=! package=!"
    " namespace=! return=! var=! void=! while=!";

}  // namespace

Result<Term*> Parser::parse() {
  Term* root = expression();
  if (token_.word != Word::kEnd) complain_of_token("<EOF>");
  if (failed_) return std::move(error_);
  return root;
}

void Parser::complain(uint32_t at, std::string_view what, std::string_view about) {
  if (!failed_) error_ = source_error(source_, at, join({what, about}));
  failed_ = true;
  token_ = {Word::kEnd, at, "<EOF>", {}};
}

void Parser::complain_of_token(std::string_view wanted) {
  complain(token_.at, join({"Syntax error: mismatched input '", token_.text, "' expecting "}),
           wanted);
}

void Parser::advance() {
  if (failed_) return;
  token_ = lexer_.next();
  if (token_.word == Word::kWrong) complain(token_.at, "Syntax error: ", token_.text);
}

bool Parser::accept(std::string_view sign) {
  if (!token_.is(sign)) return false;
  advance();
  return true;
}

void Parser::expect(std::string_view sign) {
  if (!accept(sign)) complain_of_token(join({"'", sign, "'"}));
}

Term* Parser::make(Op op, uint32_t at, std::initializer_list<Term*> arguments) {
  Term* term = new (arena_.allocate(sizeof(Term))) Term;
  term->op = op;
  term->at = at;
  Term* chain = nullptr;
  for (auto each = std::rbegin(arguments); each != std::rend(arguments); ++each) {
    (*each)->next = chain;
    chain = *each;
  }
  take(term, chain);
  return term;
}

void Parser::take(Term* term, Term* arguments) {
  term->first = arguments;
  term->count = 0;
  int depth = 1;
  for (const Term* each = arguments; each != nullptr; each = each->next) {
    ++term->count;
    depth = std::max(depth, each->depth + 1);
  }
  if (depth > kDepthMax) {
    complain(term->at, "expression recursion limit exceeded");
    depth = 1;
  }
  term->depth = static_cast<uint8_t>(depth);
}

Term* Parser::expression() {
  if (++depth_ > kDepthMax) complain(token_.at, "expression recursion limit exceeded");
  Term* term = junction(Op::kOr);
  const uint32_t at = token_.at;
  if (accept("?")) {
    Term* yes = junction(Op::kOr);
    expect(":");
    term = make(Op::kChoice, at, {term, yes, expression()});
    term->text = "?_:";
  }
  --depth_;
  return term;
}

Term* Parser::junction(Op op) {
  const auto part = [&] { return op == Op::kOr ? junction(Op::kAnd) : binary(0); };
  const std::string_view sign = op == Op::kOr ? "||" : "&&";
  Term* first = part();
  if (!token_.is(sign)) return first;
  Term* whole = make(op, token_.at);
  whole->text = sign;
  Term* last = first;
  while (accept(sign)) {
    last->next = part();
    last = last->next;
  }
  take(whole, first);
  return whole;
}

Term* Parser::binary(int level) {
  if (level == 3) return unary();
  Term* left = binary(level + 1);
  while (!failed_) {
    size_t found = 0;
    while (found < std::size(kOperators) &&
           (kOperators[found].level != level || kOperators[found].sign != token_.text))
      ++found;
    if (found == std::size(kOperators)) break;
    const Token sign = token_;
    advance();
    left = make(static_cast<Op>(found + static_cast<size_t>(Op::kAdd)), sign.at,
                {left, binary(level + 1)});
    left->text = sign.text;
  }
  return left;
}

Term* Parser::unary() {
  const Token sign = token_;
  if (!sign.is("!") && !sign.is("-")) return member();
  advance();
  const Type type = token_.word == Word::kLiteral ? token_.value.type : Type::kNull;
  if (sign.is("-") && (type == Type::kInt || type == Type::kDouble)) {  // one literal
    if (type == Type::kInt) token_.value.natural = 0 - token_.value.natural;
    if (type == Type::kDouble) token_.value.number = -token_.value.number;
    token_.text = sign.text;
    return member();
  }
  if (++depth_ > kDepthMax) complain(token_.at, "expression recursion limit exceeded");
  Term* term = make(sign.is("!") ? Op::kNot : Op::kNegate, sign.at, {unary()});
  term->text = sign.text;
  --depth_;
  return term;
}

Term* Parser::member() {
  Term* term = primary();
  while (!failed_) {
    const uint32_t at = token_.at;
    if (accept(".")) {
      term = select(term, at);
    } else if (accept("[")) {
      const bool optional = accept("?");
      Term* index = expression();
      expect("]");
      term = make(Op::kIndex, at, {term, index});
      term->text = "[";
      term->optional = optional;
    } else if (token_.is("{")) {
      term = message(term);
    } else {
      break;
    }
  }
  return term;
}

Term* Parser::select(Term* from, uint32_t at) {
  const bool optional = accept("?");
  const Token name = token_;
  if (name.word != Word::kName) {
    complain_of_token("IDENTIFIER");
    return from;
  }
  advance();
  if (!optional && token_.is("(")) return call(from, name);
  Term* term = make(Op::kMember, at, {from});
  term->text = name.text;
  term->optional = optional;
  if (const std::string type = qualified_name(*term); is_type_name(type))
    return constant(at, cel::text(arena_.copy(type), Type::kType));
  return term;
}

Term* Parser::primary() {
  const Token token = token_;
  if (token.word == Word::kLiteral) {
    const bool negative = token.text == "-" && token.value.natural != 0;
    if (token.value.type == Type::kInt && (token.value.integer < 0) != negative)
      complain(token.at, "invalid int literal");
    advance();
    return constant(token.at, token.value);
  }
  // A leading dot names the root scope, which is the only one.
  if (accept(".") && token_.word != Word::kName) complain_of_token("IDENTIFIER");
  if (token_.word == Word::kName) return name();
  if (accept("(")) {
    Term* term = expression();
    expect(")");
    return term;
  }
  if (accept("[") || accept("{")) {
    const bool list = token.is("[");
    Term* term = make(list ? Op::kList : Op::kMap, token.at);
    const std::string_view end = list ? "]" : "}";
    if (accept(",") && !token_.is(end)) complain_of_token(join({"'", end, "'"}));
    take(term, arguments(end));
    term->distinct = !list && !failed_ && has_distinct_keys(*term);
    return term;
  }
  complain_of_token("an expression");
  return constant(token.at, {});
}

Term* Parser::constant(uint32_t at, Value value) {
  Term* term = make(Op::kConstant, at);
  term->value = value;
  return term;
}

Term* Parser::name() {
  const Token name = token_;
  advance();
  if (name.text == "true" || name.text == "false")
    return constant(name.at, boolean(name.text == "true"));
  if (name.text == "null") return constant(name.at, {});
  if (letter_of(kReserved, name.text) != '\0')
    complain(name.at, "reserved identifier: ", name.text);
  if (token_.is("(")) return call(nullptr, name);
  Term* term = make(Op::kName, name.at);
  term->text = name.text;
  return term;
}

// Object.spec{replicas: 3}: a map whose keys are the names of the fields. `text` is what must be
// declared for it.
Term* Parser::message(const Term* type) {
  const Term* root = type;
  while (root->op == Op::kMember)
    root = root->first;
  const std::string name =
      type->value.type == Type::kType ? std::string(type->value.text()) : qualified_name(*type);
  const Function* const well_known =
      name.starts_with("google.protobuf.") ? find_function(name, nullptr) : nullptr;
  if (root->op != Op::kName && well_known == nullptr) complain_of_token("<EOF>");
  Term* term = make(Op::kMap, type->at);
  expect("{");
  take(term, arguments("}", true));
  if (well_known == nullptr) {
    term->text = root->text;
    return term;
  }
  term = make(Op::kCall, type->at, {term});
  term->function = well_known;
  term->text = well_known->name();
  return term;
}

// Up to and with `end`; of a map keys and values alternate.
Term* Parser::arguments(std::string_view end, bool fields) {
  Term* first = nullptr;
  Term** last = &first;
  while (!failed_ && !accept(end)) {
    const bool if_present = end != ")" && accept("?");
    if (fields) {
      const Token name = token_;
      if (name.word != Word::kName) complain_of_token("IDENTIFIER");
      advance();
      *last = constant(name.at, cel::text(name.text));
    } else {
      *last = expression();
    }
    if (end == "}") {
      last = &(*last)->next;
      expect(":");
      *last = expression();
    }
    (*last)->if_present = if_present;
    last = &(*last)->next;
    if (!token_.is(end)) expect(",");
  }
  return first;
}

Term* Parser::call(Term* from, const Token& name) {
  expect("(");
  Term* given = arguments(")");
  if (from == nullptr && name.text == "has") return has(given, name.at);
  if (from != nullptr) {
    if (Term* made = macro(from, given, name); made != nullptr) return made;
  }
  Term* term = make(Op::kCall, name.at);
  term->text = name.text;
  if (from != nullptr && from->op == Op::kName) {  // sets.contains(a, b)
    term->function = find_function(join({from->text, ".", name.text}), more_);
    if (term->function != nullptr) from = nullptr;
  }
  if (term->function == nullptr) term->function = find_function(name.text, more_);
  if (term->function == nullptr)
    complain(name.at, "undeclared reference to ", join({"'", name.text, "' (in container '')"}));
  term->optional = from != nullptr;  // has a receiver
  if (from != nullptr) from->next = given;
  take(term, from != nullptr ? from : given);
  return term;
}

// Null if it is none.
Term* Parser::macro(Term* from, Term* given, const Token& name) {
  size_t count = 0;
  for (const Term* each = given; each != nullptr; each = each->next)
    ++count;
  const auto* found = std::ranges::find_if(kMacros, [&](auto& each) {
    return each.name == name.text && each.least <= count && count <= each.most;
  });
  if (found == std::end(kMacros)) return nullptr;
  ASSERT(given != nullptr && given->next != nullptr);  // Every macro has at least two arguments.
  Term* body = given->next;
  Term* term = make(found->op, name.at);
  term->text = given->text;
  const bool pair = found->pair;
  if (given->op != Op::kName || (pair && body->op != Op::kName))
    complain(given->at, "argument must be a simple name");
  if (pair) {
    term->second = body->text;
    body = body->next;
  }
  from->next = body;
  take(term, from);
  return term;
}

Term* Parser::has(Term* argument, uint32_t at) {
  const bool good = argument != nullptr && argument->next == nullptr &&
                    argument->op == Op::kMember && !argument->optional;
  if (!good) {
    complain(at, "invalid argument to has() macro");
    return constant(at, {});
  }
  argument->op = Op::kHas;
  return argument;
}

}  // namespace coracle::cel
