// What people do with the files and folders of a disk, in as many steps of the object layer as it takes. Shared by the disk API,
// WebDAV and share links. `call` was admitted by Disks::open(); paths are those of objects/trees.h. Long operations call
// Call::keep_alive(). References must outlive the tasks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "gateway/objects/layer.h"

namespace gabion::gateway::files {

using objects::Call;
using objects::Entry;
using objects::Failure;
using objects::Layer;
using objects::Outcome;

struct NewFile {
  NewFile() = default;

  std::string path;
  std::optional<std::uint64_t> length;  // absent: it is stored in one piece, of at most 5 GiB
  std::optional<std::string> digest;    // raw; BadDigest if the content has another one
  objects::WriteOptions options;        // without a content type, the name's extension decides
};

// Computes the SHA-256 checksum, and fails at its end with BadDigest unless that is `digest`.
std::unique_ptr<objects::Body> digesting_body(const Layer& layer, objects::ByteSource source, std::optional<std::uint64_t> length,
                                              std::optional<std::string> digest);

// Stores a file and computes its digest.
task<Outcome<metadata::Version>> store_file(const Layer& layer, const Call& call, objects::ByteSource source, NewFile file);

// kNameTaken if a file or folder has the name. `node`: its id; empty for a random one. Missing parents are created, unless
// `if_parent` names the folder that it must be in.
task<Outcome<metadata::Version>> make_folder(const Layer& layer, const Call& call, const std::string& path, std::string node = {},
                                             std::optional<std::string> if_parent = {});

// Makes a folder that only its children imply an object of its own, which can have attributes.
// Does nothing for the root.
task<Outcome<>> make_explicit(const Layer& layer, const Call& call, const std::string& folder);

// Trees::move(), with `keeps_folder`.
task<Outcome<metadata::Version>> move(const Layer& layer, const Call& call, const objects::Move& wanted);

struct DeleteOptions {
  DeleteOptions() = default;

  std::optional<std::uint64_t> if_revision;
  bool recursive = false;  // false: kFolderNotEmpty for a folder with children
  std::string deletion;    // 16 bytes that join it to other deletions as one item of the trash; empty: an item of its own
  // How far the author has seen the disk: see Trees::sequence_at(). Absent: up to the start of the deletion.
  std::optional<std::uint64_t> seen;
};

// Moves a file or folder to the trash, as one item. A folder goes in batches, children first, and stops at the first failure.
// What the author has not seen stays: kStaleRevision if that is the entry itself, and kFolderNotEmpty, after the rest has gone,
// if it is below it. `entry` comes from Trees::find().
task<Outcome<>> remove(const Layer& layer, const Call& call, const Entry& entry, const DeleteOptions& options);

inline constexpr s3::ErrorCode kSourceChanged{"SourceChanged", 409, "The source of the copy has changed meanwhile."};

// For a write in the call's disk that copies or replaces the version: its named key, or the disk's default if it has none.
objects::EncryptionChoice same_named_key(const Layer& layer, const Call& call, const metadata::Version& version);

// Before a move that replaces a file with a named key: encrypts the moved file with it, and makes the move expect the result.
task<Outcome<>> take_over_key(const Layer& layer, const Call& call, const Entry& file, const objects::EncryptionChoice& key,
                              objects::Move& wanted);

// A new file with the content of another, by reference, and with nothing else of it.
task<Outcome<metadata::Version>> copy_content(const Layer& layer, const Call& call, const objects::BucketRef& from,
                                              const Entry& file, const std::string& to, objects::WriteOptions options);

// Copies a file by reference from the disk `from`, which may be that of the call. `version`: an S3 version id; absent for the
// current one. The copy keeps the source's attributes and modification time, except for what `options` has in its `entry`.
// Within a tenant it keeps a named key too.
task<Outcome<metadata::Version>> copy_file(const Layer& layer, const Call& call, const objects::BucketRef& from,
                                           const Entry& file, std::optional<std::string> version, const std::string& to,
                                           objects::WriteOptions options);

// Makes a copy of an earlier version at the path of a live file its current version.
task<Outcome<metadata::Version>> revert(const Layer& layer, const Call& call, const Entry& file,
                                        const objects::ObjectRef& earlier, std::optional<std::uint64_t> if_revision);

// A new folder with the attributes of another and without its children, as a step of `call` in the disk `into`.
task<Outcome<metadata::Version>> copy_folder_itself(const Layer& layer, const Call& call, const objects::BucketRef& into,
                                                    const Entry& folder, const std::string& to, std::string node,
                                                    std::optional<std::string> if_parent);

// Copies a folder with everything below it to a path that is free, and stops at the first failure. Returns the new folder.
task<Outcome<metadata::Version>> copy_folder(const Layer& layer, const Call& call, const objects::BucketRef& from,
                                             const Entry& folder, const std::string& to,
                                             std::optional<std::string> if_parent = {});

// Visits everything below a folder, each folder before its children, with memory for one page a level. `relative` is the path
// below `folder`. Stops at the first failure.
using Visitor = std::function<task<Outcome<>>(const Entry& entry, std::string relative)>;
task<Outcome<>> walk(const Layer& layer, const Call& call, const Entry& folder, const Visitor& visit);

// The disk of the call, as another call or a copy names it.
objects::BucketRef disk_of(const Call& call);

}  // namespace gabion::gateway::files
