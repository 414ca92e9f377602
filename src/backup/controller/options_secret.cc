// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/controller/options_secret.h"

#include "api/credential_records.h"
#include "api/skim.h"
#include "backup/api/s3_options.h"

namespace coracle::backup {

OptionsSecret::OptionsSecret(const api::State& state,
                             api::Client& client,
                             port::Clock& clock,
                             std::string own)
    : state_(state),
      client_(client),
      clock_(clock),
      own_(std::move(own)) {}

void OptionsSecret::reconcile(std::string name_in_use, bool is_leader) {
  removes_others_ = is_leader && (removes_others_ || !was_leader_ || name_in_use != name_in_use_);
  was_leader_ = is_leader;
  name_in_use_ = std::move(name_in_use);
  writer_.schedule_now();
}

void OptionsSecret::write() {
  std::vector<api::Call> calls;
  const std::string ns(api::kRecordNamespace);
  if (!own_.empty() && api::skim(own_, {"metadata", "name"}) == name_in_use_ &&
      state_.lacks(api::kSecret, ns, name_in_use_)) {
    calls.emplace_back().key = {&api::kSecret, ns, name_in_use_};
    calls.back().body = own_;
  }
  if (std::exchange(removes_others_, false)) {
    api::for_each(state_, api::kSecret, ns, [&](const api::ObjectRef& secret) {
      if (secret->name() == name_in_use_ || !is_options_secret(*secret)) return;
      calls.emplace_back().key = {&api::kSecret, ns, std::string(secret->name())};
      calls.back().verb = api::CallVerb::kDelete;
    });
  }
  for (api::Call& call : calls)
    writer_.submit(std::move(call), {this, &OptionsSecret::on_answer});
}

void OptionsSecret::on_answer(const Result<api::ObjectRef>& answer) {
  if (!answer) removes_others_ = was_leader_;
}

}  // namespace coracle::backup
