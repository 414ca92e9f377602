// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/handler/image_handler.h"

#include <utility>

#include "api/certificate_signers.h"
#include "api/credential_records.h"
#include "api/monitoring/review_kinds.h"
#include "archive/tar_headers.h"
#include "base/bytes.h"
#include "cluster/status_answer.h"
#include "image/api/image_access.h"
#include "image/api/string_list.h"
#include "update/node/updater.h"

namespace coracle::nodeapi {
namespace {

constexpr size_t kTransfersMax = 8;
constexpr size_t kImageReviewsMax = 16;
constexpr size_t kAllowedImagesMax = 128;  // then the cache is emptied
constexpr Duration kImageAccessLife = seconds(30);

std::string image_review(const http::PeerIdentity& peer, const api::ImageReference& reference) {
  json::Tree tree;
  const json::Node review = tree.make_object();
  review.set("kind", api::kSubjectAccessReviewKind.name);
  review.set("apiVersion", std::string_view(api::group_version(api::kSubjectAccessReviewKind)));
  const json::Node spec = review.object("spec");
  spec.set("user", std::string_view(peer.common_name));
  for (const std::string& group : peer.organizations)
    spec.array("groups").append(std::string_view(group));
  const json::Node attributes = spec.object("resourceAttributes");
  attributes.set("verb", std::string_view("get"));
  attributes.set("group", api::kImageAccessGroup);
  attributes.set("resource", api::kImageAccessResource);
  attributes.set("name", std::string_view(reference.name()));
  return json::write(review);
}

}  // namespace

ImageHandler::ImageHandler(Context context)
    : context_(std::move(context)),
      job_queue_(context_.ports.queues.create("image-send", port::Priority::kLow)) {
  context_.images.use_peers(*this);
  if (context_.updater != nullptr) context_.updater->use_peers(this);
}

ImageHandler::~ImageHandler() {
  if (context_.updater != nullptr) context_.updater->use_peers(nullptr);
}

node::PeerAccess ImageHandler::peer_access() {
  node::PeerAccess access{context_.node_name, {}, {}};
  access.tls.ca_pem = context_.ca_pem;
  access.tls.certificate_pem = context_.certificate.certificate_pem;
  access.tls.key_pem = context_.certificate.key_pem;
  const Result<port::NetworkState> network = context_.network.read_state();
  if (!network) return access;
  api::for_each(context_.client.state(), api::kNode, {}, [&](const api::ObjectRef& object) {
    if (object->name() == context_.node_name) return;
    json::Tree tree;
    if (auto peer = node::reachable_peer(object->parse(tree), *network))
      access.peers.push_back(std::move(*peer));
  });
  return access;
}

void ImageHandler::on_request(http::Request&& request, http::Response& response) {
  const Result<> begun = authorize(request, response);
  if (!begun) cluster::answer_status(response, begun.error());
}

Result<> ImageHandler::authorize(const http::Request& request, http::Response& response) {
  const http::PeerIdentity& peer = request.peer;
  const bool is_server = peer.common_name == api::kServersAsClient;
  if (!peer.verified || (!is_server && api::certified_node(peer.common_name).empty()))
    return fail(Code::kForbidden, "forbidden: the client is not a node of this cluster");
  if (request.method != "GET") return fail(Code::kNotFound, "path not found");
  TRY(response.vouch(is_server ? budget::reserved_owner(peer.common_name)
                               : budget::user_owner(peer.common_name)));
  Question question;
  question.response = &response;
  question.request = request.path.substr(node::kPeerImagesPath.size());
  if (question.request == node::kBundleRequest || question.request == node::kBundleOfferRequest)
    return answer_bundle(request, response);
  for (const auto& [name, value] : http::parse_query(request.query)) {
    if (name == "image") question.reference = TRY(api::parse_image_reference(value));
    if (name == "id") question.id = value;
    if (name == "name") question.layer = value;
  }
  if (!context_.images.knows_repository(question.reference))
    return fail(Code::kNotFound, "this node has no image of that repository");
  if (is_server) return answer(question);  // which may bind any Pod to itself
  question.review = image_review(peer, question.reference);
  const Mono now = context_.ports.clock.now();
  std::erase_if(allowed_until_, [&](const auto& entry) { return entry.second <= now; });
  if (allowed_until_.contains(question.review)) return answer(question);
  if (reviewed_.size() >= kImageReviewsMax)
    return fail(Code::kTooManyRequests, "too many requests are being authorized; try again later");
  api::Call call;
  call.key.kind = &api::kSubjectAccessReviewKind;
  call.body = question.review;
  reviewed_.emplace(++last_token_, std::move(question));
  calls_ += context_.client.submit(std::move(call),
                                   [this, token = last_token_](Result<api::ObjectRef> answer) {
                                     on_answer(token, std::move(answer));
                                   });
  return {};
}

void ImageHandler::on_answer(uint64_t token, Result<api::ObjectRef> review) {
  const Question question = std::move(reviewed_.extract(token).mapped());
  if (question.response == nullptr) return;
  json::Tree tree;
  Result<> answered;
  if (!review || !*review) {
    answered = fail(Code::kUnavailable, "cannot ask an API server about this client");
  } else if (!(*review)->parse(tree)["status"]["allowed"].boolean()) {
    answered = fail(Code::kConflict, "no Pod with this image is bound to the client's node");
  } else {
    if (allowed_until_.size() >= kAllowedImagesMax) allowed_until_.clear();
    allowed_until_[question.review] = context_.ports.clock.now() + kImageAccessLife;
    answered = answer(question);
  }
  if (!answered) cluster::answer_status(*question.response, answered.error());
}

// What a job finds on the disk for one question.
struct ImageHandler::Found {
  node::ImageOffer offer;
  Result<std::string> document{fail(Code::kNotFound, "this node does not offer that")};
  Result<std::unique_ptr<node::ByteSource>> layer{document.error()};
};

Result<> ImageHandler::answer(const Question& question) {
  const node::Images& store = context_.images.store();
  const node::ImageOffer offer = context_.images.offer(question.reference, question.id);
  std::string path;
  if (offer.is_loaded || !offer.pulled_id.empty()) {
    const std::string& id = store.find(question.reference.name())->id;
    if (question.request == node::kConfigRequest) path = store.paths().config(id);
    if (question.request == node::kSignaturesRequest) path = store.paths().signatures(id);
  }
  const auto find = [&disk = context_.ports.disk, paths = store.paths(), offer, path,
                     layer = question.request == node::kLayerRequest ? question.layer : ""] {
    Found found{offer};
    // Without its tar headers, a layer cannot be sent.
    std::erase_if(found.offer.layers,
                  [&](const std::string& each) { return !disk.stat(paths.header_file(each)); });
    if (!path.empty()) found.document = disk.read_file(path);
    if (node::has_string(found.offer.layers, layer))
      found.layer = node::RebuiltLayer::open(disk, paths.layer(layer), paths.header_file(layer));
    return found;
  };
  const auto reply = [this, &response = *question.response,
                      request = question.request](Found found) {
    lookups_.erase(&response);
    if (const Result<> sent = send(response, request, std::move(found)); !sent)
      cluster::answer_status(response, sent.error());
  };
  job_queue_->submit(lookups_[question.response],
                     port::make_job(port::IfCancelled::kSkip, find, reply));
  return {};
}

Result<> ImageHandler::answer_bundle(const http::Request& request, http::Response& response) {
  node::SharedBundle bundle;
  bool is_shared = false;
  uint64_t offset = 0;
  for (const auto& [name, value] : http::parse_query(request.query)) {
    if (name == "image")
      is_shared = context_.updater != nullptr && context_.updater->share(value, bundle);
    if (name == "offset") offset = parse_unsigned(value).value_or(0);
  }
  if (!is_shared) return fail(Code::kNotFound, "this node does not offer that");
  auto find = [&disk = context_.ports.disk, shared = std::move(bundle), offset]() mutable {
    Found found;
    if (auto content = shared.open(disk, offset)) found.layer = std::move(content);
    found.offer = std::move(shared.offer);
    return found;
  };
  const bool is_offer = request.path.ends_with(node::kBundleOfferRequest);
  const auto done = [this, &response, is_offer](Found found) {
    lookups_.erase(&response);
    const Result<> sent =
        send(response, is_offer ? node::kOfferRequest : node::kLayerRequest, std::move(found));
    if (!sent) cluster::answer_status(response, sent.error());
  };
  job_queue_->submit(lookups_[&response],
                     port::make_job(port::IfCancelled::kSkip, std::move(find), done));
  return {};
}

Result<> ImageHandler::send(http::Response& response, std::string_view request, Found found) {
  if (request == node::kOfferRequest || found.document) {
    response.answer(200, "application/json",
                    found.document ? *found.document : node::offer_text(found.offer));
    return {};
  }
  if (request == node::kConfigRequest) return found.document.error();
  std::unique_ptr<node::ByteSource> stream = TRY(std::move(found.layer));
  if (transfers_.size() >= kTransfersMax)
    return fail(Code::kTooManyRequests, "too many layers are being sent; try again later");
  const http::Header headers[] = {{"content-type", "application/x-tar"}};
  response.start(200, headers);
  transfers_.begin(response,
                   std::move(stream));  // The receiver notices an early end by the digest.
  return {};
}

void ImageHandler::on_drained(http::Response& response) {
  transfers_.on_drained(response);
}

void ImageHandler::on_gone(http::Response& response) {
  transfers_.on_gone(response);
  lookups_.erase(&response);
  for (auto& [token, question] : reviewed_) {
    if (question.response == &response) question.response = nullptr;
  }
}

}  // namespace coracle::nodeapi
