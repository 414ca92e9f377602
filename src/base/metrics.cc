// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/metrics.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "base/bytes.h"

namespace coracle::metrics {

namespace {

constinit Family* used_families = nullptr;

void append_number(std::string& out, uint64_t value) {
  char digits[20];
  out.append(digits, std::to_chars(digits, digits + sizeof digits, value).ptr);
}

// Exact, and without trailing zeros.
void append_seconds(std::string& out, Duration value) {
  constexpr uint64_t kSecond = 1'000'000'000;
  if (value.ns < 0) out += '-';
  const auto bits = static_cast<uint64_t>(value.ns);
  const uint64_t ns = value.ns < 0 ? 0 - bits : bits;
  append_number(out, ns / kSecond);
  if (ns % kSecond == 0) return;
  const size_t point = out.size();
  append_number(out, kSecond + ns % kSecond);
  out[point] = '.';
  out.resize(out.find_last_not_of('0') + 1);
}

void append_label(std::string& out, std::string_view name, std::string_view value) {
  if (!out.empty()) out += ',';
  out += name;
  out += "=\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') out += '\\';
    out += c == '\n' ? 'n' : c;
  }
  out += '"';
}

}  // namespace

std::string labels(std::initializer_list<std::pair<std::string_view, std::string_view>> pairs) {
  std::string out;
  for (const auto& [name, value] : pairs)
    append_label(out, name, value);
  return out;
}

void Text::family(std::string_view name, Type type, std::string_view help) {
  name_ = name;
  type_ = type;
  help_ = help;
  has_header_ = false;
}

void Text::begin_sample(std::string_view labels, std::string_view suffix) {
  constexpr std::string_view kTypes[] = {"counter", "gauge", "histogram"};
  if (!std::exchange(has_header_, true))
    out_ += join({"# HELP ", name_, " ", help_, "\n# TYPE ", name_, " ",
                  kTypes[static_cast<size_t>(type_)], "\n"});
  out_ += name_;
  out_ += suffix;
  if (!labels.empty()) out_.append("{").append(labels).append("}");
  out_ += ' ';
}

void Text::sample(std::string_view labels, uint64_t value, std::string_view suffix) {
  begin_sample(labels, suffix);
  append_number(out_, value);
  out_ += '\n';
}

void Text::sample(std::string_view labels, Duration value, std::string_view suffix) {
  begin_sample(labels, suffix);
  append_seconds(out_, value);
  out_ += '\n';
}

void Text::counter(std::string_view name, std::string_view help, uint64_t value) {
  family(name, Type::kCounter, help);
  sample({}, value);
}

void Text::gauge(std::string_view name, std::string_view help, uint64_t value) {
  family(name, Type::kGauge, help);
  sample({}, value);
}

struct Family::Series {
  std::vector<std::string> values;     // empty: the family has no labels, or this is the shared one
  uint64_t value = 0;                  // of a histogram: the count
  Duration sum = {};                   // of a gauge: its value, if that is a time
  std::vector<uint64_t> buckets = {};  // not cumulative, and without +Inf
  Series* next = nullptr;
};

Family::Series& Family::find(Values values) {
  if (first_ == nullptr) next_ = std::exchange(used_families, this);
  size_t count = 0;
  Series** end = &first_;
  for (; *end != nullptr; end = &(*end)->next) {
    if (++count > kSeriesMax || std::ranges::equal((*end)->values, values)) return **end;
  }
  *end = new Series();
  if (count < kSeriesMax) (*end)->values = std::vector<std::string>(values.begin(), values.end());
  if (declared_.type == Type::kHistogram) (*end)->buckets.resize(declared_.bounds.size());
  return **end;
}

void Family::add(Values values, uint64_t amount) {
  find(values).value += amount;
}

void Family::set(Values values, uint64_t value) {
  find(values).value = value;
}

void Family::set(Values values, Duration value) {
  find(values).sum = value;
}

void Family::observe(Values values, Duration taken) {
  Series& series = find(values);
  ++series.value;
  series.sum.ns += std::max<int64_t>(taken.ns, 0);
  for (size_t at = 0; at < series.buckets.size(); ++at) {
    if (taken > milliseconds(declared_.bounds[at])) continue;
    ++series.buckets[at];
    break;
  }
}

void Family::write(const Series& series, Text& out) const {
  std::string text;
  const std::vector<std::string_view> names = split(declared_.labels, ',');
  for (size_t at = 0; at < std::min(names.size(), series.values.size()); ++at)
    append_label(text, names[at], series.values[at]);
  if (declared_.type != Type::kHistogram)
    return series.sum.ns != 0 ? out.sample(text, series.sum) : out.sample(text, series.value);
  const std::string_view before = text.empty() ? "le=\"" : ",le=\"";
  uint64_t so_far = 0;
  for (size_t at = 0; at < series.buckets.size(); ++at) {
    std::string bound;
    append_seconds(bound, milliseconds(declared_.bounds[at]));
    so_far += series.buckets[at];
    out.sample(join({text, before, bound, "\""}), so_far, "_bucket");
  }
  out.sample(join({text, before, "+Inf\""}), series.value, "_bucket");
  out.sample(text, series.sum, "_sum");
  out.sample(text, series.value, "_count");
}

void Family::write_all(Endpoint endpoint, Text& out) {
  for (const Family* family = used_families; family != nullptr; family = family->next_) {
    const Declaration& declared = family->declared_;
    if (declared.endpoint != endpoint && declared.endpoint != Endpoint::kBoth) continue;
    out.family(declared.name, declared.type, declared.help);
    for (const Series* series = family->first_; series != nullptr; series = series->next)
      family->write(*series, out);
  }
}

}  // namespace coracle::metrics
