// SPDX-License-Identifier: GPL-2.0-or-later
// How a server takes the backup of claims from their node. It sends POST /volumes/VOLUME/backup to
// the kubelet port, with the fields of storage/handler/sync_wire.h:
//
//   request:  session, sequence, Step, the step's arguments
//   response: 0 if the step still runs; otherwise 1 and its result
//
// A request with the sequence of the one before is a repetition: it waits for that step, or gets
// its result again. Nothing here holds a key or a credential of the repository.
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle::backup {

inline constexpr std::string_view kBackupRequest = "backup";
inline constexpr std::string_view kArchiveRequest = "archive";
inline constexpr std::string_view kExportErrorRequest = "export-error";
// The reason of each error in a step of a backup. A 404 without it is from a node that has no such
// request.
inline constexpr std::string_view kBackupFailed = "BackupFailed";
inline constexpr std::string_view kMountDepthRequest = "mount-depth";

enum class Step : uint8_t {
  // The longest freeze in milliseconds, and the names of the volumes. The result has, for each, the
  // root tree of its last backup, or zeros, and one byte with Backup::mount_depth.
  kOpen,
  // For each volume, 1 if the repository has all of that tree. The node reads the files while the
  // Pods run.
  kScan,
  // A volume's number. The result is a BlobType and the IDs of further blobs that the repository
  // may lack. There are none at the end.
  kOffer,
  // A volume's number, and one byte for each offered blob: 1 if it is wanted. The result is the
  // next part of a stream of BlobHeaders, each with its blob. It is empty at the end.
  kFetch,
  // The node fixes the instant. The result is the time for which the Pods were frozen in
  // milliseconds, and the root tree of each volume. Offers then begin again.
  kCapture,
  // For each volume, 1 if its snapshot was written. It ends the session.
  kCommit,
};

// Three 32-bit numbers: the blob's place in the offer, its size, and its size after compression,
// which is 0 if it is not compressed. The blob follows.
inline constexpr size_t kBlobHeaderBytes = 12;

inline constexpr size_t kOfferedBlobsMax = 2048;
inline constexpr size_t kFetchBytes = 256 * 1024;
inline constexpr size_t kVolumesPerSessionMax = 32;
inline constexpr size_t kChunkBytesMax = 512 * 1024;
inline constexpr size_t kReplyBytesMax = kFetchBytes + kChunkBytesMax + 4096;

}  // namespace coracle::backup
