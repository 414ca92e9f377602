// SPDX-License-Identifier: GPL-2.0-or-later
// Image sharing on the kubelet port (image/api/offer.h): answers other nodes, and tells this
// node's pulls which nodes there are. An agent gets only images of Pods that are bound to it, which
// an API server confirms. Layers are read in jobs.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/client.h"
#include "http/server.h"
#include "image/node/node_images.h"
#include "nodeapi/transfers/transfers.h"
#include "pki/certificate.h"
#include "port/host_network.h"
#include "port/jobs.h"

namespace coracle::node {
class Updater;
}

namespace coracle::nodeapi {

class ImageHandler final : public http::Site, node::PeerDirectory {
 public:
  struct Context {
    api::Client& client;  // has the Nodes, and may create reviews
    node::ImagePorts ports;
    port::HostNetwork& network;
    node::NodeImages& images;
    std::string node_name;
    const std::string& ca_pem;  // these two may be renewed in place
    const pki::KeyAndCertificate& certificate;
    node::Updater* updater = nullptr;  // Its bundle goes to any node that knows the digest.
  };

  explicit ImageHandler(Context context);
  ~ImageHandler();
  ImageHandler(const ImageHandler&) = delete;
  ImageHandler& operator=(const ImageHandler&) = delete;

  static bool takes(std::string_view path) { return path.starts_with(node::kPeerImagesPath); }
  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;

 private:
  struct Question {
    http::Response* response = nullptr;
    std::string request;
    api::ImageReference reference;
    std::string id;
    std::string layer;
    std::string review;  // the body of the SubjectAccessReview
  };
  struct Found;

  node::PeerAccess peer_access() override;
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);
  Result<> authorize(const http::Request& request, http::Response& response);
  Result<> answer(const Question& question);
  Result<> answer_bundle(const http::Request& request, http::Response& response);
  Result<> send(http::Response& response, std::string_view request, Found found);

  const Context context_;
  std::map<uint64_t, Question> reviewed_;  // by the token of the call
  uint64_t last_token_ = 0;
  std::map<std::string, Mono> allowed_until_;  // by review
  std::unique_ptr<port::JobQueue> job_queue_;
  Transfers transfers_{*job_queue_};
  std::map<http::Response*, port::JobHandle> lookups_;
  Handle calls_;
};

}  // namespace coracle::nodeapi
