// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the Secret that stands for a server's S3 options (api/s3_options.h) in the cluster for as
// long as the settings name it, and no longer: the others hold former credentials.
#pragma once

#include "api/client.h"
#include "api/writer.h"
#include "port/clock.h"

namespace coracle::backup {

class OptionsSecret final {
 public:
  // `own` is this server's Secret in JSON, or empty.
  OptionsSecret(const api::State& state, api::Client& client, port::Clock& clock, std::string own);
  OptionsSecret(const OptionsSecret&) = delete;
  OptionsSecret& operator=(const OptionsSecret&) = delete;

  void reconcile(std::string name_in_use, bool is_leader);

 private:
  void write();
  void on_answer(const Result<api::ObjectRef>& answer);

  const api::State& state_;
  api::Client& client_;
  port::Clock& clock_;
  const std::string own_;
  std::string name_in_use_;
  bool removes_others_ = false;
  bool was_leader_ = false;
  api::Writer writer_{client_,
                      clock_,
                      {{seconds(1), minutes(10)}, "backup: cannot store the S3 options"},
                      {this, &OptionsSecret::write}};
};

}  // namespace coracle::backup
