// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/key_set.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/damaged_file.h"
#include "pki/bundle.h"
#include "pki/integrity.h"
#include "pki/join_token.h"

namespace coracle::cluster {

namespace {

constexpr Duration kDay = seconds(86'400);
constexpr Duration kAuthorityLife = kDay * (30 * 365);
constexpr size_t kCrossCertificatesMax = 3;
constexpr std::string_view kRotationFile = "/rotation.json";
constexpr std::string_view kChainFile = "/ca-chain.json";
constexpr std::string_view kTokenKeyFile = "/service-account.key";
constexpr std::string_view kRemedy =
    "copy it from another server, or `coracle restore` a backup; as a last resort --new-ca creates "
    "a new one, which invalidates all credentials issued with the old one";

struct Directory {
  const std::string& path;
  Creation creation;
  KeyStorage storage;
  port::Random& random;
  Wall now;
};

Result<> put_set(KeyStorage storage, const std::string& directory, const KeySet& keys) {
  TRY(save_pair(storage, directory + "/ca", keys.ca));
  TRY(save_pair(storage, directory + "/peer-ca", keys.peer_ca));
  return storage.put(join({directory, kTokenKeyFile}), keys.service_account_key);
}

std::string pem_body(std::string_view text) {
  std::string encoded;
  for (const std::string_view line : split(text, '\n'))
    encoded += line.starts_with("-----") ? "" : trim(line);
  return encoded;
}

// Secrets' keys are wrapped with the exact text of a key, so bytes that no parser reads count, too.
Result<> check_pem(const std::string& path, const std::string& text) {
  if (text.empty()) return damaged_file(path, "it is empty", kRemedy);
  const bool is_one_block = text.rfind("-----BEGIN") == 0;
  if (!trim(text).ends_with("-----") || text.find_first_of("\v\f") != std::string::npos ||
      (is_one_block && !from_base64(pem_body(text))))
    return damaged_file(path, "it is not complete PEM text", kRemedy);
  return {};
}

Result<> check_key_text(const std::string& path, const std::string& key, port::Random& random) {
  TRY(check_pem(path, key));
  if (pki::check_key(key, random)) return {};
  return damaged_file(path, "it is not a valid EC P-256 key", kRemedy);
}

// `path` is without .crt and .key.
Result<> check_authority(const std::string& path,
                         const pki::KeyAndCertificate& pair,
                         port::Random& random) {
  const std::string file = path + ".crt";
  TRY(check_pem(file, pair.certificate_pem));
  const Result<std::string> certified = pki::certificate_public_key(pair.certificate_pem);
  if (!certified) return damaged_file(file, "it is not a certificate", kRemedy);
  // A CA that the operator supplied may be signed by another one; ours have this name twice.
  const std::string der = from_base64(pem_body(pair.certificate_pem)).value_or("");
  const bool is_ours = der.find("coracle-") != std::string::npos;
  if (is_ours && !pki::check_signature(pair.certificate_pem, pair.certificate_pem))
    return damaged_file(file, "its signature is invalid", kRemedy);
  TRY(check_key_text(path + ".key", pair.key_pem, random));
  if (TRY(pki::public_key_pem(pair.key_pem, random)) == *certified) return {};
  return damaged_file(path + ".key", join({"it does not match ", file}), kRemedy);
}

Result<std::string> read_required(KeyStorage storage, const std::string& path) {
  Result<std::string> text = storage.read_file(path);
  if (!text && text.error().code == Code::kNotFound)
    return fail(Code::kNotFound, join({path, " is missing; ", kRemedy}));
  if (!text) return fail(text.error().code, join({text.error().message, "; ", kRemedy}));
  return text;
}

Result<std::string> read_key(const Directory& in, const std::string& path) {
  std::string key = TRY(read_required(in.storage, path));
  TRY(check_key_text(path, key, in.random));
  return key;
}

Result<pki::KeyAndCertificate> read_authority(const Directory& in, const std::string& path) {
  pki::KeyAndCertificate pair;
  pair.certificate_pem = TRY(read_required(in.storage, path + ".crt"));
  pair.key_pem = TRY(read_required(in.storage, path + ".key"));
  TRY(check_authority(path, pair, in.random));
  return pair;
}

bool may_create(const Directory& in, const Error& why) {
  if (in.creation == Creation::kMissingOrDamaged && why.code == Code::kCorrupt) return true;
  return in.creation != Creation::kNothing && why.code == Code::kNotFound;
}

pki::CertificateOptions authority_options(std::string common_name, Wall now) {
  pki::CertificateOptions options;
  options.common_name = std::move(common_name);
  options.usage = pki::Usage::kAuthority;
  options.not_before = Wall{};  // also valid if `now` turns out to have been ahead
  options.not_after = now + kAuthorityLife;
  return options;
}

// Clients look an issuer up by its name, so no two CAs have the same one.
Result<pki::KeyAndCertificate> make_authority(std::string_view name,
                                              port::Random& random,
                                              Wall now) {
  char suffix[4];
  random.fill(suffix, sizeof suffix);
  const std::string common_name = join(
      {"coracle-", name, "@", std::to_string(now.seconds()), "-", hex({suffix, sizeof suffix})});
  return pki::self_signed(authority_options(common_name, now), random);
}

// After two thirds of its life a CA certifies itself again, with the same name and key: what it has
// signed is valid under both certificates. Each server does so by itself.
Result<pki::KeyAndCertificate> renewed(const Directory& in,
                                       pki::KeyAndCertificate own,
                                       const std::string& path) {
  const pki::CertificateFacts facts = TRY(pki::read_certificate(own.certificate_pem));
  const bool has_begun = facts.not_before <= in.now;  // release 0.1.0 backdated by ten years only
  if (has_begun && facts.not_after - in.now > Duration{kAuthorityLife.ns / 3}) return own;
  pki::CertificateOptions options = authority_options(facts.common_name, in.now);
  options.not_after = std::max(options.not_after, facts.not_after);
  const std::string public_key = TRY(pki::public_key_pem(own.key_pem, in.random));
  own.certificate_pem = TRY(pki::certify(options, public_key, own, in.random));
  if (const Result<> saved = save_pair(in.storage, path, own); !saved)
    LOG(kError, "daemon: cannot save the certificate", kv("path", path),
        kv("error", saved.error().message));
  LOG(kInfo, "daemon: cluster CA renewed", kv("path", path),
      kv("until", rfc3339(options.not_after)));
  return own;
}

Result<pki::KeyAndCertificate> load_authority(const Directory& in, std::string_view name) {
  const std::string path = join({in.path, "/", name});
  Result<pki::KeyAndCertificate> stored = read_authority(in, path);
  if (stored) return renewed(in, std::move(*stored), path);
  if (!may_create(in, stored.error())) return stored;
  pki::KeyAndCertificate made = TRY(make_authority(name, in.random, in.now));
  TRY(save_pair(in.storage, path, made));
  LOG(kInfo, "daemon: cluster CA created", kv("path", path));
  return made;
}

Result<std::string> load_token_key(const Directory& in) {
  const std::string path = join({in.path, kTokenKeyFile});
  Result<std::string> stored = read_key(in, path);
  if (stored || !may_create(in, stored.error())) return stored;
  std::string made = TRY(pki::make_key(in.random));
  TRY(in.storage.put(path, made));
  return made;
}

// Only clients that still hold an earlier CA need the chain, so the server goes on without it.
std::string load_chain(const Directory& in, const KeySet& keys) {
  const std::string path = join({in.path, kChainFile});
  const Result<std::string> text = in.storage.read_file(path);
  if (!text) return {};
  json::Tree tree;
  const Result<json::Node> file =
      parse_checked_file(tree, *text, path, "copy it from another server, or remove it");
  if (!file)
    LOG(kWarn, "cluster: cannot serve clients that trust only an earlier CA",
        kv("error", file.error().message));
  const std::string_view chain = file ? (*file)["chain"].string() : "";
  const std::string pins = bundle_pins(chain);
  return pins.starts_with(bundle_pins(keys.ca.certificate_pem)) ? std::string(chain) : "";
}

void write_set(json::Node to, const KeySet& keys) {
  to.set("ca.key", keys.ca.key_pem);
  to.set("ca.crt", keys.ca.certificate_pem);
  to.set("peer-ca.key", keys.peer_ca.key_pem);
  to.set("peer-ca.crt", keys.peer_ca.certificate_pem);
  to.set("service-account.key", keys.service_account_key);
}

KeySet read_set(json::Node from) {
  const auto text = [&](std::string_view name) { return std::string(from[name].string()); };
  return {{text("ca.key"), text("ca.crt")},
          {text("peer-ca.key"), text("peer-ca.crt")},
          text("service-account.key")};
}

}  // namespace

std::string RotationKeys::text() const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  write_set(root.object("from"), from);
  write_set(root.object("to"), to);
  root.set("chain", chain);
  root.set("switched", switched);
  return json::write_checked(root);
}

Result<RotationKeys> parse_rotation_keys(std::string_view text, std::string_view path) {
  constexpr std::string_view kCopy =
      "copy it from another server; if there is none, remove it and run `coracle certificate "
      "rotate-ca` again";
  json::Tree tree;
  const json::Node root = TRY(parse_checked_file(tree, text, path, kCopy));
  RotationKeys keys{read_set(root["from"]), read_set(root["to"]),
                    std::string(root["chain"].string()), root["switched"].boolean()};
  if (keys.from.ca.key_pem.empty() || keys.to.ca.key_pem.empty())
    return damaged_file(path, "it contains no keys", kCopy);
  return keys;
}

Result<SharedKeys> load_shared_keys(const std::string& directory,
                                    Creation creation,
                                    KeyStorage storage,
                                    port::Random& random,
                                    Wall now) {
  const Directory in{directory, creation, storage, random, now};
  const std::string path = join({directory, kRotationFile});
  const Result<std::string> text = storage.read_file(path);
  if (!text && text.error().code != Code::kNotFound) return text.error();
  SharedKeys keys;
  if (text) {
    keys.rotation = TRY(parse_rotation_keys(*text, path));
    keys.current = keys.rotation->switched ? keys.rotation->to : keys.rotation->from;
    if (const Result<> saved = put_set(storage, directory, keys.current); !saved)
      LOG(kError, "cluster: cannot write the current keys", kv("error", saved.error().message));
  } else {
    keys.current.ca = TRY(load_authority(in, "ca"));
    keys.current.peer_ca = TRY(load_authority(in, "peer-ca"));
    keys.current.service_account_key = TRY(load_token_key(in));
  }
  keys.chain =
      text && keys.rotation->switched ? keys.rotation->chain : load_chain(in, keys.current);
  return keys;
}

Result<> check_key_files(const std::map<std::string, std::string>& files, port::Random& random) {
  const auto text = [&](const std::string& name) {
    const auto found = files.find(name);
    return found == files.end() ? std::string() : found->second;
  };
  if (files.contains("rotation.json")) {
    TRY(parse_rotation_keys(text("rotation.json"), "rotation.json"));
    return {};
  }
  for (const std::string name : {"ca", "peer-ca"})
    TRY(check_authority(name, {text(name + ".key"), text(name + ".crt")}, random));
  return check_key_text("service-account.key", text("service-account.key"), random);
}

Result<> save_pair(KeyStorage storage,
                   const std::string& path,
                   const pki::KeyAndCertificate& pair) {
  TRY(storage.put(path + ".key", pair.key_pem));
  return storage.put(path + ".crt", pair.certificate_pem);
}

Result<> save_shared_keys(const std::string& directory,
                          const SharedKeys& keys,
                          KeyStorage storage) {
  TRY(put_set(storage, directory, keys.current));
  if (!keys.chain.empty()) {
    json::Tree tree;
    tree.make_object().set("chain", keys.chain);
    TRY(storage.put(join({directory, kChainFile}), json::write_checked(tree.root())));
  }
  if (keys.rotation) return save_rotation_keys(directory, *keys.rotation, storage);
  return storage.remove(join({directory, kRotationFile}));
}

Result<RotationKeys> make_rotation_keys(const SharedKeys& present, port::Random& random, Wall now) {
  RotationKeys keys;
  keys.from = present.current;
  keys.to.ca = TRY(make_authority("ca", random, now));
  keys.to.peer_ca = TRY(make_authority("peer-ca", random, now));
  keys.to.service_account_key = TRY(pki::make_key(random));
  const pki::CertificateFacts facts = TRY(pki::read_certificate(keys.to.ca.certificate_pem));
  const std::string public_key = TRY(pki::certificate_public_key(keys.to.ca.certificate_pem));
  keys.chain = TRY(
      pki::certify(authority_options(facts.common_name, now), public_key, keys.from.ca, random));
  const std::vector<std::string_view> earlier = pki::split_bundle(present.chain);
  for (size_t at = 0; at < earlier.size() && at + 1 < kCrossCertificatesMax; ++at)
    keys.chain += earlier[at];
  return keys;
}

Result<> save_rotation_keys(const std::string& directory,
                            const RotationKeys& keys,
                            KeyStorage storage) {
  return storage.put(join({directory, kRotationFile}), keys.text());
}

std::string bundle_pins(std::string_view bundle) {
  std::string pins;
  for (const std::string_view certificate : pki::split_bundle(bundle)) {
    const Result<std::string> pin = pki::authority_pin(certificate);
    pins += join({pins.empty() ? "" : ",", pin ? std::string_view(*pin) : "?"});
  }
  return pins;
}

}  // namespace coracle::cluster
