// SPDX-License-Identifier: GPL-2.0-or-later
// A server's part in the cluster's settings: it stores its changed options, and learns those of
// the other servers.
#pragma once

#include <memory>
#include <string>

#include "api/credential_records.h"
#include "api/writer.h"
#include "base/callback.h"
#include "cluster/record_update.h"
#include "cluster/settings/settings.h"

namespace coracle::cluster {

// The values that hold once this server's options are stored, by its local state.
SettingValues cluster_settings(store::Store& store, const SettingValues& given);

class SettingsKeeper final : RecordUpdate::Editor, port::Alarm {
 public:
  // `on_settings` gets values that may differ from those in force. Servers are called at different
  // times, so that they do not all restart at once.
  SettingsKeeper(const RecordContext& context,
                 api::Client& client,
                 SettingValues given,
                 Callback<const SettingValues&> on_settings);
  SettingsKeeper(const SettingsKeeper&) = delete;
  SettingsKeeper& operator=(const SettingsKeeper&) = delete;

 private:
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  bool is_record_readable() const;
  void reconcile();
  void notify_later();
  void publish_for_agents(const SettingValues& values);

  RecordContext context_;
  api::Client& client_;
  const SettingValues given_;
  Callback<const SettingValues&> on_settings_;
  const std::string record_name_ = api::settings_record_name();
  RecordUpdate update_;
  std::unique_ptr<port::Timer> notify_;
  api::Writer writer_{client_,
                      context_.clock,
                      {{milliseconds(100), seconds(10)}},
                      {this, &SettingsKeeper::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::cluster
