// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/metrics.h"

#include <gtest/gtest.h>

namespace coracle::metrics {
namespace {

std::string exposition(Endpoint endpoint) {
  Text out;
  Family::write_all(endpoint, out);
  return out.take();
}

TEST(Metrics, EscapesLabelsAndWritesExactSeconds) {
  Text out;
  out.family("unused", Type::kGauge, "Has no sample.");
  out.family("t_seconds", Type::kGauge, "Time.");
  out.sample(labels({{"a", "x\"y\\z\n"}, {"b", ""}}), nanoseconds(10'000'000'050));
  out.sample({}, milliseconds(-500));
  out.sample({}, seconds(100));
  EXPECT_EQ(out.take(), R"(# HELP t_seconds Time.
# TYPE t_seconds gauge
t_seconds{a="x\"y\\z\n",b=""} 10.00000005
t_seconds -0.5
t_seconds 100
)");
}

TEST(Metrics, BucketsAreCumulativeAndIncludeTheirBound) {
  static constexpr uint32_t kBounds[] = {5, 1000};
  static constinit Family family({Endpoint::kNode, Type::kHistogram, "h", "Help.", "a", kBounds});
  for (const int64_t ms : {5, 6, 2000})
    family.observe({"1"}, milliseconds(ms));
  EXPECT_EQ(exposition(Endpoint::kNode), R"(# HELP h Help.
# TYPE h histogram
h_bucket{a="1",le="0.005"} 1
h_bucket{a="1",le="1"} 2
h_bucket{a="1",le="+Inf"} 3
h_sum{a="1"} 2.011
h_count{a="1"} 3
)");
}

TEST(Metrics, SeriesBeyondTheLimitShareOne) {
  static constinit Family family({Endpoint::kServer, Type::kCounter, "c_total", "Help.", "n"});
  for (size_t n = 0; n < Family::kSeriesMax + 3; ++n)
    family.add({std::to_string(n)});
  family.add({"255"});
  EXPECT_TRUE(exposition(Endpoint::kServer).ends_with("c_total{n=\"255\"} 2\nc_total 3\n"));
}

}  // namespace
}  // namespace coracle::metrics
