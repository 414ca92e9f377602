// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/pull/image_fetch.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "image/api/image.h"
#include "image/api/string_list.h"
#include "image/node/pull/partial_pull.h"
#include "image/node/pull/peer_fetch.h"
#include "image/node/registry/blob_download.h"
#include "image/node/signature/signature_search.h"

namespace coracle::node {
namespace {

// gzip compresses at most 1,030 to 1, and real layers less than 20 to 1.
constexpr uint64_t kBombRatio = 200;
constexpr uint64_t kBombBytesMin = uint64_t{1} << 30;
constexpr uint64_t kBlobBytesMax = uint64_t{1} << 40;
constexpr uint64_t kPartialBlobBytesMin = 64 * 1024;

Result<std::string> fetch_verified(RegistrySession& session,
                                   std::string_view directory,
                                   const Descriptor& descriptor) {
  const std::string path = join({directory, "/", descriptor.digest});
  const http::ResponseHead head = TRY(session.request("GET", path, accept_manifests()).with(path));
  std::string text = TRY(session.read_document(head, kImageMetaBytesMax).with(path));
  TRY(verify_content(descriptor, text));
  return text;
}

bool is_denied(const Error& error) {
  return error.code == Code::kUnauthorized || error.code == Code::kForbidden;
}

// A different credential can help only with these. Some registries hide a private image by 404.
bool depends_on_credential(const Error& error) {
  return is_denied(error) || error.code == Code::kNotFound;
}

// The errors of all endpoints as one. It counts as unreachable if one of them was.
class Failures {
 public:
  void add(const RegistryEndpoint& endpoint, const Error& error) {
    all_.message +=
        join({all_.message.empty() ? "" : "; ", endpoint.base.origin(), ": ", error.message});
    if (is_denied(error))
      all_.message += " (the repository does not exist, or it needs other credentials)";
    if (std::ranges::count(error.causes, http::kPlainHttpCause, &Cause::reason) > 0)
      all_.message += " (to allow that, list it as an http:// endpoint in registries.yaml)";
    if (is_signature_failure(error)) all_.causes = error.causes;
    if (!is_registry_unreachable(all_)) all_.code = error.code;
    // A timeout makes waiting pulls fail too, which is right only if no endpoint has answered.
    if (all_.code == Code::kTimeout && (has_answer_ || error.code != Code::kTimeout))
      all_.code = Code::kUnavailable;
    has_answer_ = has_answer_ || error.code != Code::kTimeout;
    all_.retry_after_s = std::max(all_.retry_after_s, error.retry_after_s);
  }
  Error take() { return std::move(all_); }

