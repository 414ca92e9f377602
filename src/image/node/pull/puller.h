// SPDX-License-Identifier: GPL-2.0-or-later
// Schedules pulls. Requests for the same reference with the same credentials share one pull, and a
// layer is fetched by one pull at a time, so that the others find it in the store. Each pull has a
// job queue of its own; nothing here blocks.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "image/api/offer.h"
#include "image/node/pull/image_fetch.h"
#include "image/node/store/images.h"

namespace coracle::node {

class PeerDirectory;

class PullerHost {
 public:
  virtual FetchSettings fetch_settings() const = 0;
  // Removes unused images, except those of the repository, if one is named. False: there are none.
  virtual bool free_space(std::string_view kept_repository) = 0;

 protected:
  ~PullerHost() = default;
};

class Puller final : port::TurnEnd, port::Alarm {
 public:
  Puller(const ImagePorts& ports, Images& images, PullerHost& host);
  ~Puller();
  Puller(const Puller&) = delete;
  Puller& operator=(const Puller&) = delete;

  void pull(PullRequest request, ImageTask& task);
  // Lets the next pull download a layer again that was refused as too large.
  void forget_refusals() { refusals_.clear(); }
  void use_peers(PeerDirectory& peers) { peers_ = &peers; }
  bool pulls_from(const std::string& repository) const;
  // Adds the layers that pulls from this repository have stored, and the state of that of `id`.
  void add_to_offer(const std::string& repository, const std::string& id, ImageOffer& offer) const;

 private:
  struct Pull;
  class ResolveJob;
  class LayerJob;
  class PeerJob;
  class PeerResolveJob;
  // A layer that was too large is not downloaded again and again over a metered link.
  struct Refusal {
    Error error;
    uint64_t available = 0;  // bytes of the disk; more make a new attempt worthwhile
    Mono until;
  };
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void advance(Pull& pull);
  void start_resolving(Pull& pull);
  void resolved(Pull& pull, Result<ResolvedImage> image);
  void unresolved(Pull& pull, const Error& error);
  bool find_peers(Pull& pull);
  void begin_layers(Pull& pull, ResolvedImage image);
  void fetch_next_layer(Pull& pull);
  void look_in_store(Pull& pull);
  void start_layer_job(Pull& pull);
  void fetched(Pull& pull, Result<std::string> layer);
  void commit(Pull& pull);
  void end(Pull& pull, Images::Leftovers leftovers);
  void fail_pull(Pull& pull, const Error& error, Images::Leftovers leftovers);
  uint64_t available_bytes() const;

  ImagePorts ports_;
  Images& images_;
  PullerHost& host_;
  PeerDirectory* peers_ = nullptr;           // null: this node does not share images
  std::unique_ptr<port::Timer> timer_;       // runs only while there are pulls
  std::map<std::string, Refusal> refusals_;  // by image ID
  std::vector<std::shared_ptr<Pull>> pulls_;
  uint64_t fetches_ = 0;  // that have ended; each may have added a layer to the store
  port::JobHandle lookups_;
};

}  // namespace coracle::node
