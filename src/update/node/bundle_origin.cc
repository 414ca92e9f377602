// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/bundle_origin.h"

#include "base/bytes.h"
#include "image/node/registry/blob_download.h"

namespace coracle::node {
namespace {

constexpr size_t kArtifactManifestBytesMax = size_t{256} * 1024;

// It uses GET, because a signed URL is valid for only one method.
Result<uint64_t> size_at_url(RegistrySession& session, std::string_view url) {
  const http::ResponseHead head = TRY(session.request_foreign(url, {{"Range", "bytes=0-0"}}));
  session.disconnect();
  // BusyBox labels every partial response as HTML, and a portal does not answer with a part.
  if (head.status != 206 && head.header("content-type").starts_with("text/html"))
    return fail(Code::kUnavailable, "the response is a web page; check for a captive portal");
  const std::string_view total =
      head.header(head.status == 206 ? "content-range" : "content-length");
  if (const auto size = parse_unsigned(total.substr(total.find('/') + 1))) return *size;
  return fail(Code::kUnavailable, "the server does not state the file's size");
}

Result<uint64_t> size_in_artifact(RegistrySession& session,
                                  std::string_view version,
                                  std::string_view digest) {
  const http::ResponseHead head =
      TRY(session.request("GET", join({"manifests/", version}),
                          {{"Accept", "application/vnd.oci.image.manifest.v1+json, */*"}}));
  return find_bundle_layer(TRY(session.read_document(head, kArtifactManifestBytesMax)), digest);
}

// `name` is the tag or digest of the artifact. For an endpoint without a repository it is the URL.
Result<> fetch_bundle_at(BundleFile& file,
                         const RegistryContext& context,
                         const RegistryEndpoint& endpoint,
                         std::string_view name) {
  const bool is_url = endpoint.repository.empty();
  const RegistryHost* host = context.config.host(endpoint.base);
  if (host == nullptr && !is_url) host = context.config.wildcard_host();
  RegistrySession session(context, endpoint, host != nullptr ? host->credential : Credential());
  const uint64_t size =
      TRY(is_url ? size_at_url(session, name) : size_in_artifact(session, name, file.digest()));
  Descriptor blob;
  blob.size = size;
  if (is_url)
    blob.urls.emplace_back(name);
  else
    blob.digest = file.digest();
  BlobDownload download(file.context(), {&session}, std::move(blob), 0);
  download.start_at(TRY(file.reserve(size)));
  return file.complete(download);
}

}  // namespace

Result<uint64_t> find_bundle_layer(std::string_view manifest, std::string_view digest) {
  json::Tree tree;
  if (!tree.parse(manifest)) return fail(Code::kUnavailable, "the manifest is not JSON");
  for (const json::Node layer : tree.root()["layers"]) {
    if (layer["digest"].string() == digest && layer["size"].integer() > 0)
      return static_cast<uint64_t>(layer["size"].integer());
  }
  return fail(Code::kNotFound,
              "the artifact has no layer with the plan's digest, which must be that of the file");
}

Result<> fetch_bundle_from_origin(BundleFile& file,
                                  std::string_view source,
                                  const RegistryAccess& access,
                                  Wall now) {
  port::Disk& disk = file.context().disk;
  port::JobContext& worker = file.context().worker;
  const Result<RegistryConfig> config = RegistryConfig::read(disk, access.config_path);
  if (!config) return fail(Code::kUnavailable, config.error().message);
  const RegistryContext context{disk, worker, access, *config, now, worker.now()};
  if (source.find("://") != std::string_view::npos) {
    RegistryEndpoint endpoint;
    endpoint.base = TRY(http::parse_url(source));
    return fetch_bundle_at(file, context, endpoint, source);
  }
  const api::ImageReference reference = TRY(api::parse_image_reference(source));
  const std::string_view version = reference.digest.empty() ? reference.tag : reference.digest;
  Error all = fail(Code::kUnavailable, {});
  for (const RegistryEndpoint& endpoint : TRY(config->endpoints(reference))) {
    const Result<> fetched =
        fetch_bundle_at(file, context, endpoint, version.empty() ? "latest" : version);
    if (fetched) return {};
    if (fetched.error().code == Code::kInvalid) all.code = Code::kInvalid;
    all.message += join(
        {all.message.empty() ? "" : "; ", endpoint.base.origin(), ": ", fetched.error().message});
  }
  return all;
}

}  // namespace coracle::node
