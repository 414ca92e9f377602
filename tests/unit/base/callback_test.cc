// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/callback.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "base/subscribers.h"

namespace coracle {
namespace {

TEST(Callback, DoesNothingOnceItsHandleIsDestroyed) {
  int sum = 0;
  Callback<int> callback = [&sum](int value) { sum += value; };
  std::optional<Handle> handle = callback.handle();
  callback(1);
  handle.reset();
  callback(2);
  EXPECT_EQ(sum, 1);
  EXPECT_FALSE(callback.is_pending());
}

TEST(Callback, StaysTiedToItsHandleWhenBothMove) {
  int calls = 0;
  std::vector<Callback<>> callbacks;
  std::vector<Handle> handles;
  while (handles.size() < 100)  // Both vectors grow, and so move their elements.
    handles.push_back(callbacks.emplace_back([&calls] { ++calls; }).handle());
  handles.erase(handles.begin(), handles.begin() + 30);
  for (Callback<>& callback : callbacks)
    callback();
  EXPECT_EQ(calls, 70);
}

TEST(Callback, CompletesOnceAndMayStartTheNextCall) {
  Callback<std::unique_ptr<int>> slot;
  Handle handle;
  std::string seen;
  slot = [&, text = std::string(100, 'x')](std::unique_ptr<int> value) {
    EXPECT_FALSE(handle.is_pending());
    slot = [&seen](std::unique_ptr<int>) { seen = "second"; };
    handle = slot.handle();
    seen = text.substr(0, static_cast<size_t>(*value));
  };
  handle = slot.handle();
  slot.complete(std::make_unique<int>(2));
  EXPECT_EQ(seen, "xx");
  ASSERT_TRUE(handle.is_pending());
  slot.complete(nullptr);
  EXPECT_EQ(std::exchange(seen, ""), "second");
  slot.complete(nullptr);
  EXPECT_EQ(seen, "");
}

TEST(Callback, FreesWhatItCaptures) {
  const auto shared = std::make_shared<int>();
  Handle handle;
  {
    Callback<> first = [shared] {};
    Callback<> second = [shared] {};
    handle = second.handle();
    first = std::move(second);
    EXPECT_EQ(shared.use_count(), 2);
  }
  EXPECT_EQ(shared.use_count(), 1);
  EXPECT_FALSE(handle.is_pending()) << "the operation ended before its handle";
}

TEST(Handle, AddingKeepsFormerOperationsAndAssigningCancelsThem) {
  Callback<> first = [] {};
  Callback<> second = [] {};
  Callback<> third = [] {};
  Handle handle = first.handle();
  handle += second.handle();
  EXPECT_TRUE(first.is_pending() && second.is_pending());
  handle = third.handle();
  EXPECT_FALSE(first.is_pending() || second.is_pending());
  EXPECT_TRUE(third.is_pending());
}

TEST(Subscribers, MayCancelAndSubscribeDuringAnEvent) {
  Subscribers<char> subscribers;
  std::string seen;
  Handle second;
  Handle third;
  Handle first = subscribers.add([&, name = std::string(50, 'a')](char event) {
    first.cancel();
    second.cancel();
    third = subscribers.add([&seen](char later) { seen += std::string("c") + later; });
    seen += name.substr(0, 1) + event;
  });
  second = subscribers.add([&seen](char) { seen += "b"; });
  subscribers.notify('1');
  subscribers.notify('2');
  EXPECT_EQ(seen, "a1c1c2");
  EXPECT_EQ(subscribers.size(), 1U);
}

}  // namespace
}  // namespace coracle
