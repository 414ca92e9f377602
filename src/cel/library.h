// SPDX-License-Identifier: GPL-2.0-or-later
// What the rows of the room's own table call (library.cc), by subject. Only for src/cel
// and the formats of schemas.
#pragma once

#include <string>
#include <string_view>

#include "cel/evaluation.h"

namespace coracle::cel {

// conversions.cc
Value convert(Evaluation& evaluation, Type to, const Value& value);
Value convert_row(Evaluation& evaluation, const Value* arguments, char to);
Value size_row(Evaluation& evaluation, const Value* arguments, char);
Value type_row(Evaluation& evaluation, const Value* arguments, char);
Value optional_row(Evaluation& evaluation, const Value* arguments, char which);
// value.cc
bool is_type_name(std::string_view name);
double as_double(const Value& number);

// strings.cc; positions count characters, not bytes
size_t characters(std::string_view text);
Value test_text(Evaluation& evaluation, const Value* arguments, char which);
Value find_text(Evaluation& evaluation, const Value* arguments, char which);
Value cut_text(Evaluation& evaluation, const Value* arguments, char which);
Value change_text(Evaluation& evaluation, const Value* arguments, char which);
Value replace_text(Evaluation& evaluation, const Value* arguments, char which);
Value split_text(Evaluation& evaluation, const Value* arguments, char which);
Value join_texts(Evaluation& evaluation, const Value* arguments, char which);
Value match_text(Evaluation& evaluation, const Value* arguments, char which);
Value format_text(Evaluation& evaluation, const Value* arguments, char which);  // text_format.cc

// lists.cc
Value fold_list(Evaluation& evaluation, const Value* arguments, char which);
Value find_item(Evaluation& evaluation, const Value* arguments, char which);
Value arrange_list(Evaluation& evaluation, const Value* arguments, char which);
Value slice_list(Evaluation& evaluation, const Value* arguments, char which);
Value flatten_list(Evaluation& evaluation, const Value* arguments, char which);
Value end_of_list(Evaluation& evaluation, const Value* arguments, char which);
Value unwrap_list(Evaluation& evaluation, const Value* arguments, char which);
Value sort_by_keys(Evaluation& evaluation, Value* pairs, size_t count);  // key, item, key, item
Value unite_maps(Evaluation& evaluation, const Value& maps);
// The sum of an empty list is a zero of the type that it meets: values do not know their item type.
void type_empty_sum(Value& value, Type other);
Value make_range(Evaluation& evaluation, const Value* arguments, char which);
Value compare_sets(Evaluation& evaluation, const Value* arguments, char which);

// times.cc
inline constexpr int64_t kFirstTime = -62'135'596'800;  // 0001-01-01T00:00:00Z
std::string duration_text(int64_t ns);
bool parse_schema_duration(std::string_view text, int64_t& ns);  // also "7d", "1 day"
Value make_time(int64_t seconds, int64_t nanos);                 // an error outside years 1 to 9999
Value parse_time(std::string_view text);                         // a null if it is none
std::string time_text(const Value& time);
Value time_arithmetic(Op op, const Value& a, const Value& b);
Value time_part(Evaluation& evaluation, const Value* arguments, char which);

// network.cc
std::string address_text(const Value& address);  // kIp, kCidr
// An IPv6 address that ends in dotted form, with hexadecimal groups instead; other text as it is.
std::string without_dotted_tail(std::string_view text);
Value make_address(Evaluation& evaluation, const Value* arguments, char which);
Value ask_address(Evaluation& evaluation, const Value* arguments, char which);
Value ask_range(Evaluation& evaluation, const Value* arguments, char which);

// well_known.cc; the argument is the map of the message's fields
Value make_well_known(Evaluation& evaluation, const Value* arguments, char which);

// urls.cc
Value make_url(Evaluation& evaluation, const Value* arguments, char which);
Value url_part(Evaluation& evaluation, const Value* arguments, char which);

}  // namespace coracle::cel
