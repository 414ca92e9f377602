// SPDX-License-Identifier: GPL-2.0-or-later
// The cosign signatures of one image, with the manifests that lead from a signed digest to the
// image's ID. The ID covers the config and so the layers. Nothing here is trusted before verify(),
// so it may come from any registry, archive or node.
#pragma once

#include <string>
#include <vector>

#include "api/pod/image_policy.h"
#include "port/disk.h"

namespace coracle::node {

inline constexpr size_t kSignatureFileBytesMax = 512 * 1024;
inline constexpr size_t kSignaturesMax = 32;
// The kubelet's waiting reason, and the cause of an error of verify().
inline constexpr std::string_view kSignatureFailure = "SignatureValidationFailed";

bool is_signature_failure(const Error& error);

// The bytes that a DSSE signature of an in-toto statement covers.
std::string dsse_message(std::string_view statement);
// The digest that a simple-signing payload or a dsse_message() signs. Empty for anything else, such
// as an attestation.
std::string signed_digest(std::string_view message);

struct Signature {
  std::string message;
  std::string value;
  bool has_certificate = false;

  friend bool operator==(const Signature&, const Signature&) = default;
};

// What is beyond the limits or malformed is left out.
class ImageSignatures {
 public:
  void add_manifest(std::string_view text);
  void add(Signature signature);
  void add_text(std::string_view text);
  void add_file(port::Disk& disk, const std::string& path);

  std::string text() const;  // empty without a signature
  Result<> verify(std::string_view image_id, const api::SigningKeys& keys) const;

 private:
  bool reserve(size_t bytes);
  std::vector<std::string> digests_of(std::string_view image_id) const;

  std::vector<std::string> manifests_;
  std::vector<Signature> signatures_;
  size_t bytes_ = 0;
};

}  // namespace coracle::node
