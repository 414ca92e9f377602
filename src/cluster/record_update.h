// SPDX-License-Identifier: GPL-2.0-or-later
// A read-modify-write of one credential record (api/credential_records.h). It reads after a quorum
// has confirmed the local state, and repeats when another server was faster. It proposes to the
// store directly, so no webhook, policy or quota can prevent or alter a revocation.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/list.h"
#include "json/tree.h"
#include "port/clock.h"
#include "port/random.h"
#include "store/store.h"

namespace coracle::cluster {

// The stored text of the record's ConfigMap with this document. `stored` is null for a new one.
std::string record_object_text(const api::ObjectRef& stored,
                               const std::string& name,
                               const std::string& document,
                               port::Random& random,
                               Wall now);

struct RecordContext {
  store::Store& store;
  port::Clock& clock;
  port::Random& random;
};

// If revise() links it into a list, it ignores the result and waits for resume().
class RecordUpdate final : public Link<RecordUpdate>, port::Alarm {
 public:
  class Editor {
   public:
    // The new document; empty: nothing is to be written. `record` is null if there is none yet.
    virtual Result<std::string> revise(json::Node record) = 0;
    // Never from inside start(). The RecordUpdate may be destroyed or started again.
    virtual void on_updated(Result<> outcome) = 0;

   protected:
    ~Editor() = default;
  };

  RecordUpdate(const RecordContext& context, Editor& editor);
  RecordUpdate(const RecordUpdate&) = delete;
  RecordUpdate& operator=(const RecordUpdate&) = delete;

  void start(std::string name);
  void resume(const Result<>& outcome);  // calls revise() again, or ends with the error
  bool is_running() const { return !name_.empty(); }

 private:
  void on_alarm(port::Timer& timer) override;
  void on_confirmed(Result<> outcome);
  void on_outcome(Result<api::Change> outcome);
  void end(Result<> outcome);

  RecordContext context_;
  Editor& editor_;
  std::unique_ptr<port::Timer> timer_;
  std::string name_;
  uint32_t attempts_ = 0;
  std::optional<Result<>> outcome_;  // reported by the timer
  Handle calls_;
  Handle confirmation_;
};

}  // namespace coracle::cluster
