// SPDX-License-Identifier: GPL-2.0-or-later
// What expressions come to. An Evaluation owns the values that are made on the way, and knows what
// it may cost; it is made for one expression or a few, and thrown away. Errors are values: the
// language absorbs some of them (`a.b || true`).
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/arena.h"
#include "cel/bounds.h"
#include "cel/expression.h"

namespace coracle::cel {

inline constexpr std::string_view kNoOverload = "no such overload";
inline constexpr std::string_view kCostExceeded = "operation cancelled: actual cost limit exceeded";
// Value::form of a map in which `map[key]` is an empty map for a key that it lacks.
inline constexpr int16_t kDefaultsToEmptyMap = 1;

class Evaluation {
 public:
  // The context is for functions that rooms above added.
  explicit Evaluation(int64_t cost_max = kCallCostMax, void* context = nullptr);
  ~Evaluation();

  // Names borrow. A value may be made by this evaluation or outlive it.
  void bind(std::string_view name, Value value);
  Value run(const Expression& expression);  // kError: text() says why
  int64_t cost_left() const { return cost_left_; }
  bool exhausted() const { return cost_left_ < 0; }

  // --- For functions.
  // What a document says, typed as its schema (which may be a null Node) declares.
  Value read(json::Node node, json::Node schema = {});
  Value keep(std::string_view text, Type type = Type::kString);  // a copy
  Value fail(std::initializer_list<std::string_view> message);
  Value* make(size_t count);  // null: it would cost too much
  Value some(Value content);  // an optional that has it
  void charge(size_t steps);
  void* context() const { return context_; }

 private:
  struct Variable {
    std::string_view name;
    Value value;
  };

  Value evaluate(const Term& term);
  Value name(const Term& term);
  Value member(const Term& term);
  Value index(const Term& term);
  Value call(const Term& term);
  Value junction(const Term& term);
  Value literal(const Term& term);
  Value operate(const Term& term);
  Value judge(const Term& term);    // all, exists, exists_one
  Value collect(const Term& term);  // map, filter
  Value opt_map(const Term& term);

  Arena arena_;
  std::vector<Variable> variables_;  // innermost last
  int64_t cost_left_;
  void* context_;
};

// The items of a list (keys are their indexes) or the members of a map.
class Elements {
 public:
  Elements(Evaluation& evaluation, const Value& of);
  bool next();
  size_t size() const { return size_; }
  size_t at() const { return at_; }  // how many were met
  Value key;
  Value value;

 private:
  Evaluation& evaluation_;
  const Value& of_;
  json::Node node_;
  size_t size_;
  size_t at_ = 0;
};

size_t size_of(const Value& value);  // of a list or map
bool find(Evaluation& evaluation, const Value& map, const Value& key, Value& found);
bool equal(Evaluation& evaluation, const Value& a, const Value& b);
// <0, 0, >0; nothing if they have no order.
bool compare(const Value& a, const Value& b, int& order);
Value arithmetic(Evaluation& evaluation, Op op, const Value& a, const Value& b);
bool contains(Evaluation& evaluation, const Value& where, const Value& what);  // `in`
std::string to_text(Evaluation& evaluation, const Value& value);  // for messages and format()
void write_json(Evaluation& evaluation, const Value& value, std::string& out);

}  // namespace coracle::cel
