// SPDX-License-Identifier: GPL-2.0-or-later
// Answers the requests about what a node stores, each from one job:
//   GET  /volumes/<PersistentVolume>/contents  what an import would replace
//   GET  /volumes/-/kept?continue=             a page of the kept data and stray directories
//   POST /volumes/<ID>/discard                 deletes one of them
#pragma once

#include <list>
#include <memory>
#include <string>

#include "http/server.h"
#include "storage/handler/volume_host.h"

namespace coracle::nodeapi {

class VolumeInventory final : port::Alarm {
 public:
  explicit VolumeInventory(const VolumeHost& host);
  ~VolumeInventory();

  Result<> describe(const std::string& volume, http::Response& response);
  Result<> list_kept(std::string after, http::Response& response);
  Result<> discard(std::string id, http::Response& response);
  void on_gone(http::Response& response);

 private:
  class Request;
  Result<Request*> add(http::Response& response);
  void on_alarm(port::Timer&) override;

  const VolumeHost& host_;
  const std::unique_ptr<port::Timer> cleaner_;  // It destroys the requests that have ended.
  std::list<Request> requests_;
};

}  // namespace coracle::nodeapi
