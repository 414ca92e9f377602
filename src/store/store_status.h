// SPDX-License-Identifier: GPL-2.0-or-later
// Whether this member still works, and why not. Each of these conditions is final.
#pragma once

#include "store/store_parts.h"

namespace coracle::store {

class StoreStatus {
 public:
  class Listener : public port::TurnEnd {
   public:
    virtual void on_failed() = 0;  // once

   protected:
    ~Listener() = default;
  };

  StoreStatus(StoreParts& parts, Listener& listener);

  void fail_for_good(const Error& error);
  void fail_as_damaged(std::string_view why);
  void on_removed();
  void on_superseded(uint64_t later_cluster);
  Error removal() const;

  // The store does its batched work, and answers its callers, at the end of a turn.
  void schedule_turn() { parts_.clock.at_turn_end(listener_); }

  bool stopped() const { return failed_ || gone_; }
  bool has_failed() const { return failed_; }
  const std::string& damage() const { return damage_; }      // why this member gave up
  bool is_removed() const { return removed_; }               // from the members
  uint64_t superseded_by() const { return superseded_by_; }  // the ID of the later cluster
  bool is_closing() const { return closing_; }
  void set_closing() { closing_ = true; }
  bool is_destroyed() const { return gone_; }  // Jobs are still awaited, but no listener is called.
  void set_destroyed() { gone_ = true; }

 private:
  StoreParts& parts_;

  Listener& listener_;
  std::string damage_;
  uint64_t superseded_by_ = 0;
  bool failed_ = false;
  bool removed_ = false;
  bool closing_ = false;
  bool gone_ = false;
};

}  // namespace coracle::store
