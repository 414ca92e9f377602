// SPDX-License-Identifier: GPL-2.0-or-later
// Metrics in the Prometheus text format. What can be read from existing state is written to a Text
// at each scrape. What must be counted as it happens is a `constinit` Family in the file that
// counts it. Like the log, families belong to the process; only the event loop may use them, and
// nothing but a scrape reads them. A family takes no heap until its first value.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/time.h"

namespace coracle::metrics {

inline constexpr std::string_view kContentType = "text/plain; version=0.0.4; charset=utf-8";

enum class Type : uint8_t { kCounter, kGauge, kHistogram };

// {{"a", "1"}, {"b", "2"}} -> a="1",b="2", with the values escaped.
std::string labels(std::initializer_list<std::pair<std::string_view, std::string_view>> pairs);

class Text {
 public:
  // The samples that follow belong to it; without one it is left out. `name` and `help` are
  // borrowed until the next family.
  void family(std::string_view name, Type type, std::string_view help);
  void sample(std::string_view labels, uint64_t value, std::string_view suffix = {});
  void sample(std::string_view labels, Duration value, std::string_view suffix = {});  // seconds

  // A family with one sample.
  void counter(std::string_view name, std::string_view help, uint64_t value);
  void gauge(std::string_view name, std::string_view help, uint64_t value);

  std::string take() { return std::move(out_); }

 private:
  void begin_sample(std::string_view labels, std::string_view suffix);

  std::string out_;
  std::string_view name_;
  std::string_view help_;
  Type type_ = Type::kGauge;
  bool has_header_ = false;
};

// Whose /metrics has a family: the API server's, the kubelet API's, or both.
enum class Endpoint : uint8_t { kServer = 1, kNode = 2, kBoth = 3 };

// Upper bounds of histogram buckets, in milliseconds.
inline constexpr uint32_t kFastBounds[] = {1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048, 8192};
inline constexpr uint32_t kSlowBounds[] = {100, 500, 1000, 2000, 5000, 10000, 30000, 60000, 600000};

class Family {
 public:
  using Values = std::initializer_list<std::string_view>;  // one for each label name
  struct Declaration {
    Endpoint endpoint;
    Type type;
    std::string_view name;
    std::string_view help;
    std::string_view labels = {};  // their names: "code,verb"
    std::span<const uint32_t> bounds = kFastBounds;
  };
  // Further combinations of label values share one series whose labels are empty.
  static constexpr size_t kSeriesMax = 256;

  constexpr explicit Family(Declaration declaration) : declared_(declaration) {}
  Family(const Family&) = delete;
  Family& operator=(const Family&) = delete;

  void add(Values values = {}, uint64_t amount = 1);
  void subtract(Values values, uint64_t amount = 1) { add(values, 0 - amount); }
  void set(Values values, uint64_t value);
  void set(Values values, Duration value);  // in seconds
  void observe(Values values, Duration taken);

  static void write_all(Endpoint endpoint, Text& out);  // those that have had a value

 private:
  struct Series;
  Series& find(Values values);
  void write(const Series& series, Text& out) const;

  Declaration declared_;
  Series* first_ = nullptr;  // kept until the process ends
  Family* next_ = nullptr;
};

}  // namespace coracle::metrics
