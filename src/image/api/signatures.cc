// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/api/signatures.h"

#include <algorithm>

#include "archive/source.h"
#include "base/bytes.h"
#include "image/api/manifest.h"
#include "image/api/string_list.h"

namespace coracle::node {

namespace {

constexpr size_t kSignedManifestsMax = 16;
constexpr std::string_view kDssePrefix = "DSSEv1 28 application/vnd.in-toto+json ";

// cosign hashes with SHA-256, or in newer versions with the SHA-2 that matches a larger curve.
bool is_signed_with(const Signature& signature, const pki::PublicKey& key) {
  if (pki::verify_signature(key, {}, signature.message, signature.value)) return true;
  return !key.is_rsa && key.bits > 256 &&
         pki::verify_signature(key, {std::min<size_t>(key.bits, 512)}, signature.message,
                               signature.value);
}

std::string decoded_member(json::Node text) {
  return from_base64(text.string()).value_or("");
}

}  // namespace

bool is_signature_failure(const Error& error) {
  return !error.causes.empty() && error.causes.front().reason == kSignatureFailure;
}

std::string dsse_message(std::string_view statement) {
  return join({kDssePrefix, std::to_string(statement.size()), " ", statement});
}

std::string signed_digest(std::string_view message) {
  const bool is_statement = message.starts_with(kDssePrefix);
  if (is_statement) message.remove_prefix(message.find(' ', kDssePrefix.size()) + 1);
  json::Tree tree;
  if (!tree.parse(message)) return {};
  const json::Node root = tree.root();
  if (is_statement && root["predicateType"].string() == "https://sigstore.dev/cosign/sign/v1")
    return join({"sha256:", root["subject"].first()["digest"]["sha256"].string()});
  if (!is_statement && root["critical"]["type"].string() == "cosign container image signature")
    return std::string(root["critical"]["image"]["docker-manifest-digest"].string());
  return {};
}

// Half of the file is left for its encoding.
bool ImageSignatures::reserve(size_t bytes) {
  if (bytes > kSignatureFileBytesMax / 2 - bytes_) return false;
  bytes_ += bytes;
  return true;
}

void ImageSignatures::add_manifest(std::string_view text) {
  if (manifests_.size() < kSignedManifestsMax && !has_string(manifests_, text) &&
      reserve(text.size()))
    manifests_.emplace_back(text);
}

void ImageSignatures::add(Signature signature) {
  if (signatures_.size() < kSignaturesMax && std::ranges::count(signatures_, signature) == 0 &&
      reserve(signature.message.size() + signature.value.size()))
    signatures_.push_back(std::move(signature));
}

void ImageSignatures::add_text(std::string_view text) {
  json::Tree tree;
  if (!tree.parse(text)) return;
  for (const json::Node each : tree.root()["manifests"])
    add_manifest(decoded_member(each));
  for (const json::Node each : tree.root()["signatures"])
    add({decoded_member(each["message"]), decoded_member(each["value"]),
         each["certificate"].boolean()});
}

void ImageSignatures::add_file(port::Disk& disk, const std::string& path) {
  if (const Result<std::string> text = disk.read_file(path, kSignatureFileBytesMax))
    add_text(*text);
}

std::string ImageSignatures::text() const {
  if (signatures_.empty()) return {};
  json::Tree tree;
  const json::Node root = tree.make_object();
  for (const std::string& each : manifests_)
    root.array("manifests").append(base64(each));
  for (const Signature& each : signatures_) {
    const json::Node row = root.array("signatures").append_object();
    row.set("message", base64(each.message));
    row.set("value", base64(each.value));
    row.set("certificate", each.has_certificate);
  }
  return json::write(root);
}

// Those of the manifests with this config, and of the indexes above them.
std::vector<std::string> ImageSignatures::digests_of(std::string_view image_id) const {
  std::vector<std::string> digests;
  for (size_t depth = 0; depth < kIndexDepthMax; ++depth) {
    for (const std::string& text : manifests_) {
      const Result<Manifest> manifest = parse_manifest(text);
      if (!manifest) continue;
      const auto is_known = [&](const Descriptor& each) {
        return has_string(digests, each.digest);
      };
      if (manifest->is_index ? std::ranges::any_of(manifest->manifests, is_known)
                             : manifest->config.digest == image_id)
        add_once(digests, digest_of(text));
    }
  }
  return digests;
}

Result<> ImageSignatures::verify(std::string_view image_id, const api::SigningKeys& keys) const {
  const std::vector<std::string> digests = digests_of(image_id);
  bool is_signed = false;
  bool is_keyless = false;
  for (const Signature& signature : signatures_) {
    if (!has_string(digests, signed_digest(signature.message))) continue;
    for (const pki::PublicKey& key : keys) {
      if (is_signed_with(signature, key)) return {};
    }
    is_signed = true;
    is_keyless = is_keyless || signature.has_certificate;
  }
  Error error = fail(Code::kInvalid,
                     join({is_signed ? "no key of the image policy has signed the image"
                                     : "the image policy requires a signature, and none was found",
                           is_keyless ? "; keyless signatures are not supported" : ""}));
  error.causes.push_back({std::string(kSignatureFailure), {}, {}});
  return error;
}

}  // namespace coracle::node
