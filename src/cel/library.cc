// SPDX-License-Identifier: GPL-2.0-or-later
// The functions that expressions may call: this table is the whole of them.
#include "cel/library.h"

namespace coracle::cel {
namespace {

constexpr Function kFunctions[] = {
    {"size i- s y l m .s .y .l .m", size_row},
    {"type T- *", type_row},
    {"dyn ** *", convert_row},
    {"string ss *", convert_row},
    {"int ii *", convert_row},
    {"uint uu *", convert_row},
    {"double dd *", convert_row},
    {"bool bb *", convert_row},
    {"bytes yy *", convert_row},
    {"timestamp tt *", convert_row},
    {"duration rr *", convert_row},
    {"optional.of oo *", optional_row},
    {"optional.ofNonZeroValue oz *", optional_row},
    {"optional.none on -", optional_row},
    {"optional.unwrap l- l", unwrap_list},
    {"unwrapOpt l- .l", unwrap_list},
    {"first of .l", end_of_list},
    {"last ol .l", end_of_list},
    {"hasValue bh .o", optional_row},
    {"value ev .o", optional_row},
    {"or =| .oo", optional_row},
    {"orValue e? .o*", optional_row},

    {"contains bc .ss", test_text},
    {"startsWith bs .ss", test_text},
    {"endsWith be .ss", test_text},
    {"matches bm .ss ss", match_text},
    {"find sf .ss", match_text},
    {"findAll la .ss .ssi", match_text},
    {"indexOf ii .ss .ssi", find_text},
    {"indexOf ii .l*", find_item},
    {"lastIndexOf il .ss .ssi", find_text},
    {"lastIndexOf il .l*", find_item},
    {"charAt sc .si", cut_text},
    {"substring ss .si .sii", cut_text},
    {"lowerAscii sl .s", change_text},
    {"upperAscii su .s", change_text},
    {"trim st .s", change_text},
    {"reverse sr .s", change_text},
    {"reverse =r .l", arrange_list},
    {"strings.quote sq s", change_text},
    {"replace s- .sss .sssi", replace_text},
    {"split l- .ss .ssi", split_text},
    {"join s- .l .ls", join_texts},
    {"format s- .sl", format_text},

    {"isSorted bo .l", fold_list},
    {"sum e+ .l", fold_list},
    {"min e< .l", fold_list},
    {"max e> .l", fold_list},
    {"sort =s .l", arrange_list},
    {"distinct =d .l", arrange_list},
    {"slice =- .lii", slice_list},
    {"flatten l- .l .li", flatten_list},
    {"lists.range l- i", make_range},
    {"sets.contains bc ll", compare_sets},
    {"sets.equivalent be ll", compare_sets},
    {"sets.intersects bi ll", compare_sets},

    {"getFullYear iY .t .ts", time_part},
    {"getMonth iM .t .ts", time_part},
    {"getDate iD .t .ts", time_part},
    {"getDayOfMonth id .t .ts", time_part},
    {"getDayOfWeek iw .t .ts", time_part},
    {"getDayOfYear iy .t .ts", time_part},
    {"getHours ih .t .ts .r", time_part},
    {"getMinutes im .t .ts .r", time_part},
    {"getSeconds is .t .ts .r", time_part},
    {"getMilliseconds if .t .ts .r", time_part},

    {"url Uu s", make_url},
    {"isURL bi s", make_url},
    {"getScheme ss .U", url_part},
    {"getHost sh .U", url_part},
    {"getHostname sn .U", url_part},
    {"getPort sp .U", url_part},
    {"getEscapedPath se .U", url_part},
    {"getQuery mq .U", url_part},

    {"ip II s", make_address},
    {"ip Ia .C", ask_range},
    {"isIP bi s", make_address},
    {"ip.isCanonical bk s", make_address},
    {"cidr CC s", make_address},
    {"isCIDR bc s", make_address},
    {"family if .I", ask_address},
    {"isUnspecified bu .I", ask_address},
    {"isLoopback bl .I", ask_address},
    {"isLinkLocalMulticast bm .I", ask_address},
    {"isLinkLocalUnicast bk .I", ask_address},
    {"isGlobalUnicast bg .I", ask_address},
    {"containsIP bi .CI .Cs", ask_range},
    {"containsCIDR bc .CC .Cs", ask_range},
    {"masked Cm .C", ask_range},
    {"prefixLength ip .C", ask_range},

    {"google.protobuf.BoolValue *b m", make_well_known},
    {"google.protobuf.BytesValue *y m", make_well_known},
    {"google.protobuf.StringValue *s m", make_well_known},
    {"google.protobuf.DoubleValue *d m", make_well_known},
    {"google.protobuf.FloatValue *D m", make_well_known},
    {"google.protobuf.Int32Value *I m", make_well_known},
    {"google.protobuf.Int64Value *i m", make_well_known},
    {"google.protobuf.UInt32Value *U m", make_well_known},
    {"google.protobuf.UInt64Value *u m", make_well_known},
    {"google.protobuf.Duration *r m", make_well_known},
    {"google.protobuf.Timestamp *t m", make_well_known},
    {"google.protobuf.ListValue *l m", make_well_known},
    {"google.protobuf.Struct *m m", make_well_known},
    {"google.protobuf.Value ** m", make_well_known},
    {nullptr, nullptr},
};

}  // namespace

bool Function::takes(std::string_view types) const {
  for (const char* at = words + name().size() + 3; *at == ' ';) {
    size_t i = 0;
    bool fits = true;
    if (*++at == '-') ++at;
    for (; *at != ' ' && *at != '\0'; ++at, ++i)
      fits =
          fits && i < types.size() &&
          (*at == types[i] || (*at == '*' && types[i] != '.') || (types[i] == '*' && *at != '.'));
    if (fits && i == types.size()) return true;
  }
  return false;
}

const Function* find_function(std::string_view name, Functions more) {
  for (const Function* table : {static_cast<Functions>(kFunctions), more}) {
    for (; table != nullptr && table->words != nullptr; ++table) {
      if (table->name() == name) return table;
    }
  }
  return nullptr;
}

const Function* next_row(const Function* row) {
  return row[1].words != nullptr && row[1].name() == row->name() ? row + 1 : nullptr;
}

}  // namespace coracle::cel
