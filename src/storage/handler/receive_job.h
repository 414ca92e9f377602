// SPDX-License-Identifier: GPL-2.0-or-later
// The blocking work of the target of a transfer in one phase.
#pragma once

#include <string>

#include "api/pod/volume_transfer.h"
#include "image/node/node_images.h"
#include "image/node/peer/peer_client.h"
#include "port/jobs.h"
#include "storage/node/local/kept_store.h"

namespace coracle::nodeapi {

struct ReceiveStep {
  std::string volume;
  uint64_t version = 0;  // of the PersistentVolume
  std::string path;
  api::VolumeTransfer transfer;    // Without a phase, the staging directory is removed,
  bool removes_claim = false;      // and with this the claim's too.
  bool needs_directory = false;    // Without it, its disk may not be mounted.
  bool is_replicated = false;      // The claim is a file system of its own.
  bool is_in_place = false;        // Others may know the directory, so it is never renamed.
  node::Thresholds eviction = {};  // A copy stops short of them.
  node::KeptRecord replaced;       // The record for the data that it replaces, without `home`.
  port::Endpoint source;
  http::TlsClientOptions tls;
};

// All of it is called on the loop.
class ReceiveListener {
 public:
  // `obstacle` is what the job waits for, if anything.
  virtual void on_received(size_t bytes, std::string_view obstacle) = 0;
  virtual Result<std::string> take_uploaded() = 0;  // empty: nothing has arrived
  // kUnavailable and kTimeout are failures of the network or the source that may pass.
  virtual void on_step_done(const Result<>& outcome) = 0;

 protected:
  ~ReceiveListener() = default;
};

std::unique_ptr<port::Job> make_receive_job(const node::KeptStore& store,
                                            port::JobContext& context,
                                            std::unique_ptr<const ReceiveStep> step,
                                            ReceiveListener& listener);

}  // namespace coracle::nodeapi
