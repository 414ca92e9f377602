// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/restore/restored_keys.h"

#include "base/bytes.h"
#include "cluster/key_set.h"

namespace coracle::cluster {

namespace {

using PkiFiles = std::map<std::string, std::string>;

Result<RotationKeys> rotation_in(PkiFiles files) {
  return parse_rotation_keys(files["rotation.json"], {});
}

// During a rotation, that of the CA which is being replaced.
std::string oldest_pin(PkiFiles files) {
  const Result<RotationKeys> both = rotation_in(files);
  return bundle_pins(both ? both->from.ca.certificate_pem : files["ca.crt"]);
}

PkiFiles files_in(const port::FileSet& staged) {
  PkiFiles files;
  for (const port::SavedFile& file : staged.files) {
    if (file.contents) files[file.path.substr(file.path.rfind('/') + 1)] = *file.contents;
  }
  return files;
}

// The files of a server that trusts only the CA with this pin; none if `files` lack its keys.
Result<PkiFiles> files_for(std::string_view pin,
                           const PkiFiles& files,
                           Host host,
                           const std::string& absent_directory) {
  const Result<RotationKeys> both = rotation_in(files);
  if (!both)
    return oldest_pin(files) == pin && check_key_files(files, host.random()) ? files : PkiFiles();
  if (bundle_pins(both->to.ca.certificate_pem) != pin) return PkiFiles();
  port::FileSet staged;
  TRY(save_shared_keys(absent_directory, {both->to, both->chain, {}}, {host.disk(), staged}));
  return files_in(staged);
}

Result<PkiFiles> make_key_files(Host host, const std::string& absent_directory) {
  port::FileSet staged;
  TRY(load_shared_keys(absent_directory, Creation::kMissing, {host.disk(), staged}, host.random(),
                       host.clock().wall()));
  return files_in(staged);
}

Error lacks_newer_keys(const Config& config) {
  return fail(
      Code::kConflict,
      join({"the CA was rotated after this backup, and the former one must not come back. "
            "Copy the directory pki from a former server to ",
            config.data_dir,
            ", or first restore a backup from after the rotation and move its store away; "
            "then run this command again. Otherwise add --new-ca, and afterwards join every "
            "agent again and replace every kubeconfig"}));
}

}  // namespace

// A rotation that was under way is completed: the real one may have been, unknown to this backup.
Result<RestoredKeys> choose_restored_keys(Host host,
                                          const Config& config,
                                          ClusterFiles backup,
                                          std::string_view secrets_keys,
                                          const RevocationMerge& lists) {
  RotationRecord known = lists.rotation;
  const bool was_open = known.is_active() && known.phase != RotationPhase::kFinishing;
  // The last phase runs again in any case, because it renews the tokens that the backup has.
  if (known.phase != RotationPhase::kNone) known.phase = RotationPhase::kFinishing;
  const std::string restored = oldest_pin(backup.pki);
  // The records of release 0.2.0 name only the CA that the last rotation has replaced.
  if (lists.is_rotation_later && !known.has_replaced(restored) && restored != known.new_pin)
    known.former_pins.push_back(restored);
  const bool is_replaced = known.has_replaced(restored);
  if (config.rehearsal || (!is_replaced && !config.new_ca))
    return RestoredKeys{std::move(backup),
                        {},
                        "restored the CAs, the signing keys and the networks: agents and "
                        "kubeconfigs keep working\n"};
  const std::string scratch = config.data_dir + "/restoring/pki";
  PkiFiles files;
  if (const Result<ClusterFiles> device = read_cluster_files(host.disk(), config);
      device && is_replaced)
    files = TRY(files_for(known.new_pin, device->pki, host, scratch));
  if (files.empty() && is_replaced)
    files = TRY(files_for(known.new_pin, backup.pki, host, scratch));
  if (files.empty() && !config.new_ca) return lacks_newer_keys(config);
  std::string report = was_open ? "restored the networks, and completed the rotation of the CA: "
                                  "only agents and kubeconfigs that have the new one keep working"
                                : "restored the networks, and kept the rotation of the CA: agents "
                                  "and the newer kubeconfigs keep working";
  const bool needs_secrets_key = was_open || files.empty();
  if (files.empty()) {
    files = TRY(make_key_files(host, scratch));
    if (!known.old_pin.empty()) known.former_pins.push_back(known.old_pin);
    known.old_pin = is_replaced ? known.new_pin : restored;
    known.new_pin = oldest_pin(files);
    known.phase = RotationPhase::kFinishing;
    report =
        "restored the networks, and created new CAs: on every agent, remove agent.json and join "
        "again, and replace every kubeconfig";
  }
  if (needs_secrets_key) {
    known.secrets_keys_digest = newest_key_digest(secrets_keys);
    report += "; the server will replace the key for Secrets, so export secrets.key again";
  }
  backup.pki = std::move(files);
  return RestoredKeys{std::move(backup), std::move(known), report + "\n"};
}

}  // namespace coracle::cluster
