// SPDX-License-Identifier: GPL-2.0-or-later
// The files of claims on the kubelet port, below /volumes/<PersistentVolume>/:
//   GET  status            the progress of a transfer to this node
//   POST upload?id=        upgrades to the stream of an import
//   POST entries, blocks   sync_wire.h, also for the node that the claim is being moved to
//   contents, kept, discard  volume_inventory.h
// Only servers are admitted, and their node proxy admits only administrators. A volume has a sender
// or a receiver, and the timer runs, only while there is work.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "http/server.h"
#include "storage/handler/volume_host.h"
#include "storage/handler/volume_inventory.h"

namespace coracle::nodeapi {

class VolumeReceiver;
class VolumeSender;

class VolumeHandler final : public http::Site, port::Alarm {
 public:
  explicit VolumeHandler(const VolumeHost& host);
  ~VolumeHandler();
  VolumeHandler(const VolumeHandler&) = delete;
  VolumeHandler& operator=(const VolumeHandler&) = delete;

  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response&) override {}
  void on_gone(http::Response& response) override;

 private:
  struct Volume {
    std::unique_ptr<VolumeSender> sender;
    std::unique_ptr<VolumeReceiver> receiver;
    Mono sender_used;
    // The move whose last pass this process has served. Only that entitles it to delete its copy:
    // after a restart, a Pod may have written to it.
    std::string final_move;
  };
  Result<> route(http::Request& request, http::Response& response);
  Result<> admit_target(const http::Request& request, const VolumeView& view);
  Volume& activate(std::string_view name);
  VolumeReceiver& receiver_of(const std::string& name);
  bool reconcile(const std::string& name, Volume& volume);  // false: nothing is left to do
  void clean_up_failed_import(const api::Object& volume);
  void find_leftovers();
  void take_leftover(const std::string& entry);
  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;

  const VolumeHost host_;
  const std::unique_ptr<port::Timer> timer_;
  std::map<std::string, Volume> volumes_;
  bool needs_scan_ = true;
  VolumeInventory inventory_{host_};
  port::JobHandle scan_;
  Handle subscription_;
};

}  // namespace coracle::nodeapi
