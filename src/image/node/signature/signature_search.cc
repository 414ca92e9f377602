// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/signature/signature_search.h"

#include "api/pod/image_name.h"
#include "base/bytes.h"
#include "base/search.h"
#include "image/api/store_paths.h"
#include "image/api/string_list.h"
#include "image/node/registry/registry_session.h"
#include "image/node/store/archive_files.h"

namespace coracle::node {

namespace {

constexpr size_t kSignatureDocumentBytesMax = 256 * 1024;
constexpr size_t kSignedMessageBytesMax = 4096;
constexpr size_t kReferrersPageBytesMax = size_t{2} << 20;  // about 6,000 entries
constexpr size_t kSignatureRequestsMax = 1024;
constexpr size_t kArchiveReadsMax = 16384;
constexpr size_t kArchiveSignaturesMax = 256;
constexpr std::string_view kBundleType = "application/vnd.dev.sigstore.bundle";

// Attestations are bundles too, and can be large.
bool is_attestation(json::Node described) {
  const json::Node type = described["annotations"]["dev.sigstore.bundle.predicateType"];
  return type && type.string() != "https://sigstore.dev/cosign/sign/v1";
}

json::Node parse_or_null(json::Tree& tree, std::string_view text) {
  return tree.parse(text) ? tree.root() : json::Node();
}

// No digest is checked here, because a signature that was altered does not verify.
class SignatureReader {
 public:
  SignatureReader(std::vector<Signature>& found, size_t count_max)
      : found_(found),
        count_max_(count_max) {}
  void read_manifest(std::string_view text);

 protected:
  ~SignatureReader() = default;
  bool is_empty() const { return found_.empty(); }
  bool is_full() const { return found_.size() >= count_max_; }
  virtual std::string blob(std::string_view digest) = 0;  // empty if it cannot be read

 private:
  void read_bundle(std::string_view text);
  void add(std::string message, json::Node value, bool has_certificate);

  std::vector<Signature>& found_;
  const size_t count_max_;
};

// cosign appends, so the last layers are the newest.
void SignatureReader::read_manifest(std::string_view text) {
  json::Tree tree;
  const json::Node manifest = parse_or_null(tree, text);
  if (is_attestation(manifest)) return;
  size_t left = manifest["layers"].size();
  for (const json::Node layer : manifest["layers"]) {
    const std::string_view digest = layer["digest"].string();
    if (left-- > kSignaturesMax / 2 || !api::is_sha256_digest(digest)) continue;
    const std::string_view type = layer["mediaType"].string();
    const json::Node notes = layer["annotations"];
    if (type.starts_with(kBundleType)) read_bundle(blob(digest));
    if (type == "application/vnd.dev.cosign.simplesigning.v1+json")
      add(blob(digest), notes["dev.cosignproject.cosign/signature"],
          !notes["dev.sigstore.cosign/certificate"].string().empty());
  }
}

void SignatureReader::read_bundle(std::string_view text) {
  json::Tree tree;
  const json::Node bundle = parse_or_null(tree, text);
  const json::Node envelope = bundle["dsseEnvelope"];
  const json::Node material = bundle["verificationMaterial"];
  add(dsse_message(from_base64(envelope["payload"].string()).value_or("")),
      envelope["signatures"].first()["sig"],
      material["certificate"] || material["x509CertificateChain"]);
}

void SignatureReader::add(std::string message, json::Node value, bool has_certificate) {
  if (found_.size() < count_max_ &&
      message.size() + value.string().size() <= kSignedMessageBytesMax &&
      !signed_digest(message).empty())
    found_.push_back(
        {std::move(message), from_base64(value.string()).value_or(""), has_certificate});
}

class RegistrySignatures final : SignatureReader {
 public:
  RegistrySignatures(RegistrySession& session, std::vector<Signature>& found)
      : SignatureReader(found, kSignaturesMax),
        session_(session) {}
  Result<> find(std::string_view digest);

 private:
  std::string blob(std::string_view digest) override { return get("blobs/", digest); }
  std::string get(std::string_view directory, std::string_view name);
  std::string read(Result<http::ResponseHead> head, size_t bytes_max);
  bool may_request();
  void read_referrers(std::string_view directory, std::string_view name);

