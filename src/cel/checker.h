// SPDX-License-Identifier: GPL-2.0-or-later
// Types of an expression before it runs, as far as declarations tell: a field that does not exist,
// an operator that does not fit. What nobody declared may be anything. Texts are upstream's.
//
// It also estimates what an expression costs if its values are as large as their schemas allow, as
// upstream does (cost.h). A size that is not known counts as 0, so the estimate is never the
// higher.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/arena.h"
#include "base/result.h"
#include "cel/expression.h"

namespace coracle::cel {

struct Declared {
  Type type = Type::kAny;
  bool resource = false;          // has kind, apiVersion and metadata beside its schema
  json::Node schema = {};         // of a list or object of a document, if it has one
  const void* message = nullptr;  // or who declares it for the room above
  std::string_view names = {};    // " a=+ b=+" (words.h): members of which only that is known
  const Declared* of = nullptr;   // what is in a list, map or optional value
  double most = 0;                // items or bytes at most; 0: unknown
  bool computed = false;          // no path from a variable leads to it: its parts have no sizes
};

// The declaration of a member of `of.message`, or of an item if that is a list; false if there is
// none.
using FindMember = bool (*)(const Declared& of, std::string_view name, Declared& member);

// Of values that a schema describes; a null Node: anything.
Declared declared(json::Node schema);
// How many values of a schema fit into one request.
double occurrences_max(json::Node schema);

class Checker {
 public:
  explicit Checker(FindMember find_member = nullptr);
  ~Checker();

  // Both are borrowed.
  void declare(std::string_view name, const Declared& type);
  Result<Type> check(const Expression& expression);
  double cost() const { return cost_; }  // of the last one

 private:
  struct Name {
    std::string_view name;
    const Declared* type;
  };
  using Known = const Declared*;  // never null

  Known judge(const Term& term);
  Known name(const Term& term);
  Known apply(const Term& term, const Known* given);
  Known member(const Term& term, Known from);
  Known element(Known of);
  Known macro(const Term& term, Known range);
  Known call(const Term& term, const Known* given);
  Known index(const Term& term, const Known* given);
  Known operate(const Term& term, const Known* given);
  void check_literal(const Term& term);
  Known plain(Type type, Known of = nullptr);
  Known keep(const Declared& type);
  Known computed(Known type, double size);
  Known part_of(Known whole, Known part);
  Known complain(const Term& term, std::initializer_list<std::string_view> what);
  Known misfit(const Term& term, const Known* given);

  FindMember find_member_;
  std::vector<Name> names_;
  Arena arena_;
  std::string_view source_;
  Error error_;
  bool failed_ = false;
  double cost_ = 0;
};

}  // namespace coracle::cel