 private:
  Error all_;
  bool has_answer_ = false;
};

}  // namespace

bool ResolvedImage::may_pull_in_part(size_t layer) const {
  return !blobs[layer].tables.toc_digest.empty() && *blobs[layer].size >= kPartialBlobBytesMin;
}

std::string ResolvedImage::partial_file(size_t layer, std::string_view suffix) const {
  return join({hex(pki::sha256(join({repository, "@", blobs[layer].digest}))), suffix});
}

std::vector<std::string> ResolvedImage::files() const {
  std::vector<std::string> all;
  for (size_t i = 0; i < layers.size(); ++i) {
    all.push_back(layers[i].name);
    all.push_back(layers[i].chained_name);
    all.emplace_back(digest_hex(blobs[i].digest));
    if (!may_pull_in_part(i)) continue;
    for (const std::string_view suffix : {kTocSuffix, kTarSplitSuffix, kChunksSuffix})
      all.push_back(partial_file(i, suffix));
  }
  return all;
}

uint64_t ResolvedImage::blob_bytes(size_t count) const {
  uint64_t sum = 0;
  for (size_t i = 0; i < count; ++i)
    sum += *blobs[i].size;
  return sum;
}

ImageFetch::ImageFetch(port::Disk& disk,
                       port::JobContext& worker,
                       FetchSettings settings,
                       PullRequest request)
    : disk_(disk),
      worker_(worker),
      settings_(std::move(settings)),
      request_(std::move(request)),
      space_(disk, settings_.paths.root, settings_.reserve) {}

// For each endpoint: the Pod's credentials, then the node's or none. As in k3s, a mirror gets the
// credentials of the registry that it stands for.
Result<> ImageFetch::list_sources(Wall now) {
  config_ = TRY(RegistryConfig::read(disk_, settings_.access.config_path));
  const RegistryContext context{disk_, worker_, settings_.access, config_, now, worker_.now()};
  const api::ImageReference& reference = request_.reference;
  for (const RegistryEndpoint& endpoint : TRY(config_.endpoints(reference))) {
    for (const PullSecret& secret : request_.secrets) {
      if (secret.matches(reference.domain, reference.path) ||
          secret.matches(endpoint.base.authority(), endpoint.repository))
        sources_.push_back({std::make_unique<RegistrySession>(context, endpoint, secret.credential),
                            secret.grant_keys()});
    }
    const RegistryHost* host = config_.host(endpoint.base);
    if (host == nullptr) host = config_.wildcard_host();
    sources_.push_back({std::make_unique<RegistrySession>(
                            context, endpoint, host != nullptr ? host->credential : Credential()),
                        {}});
  }
  return {};
}

Result<ResolvedImage> ImageFetch::resolve(const std::vector<std::string>& known_digests, Wall now) {
  if (const Result<> listed = list_sources(now); !listed)
    return fail(Code::kUnavailable, listed.error().message);
  Failures failures;
  std::optional<Error> first;  // of the current endpoint
  for (; !sources_.empty(); sources_.erase(sources_.begin())) {
    const Source& source = sources_.front();
    if (!first || depends_on_credential(*first)) {
      Result<ResolvedImage> image = resolve_at(*source.session, known_digests);
      if (image) {
        const bool is_private = !source.grant_keys.empty() && source.session->has_sent_credential();
        image->grant_keys = is_private ? source.grant_keys : std::vector{std::string(kAnyPod)};
        return image;
      }
      if (!first || !depends_on_credential(image.error())) first = std::move(image).error();
    }
    if (!source.grant_keys.empty()) continue;  // the endpoint's last source has none
    failures.add(source.session->endpoint(), *first);
    first.reset();
  }
  Error error = failures.take();
  for (const std::string& warning : config_.warnings())
    error.message += join({"; ", settings_.access.config_path, ": ", warning});
  return error;
}

// HEAD is tried first because Docker Hub does not count it against its rate limit. It is only an
// optimization: ECR Public sends no digest, and errors have their explanation in the body of GET.
Result<ResolvedImage> ImageFetch::resolve_at(RegistrySession& session,
                                             const std::vector<std::string>& known) {
  const api::ImageReference& reference = request_.reference;
  const std::string& tag = reference.tag.empty() ? "latest" : reference.tag;
  const std::string path = "manifests/" + (reference.digest.empty() ? tag : reference.digest);
  ResolvedImage image;
  image.digest = reference.digest;
  if (!known.empty()) {
    const Result<http::ResponseHead> head = session.request("HEAD", path, accept_manifests());
    if (!head && is_registry_unreachable(head.error())) return head.error();
    if (head) TRY(session.client().read_whole(0));
    if (head && reference.digest.empty()) image.digest = head->header("docker-content-digest");
    if (head && has_string(known, image.digest)) return image;
  }
  const http::ResponseHead head = TRY(session.request("GET", path, accept_manifests()));
  const std::string text = TRY(session.read_document(head, kImageMetaBytesMax).with("manifest"));
  if (head.header("content-type").starts_with("text/html"))
    return fail(Code::kUnavailable, "the response is a web page; check for a captive portal");
  image.digest = digest_of(text);
  // Parsed first, so that schema 1 is refused by name: its stated digest is not that of its text.
  Manifest manifest = TRY(parse_manifest(text));
  const std::string_view stated =
      reference.digest.empty() ? head.header("docker-content-digest") : reference.digest;
  if (api::is_sha256_digest(stated))
    TRY(verify_content({std::string(stated), {}, {}, {}}, text).with("manifest"));
  if (has_string(known, image.digest)) return image;
  ImageSignatures signatures;
  signatures.add_manifest(text);
  TRY(read_image(session, std::move(manifest), image, signatures));
  if (!request_.keys.empty()) TRY(read_signatures(session, image, signatures));
  return image;
}

// Before any layer, so an unsigned image is neither unpacked nor takes the tag of a signed one. All
// signatures are kept, because the policy may name other keys while the registry is away.
Result<> ImageFetch::read_signatures(RegistrySession& session,
                                     ResolvedImage& image,
                                     ImageSignatures& signatures) const {
  std::vector<Signature> found;
  Result<> searched = find_registry_signatures(session, image.digest, found);
  if (searched && image.manifest_digest != image.digest)
    searched = find_registry_signatures(session, image.manifest_digest, found);
  for (Signature& each : found)
    signatures.add(std::move(each));
  image.signatures = signatures.text();
  const Result<> verified = signatures.verify(image.id, request_.keys);
  return verified || searched ? verified : searched;
}

// The config is fetched even if the store has it: an ID alone must not give access to an image.
Result<> ImageFetch::read_image(RegistrySession& session,
                                Manifest manifest,
                                ResolvedImage& image,
                                ImageSignatures& signatures) {
  image.manifest_digest = image.digest;
  bool platform_is_known = false;
  for (size_t depth = 1; manifest.is_index; ++depth) {
    if (depth == kIndexDepthMax) return fail(Code::kBadRequest, "image index nested too deep");
    const Descriptor chosen = TRY(choose_manifest(manifest, settings_.platform));
    platform_is_known = chosen.platform.has_value();
    const std::string text = TRY(fetch_verified(session, "manifests", chosen));
    manifest = TRY(parse_manifest(text));
    signatures.add_manifest(text);
    image.manifest_digest = chosen.digest;
  }
  image.id = manifest.config.digest;
  image.config = TRY(fetch_verified(session, "blobs", manifest.config));
  const RootFileSystem root = TRY(parse_root_file_system(image.config));
  if (!platform_is_known && !config_platform_rank(settings_.platform, root.platform)) {
    // Cross-builds often state the builder's architecture, and containerd runs them.
    if (image.manifest_digest != image.digest || root.platform.os != settings_.platform.os)
      return wrong_platform(settings_.platform, root.platform.text());
    image.warnings.push_back(join({"the image says that it is for ", root.platform.text(),
                                   ", and this node is ", settings_.platform.text(),
                                   "; if that is true, it fails with \"exec format error\""}));
  }
  if (root.diff_ids.size() != manifest.layers.size()) return layer_count_mismatch();
  for (const Descriptor& blob : manifest.layers) {
    if (blob.size.value_or(UINT64_MAX) > kBlobBytesMax)
      return fail(Code::kBadRequest, join({"layer ", blob.digest, " has an invalid size"}));
  }
  image.repository = request_.reference.repository();
  image.blobs = std::move(manifest.layers);
  image.layers = layer_identities(root.diff_ids);
  return {};
}

// A mirror may have the manifest and lack a blob. Later endpoints are asked only with credentials
// that the image's grant covers.
std::vector<RegistrySession*> ImageFetch::blob_sessions() const {
  const Source& first = sources_.front();
  std::vector<RegistrySession*> sessions = {first.session.get()};
  for (const Source& source : sources_) {
    const bool is_covered = source.grant_keys.empty() || (source.grant_keys == first.grant_keys &&
                                                          first.session->has_sent_credential());
    if (is_covered &&
        source.session->endpoint().base.origin() != first.session->endpoint().base.origin())
      sessions.push_back(source.session.get());
  }
  return sessions;
}

uint64_t unpacked_bytes_max(const Descriptor& blob) {
  return std::max(kBombBytesMin, kBombRatio * *blob.size);
}

Result<> record_pull(port::Disk& disk, const StorePaths& paths, const ResolvedImage& image) {
  std::string record;
  for (const std::string& file : image.files())
    record += file + "\n";
  const std::string path = paths.unfinished_pull(image.id);
  if (const Result<std::string> stored = disk.read_file(path); stored && *stored == record)
    return {};
  if (!disk.stat(paths.downloads())) {
    TRY(disk.make_directories(paths.downloads(), 0700));
    TRY(disk.sync_directory(paths.root));
  }
  return disk.replace_file(path, record, 0600);
}

// A download of the whole layer that has begun is resumed.
bool ImageFetch::should_pull_in_part(const ResolvedImage& image,
                                     const std::vector<std::string>& lower,
                                     const ChunkSources& sources) const {
  if (!image.may_pull_in_part(lower.size())) return false;
  const auto begun = disk_.stat(settings_.paths.download(image.blobs[lower.size()].digest));
  if (begun && begun->size > 0) return false;
  return !sources.names.empty() ||
         (sources.site != nullptr && sources.site->offers_other_than(lower)) ||
         disk_.stat(settings_.paths.download(image.partial_file(lower.size(), kChunksSuffix)));
}

Result<std::string> ImageFetch::fetch_layer(const ResolvedImage& image,
                                            const std::vector<std::string>& lower,
                                            const ChunkSources& sources,
                                            PartialOutcome& partial) {
  TRY(space_.require(1));
  TRY(record_pull(disk_, settings_.paths, image));
  if (should_pull_in_part(image, lower, sources)) {
    SpaceGuard space = space_;  // The whole layer may fit where this attempt does not.
    const ImportContext context{disk_, worker_, settings_.paths, space};
    LayerImport import(context, image.layers[lower.size()]);
    const Result<uint64_t> saved =
        PartialPull(context, blob_sessions(), image, lower, sources).unpack(import);
    if (saved) {
      partial.saved_bytes = *saved;
      return import.commit();
    }
    if (is_registry_unreachable(saved.error())) return saved.error();
    partial.has_fallen_back = true;
    LOG(kInfo, "node: cannot pull a layer in part; downloading all of it",
        kv("image", request_.reference.name()), kv("layer", image.blobs[lower.size()].digest),
        kv("error", saved.error().message));
  }
  return fetch_whole_layer(image, lower);
}

Result<std::string> ImageFetch::fetch_whole_layer(const ResolvedImage& image,
                                                  const std::vector<std::string>& lower) {
  const Descriptor& blob = image.blobs[lower.size()];
  const ImportContext context{disk_, worker_, settings_.paths, space_};
  BlobDownload download(context, blob_sessions(), blob, image.blob_bytes(lower.size()));
  LayerImport import(context, image.layers[lower.size()]);
  Result<> unpacked = download.open();
  if (unpacked) unpacked = import.unpack({download, blob.digest, unpacked_bytes_max(blob)}, lower);
  if (!unpacked) {
    Error error = download.failure().value_or(unpacked.error());
    if (is_registry_unreachable(error) || depends_on_credential(error))
      download.keep();
    else
      download.discard();
    return error;
  }
  // A download that is only in the page cache goes first, so that the sync does not write it.
  if (!download.is_on_flash()) download.discard();
  Result<std::string> name = import.commit();
  download.discard();
  return name;
}

}  // namespace coracle::node