  RegistrySession& session_;
  size_t requests_ = 0;
  Result<> outcome_;
};

// The target of a header such as `<URL>; rel="next"`.
std::string_view next_page_link(std::string_view header) {
  for (const std::string_view link : split(header, '<')) {
    const size_t end = link.find('>');
    if (end != link.npos && contains(link.substr(end), "next")) return link.substr(0, end);
  }
  return {};
}

bool RegistrySignatures::may_request() {
  return outcome_ && ++requests_ <= kSignatureRequestsMax;
}

// Registries answer a request for what they lack with all sorts of statuses.
std::string RegistrySignatures::read(Result<http::ResponseHead> head, size_t bytes_max) {
  Result<std::string> text = head ? session_.read_document(*head, bytes_max) : head.error();
  if (text) return std::move(*text);
  if (head) session_.disconnect();
  const bool hides_signatures =
      text.error().code == Code::kTooLarge && bytes_max == kReferrersPageBytesMax && is_empty();
  if (is_registry_unreachable(text.error()) || hides_signatures)
    outcome_ = std::move(text).error().with("signatures");
  return {};
}

std::string RegistrySignatures::get(std::string_view directory, std::string_view name) {
  if (!may_request()) return {};
  return read(session_.request("GET", join({directory, name}), accept_manifests()),
              kSignatureDocumentBytesMax);
}

// An index under the tag may misstate the artifact type as that of the empty config. Its entries
// then lack their annotations too, so the newest are read first.
void RegistrySignatures::read_referrers(std::string_view directory, std::string_view name) {
  for (std::string next; may_request();) {
    Result<http::ResponseHead> head =
        next.empty() ? session_.request("GET", join({directory, name}), accept_manifests())
                     : session_.request_link(next, accept_manifests());
    next = head ? next_page_link(head->header("link")) : "";
    std::vector<std::string> digests;
    json::Tree tree;
    const json::Node index = parse_or_null(tree, read(std::move(head), kReferrersPageBytesMax));
    for (const json::Node entry : index["manifests"]) {
      const std::string_view type = entry["artifactType"].string();
      const bool may_sign = type.empty() || type.starts_with(kBundleType) ||
                            type == "application/vnd.oci.empty.v1+json" ||
                            type == "application/vnd.dev.cosign.artifact.sig.v1+json";
      if (may_sign && !is_attestation(entry) && api::is_sha256_digest(entry["digest"].string()))
        digests.emplace_back(entry["digest"].string());
    }
    tree.clear();
    for (size_t i = digests.size(); i-- > 0 && !is_full();)
      read_manifest(get("manifests/", digests[i]));
    if (next.empty() || is_full()) return;
  }
}

// The tag is the OCI specification's substitute for the referrers API.
Result<> RegistrySignatures::find(std::string_view digest) {
  const std::string tag = join({"sha256-", digest_hex(digest)});
  read_manifest(get("manifests/", tag + ".sig"));
  read_referrers("manifests/", tag);
  read_referrers("referrers/", digest);
  return outcome_;
}

std::string small_blob(const ArchiveFiles& files, std::string_view digest) {
  const Result<ArchiveFiles::Member> member =
      files.member(join({"blobs/sha256/", digest_hex(digest)}));
  if (!member || member->size > kSignatureDocumentBytesMax) return {};
  FileSource content = member->content();
  Result<std::string> text = read_whole(content, kSignatureDocumentBytesMax);
  return text ? std::move(*text) : std::string();
}

class ArchiveSignatures final : public SignatureReader {
 public:
  ArchiveSignatures(const ArchiveFiles& files, std::vector<Signature>& found)
      : SignatureReader(found, kArchiveSignaturesMax),
        files_(files) {}
  std::string blob(std::string_view digest) override {
    return ++reads_ > kArchiveReadsMax ? std::string() : small_blob(files_, digest);
  }

 private:
  const ArchiveFiles& files_;
  size_t reads_ = 0;
};

}  // namespace

Result<> find_registry_signatures(RegistrySession& session,
                                  std::string_view digest,
                                  std::vector<Signature>& found) {
  return RegistrySignatures(session, found).find(digest);
}

// `cosign save` does not list the manifests of bundles in index.json, so each small blob is tried.
std::vector<Signature> find_archive_signatures(const ArchiveFiles& files) {
  std::vector<Signature> found;
  ArchiveSignatures reader(files, found);
  for (const std::string& name : files.list("blobs/sha256"))
    reader.read_manifest(reader.blob("sha256:" + name));
  return found;
}

std::string archived_signatures(const ArchiveFiles& files,
                                const std::vector<Signature>& all,
                                const std::vector<std::string>& digests) {
  if (all.empty()) return {};
  ImageSignatures signatures;
  for (const std::string& digest : digests)
    signatures.add_manifest(small_blob(files, digest));
  for (const Signature& each : all) {
    if (has_string(digests, signed_digest(each.message))) signatures.add(each);
  }
  return signatures.text();
}

}  // namespace coracle::node
