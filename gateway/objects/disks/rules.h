// Where the rules of the object layer differ on a disk. References must outlive the tasks.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// The part of fill_new_version() for disks: refuses what a disk cannot store, and takes the entry of `options`.
Outcome<> fill_disk_entry(std::string_view path, const metadata::Version& attributes, const WriteOptions& options,
                          metadata::Version& out);
// For Objects::put() of a path that ends with a slash.
Outcome<> prepare_folder(const Backend& backend, const Call& call, const std::string& path, const Body& body,
                         metadata::PutObject& put);

// Whether the caller may let what is at and below `from` get a path at or below `to`, without gaining the right to read or to
// erase its history.
Outcome<> authorize_history_move(const Backend& backend, const Call& call, const std::string& from, const std::string& to);
// The same for a deleted folder that is renamed aside, to a name that is not known yet.
Outcome<> authorize_setting_aside(const Backend& backend, const Call& call, const std::string& folder);

// What the metadata knows a caller's token by.
std::string stored_token(const Call& call, std::string_view token);
// Gives Call::token to a command that adds, moves or deletes one node.
void add_token(const Call& call, metadata::Command& command);
task<Outcome<std::optional<metadata::Version>>> find_token(const Backend& backend, const Call& call, std::string_view token);

// What the outcomes that only disks have mean to the client; InternalError for any other.
Failure disk_refusal(const metadata::CommandResult& result);

task<Outcome<metadata::Version>> rename_on_disk(const Backend& backend, const Call& call, const std::string& from,
                                                const std::string& to, const RenameOptions& options);

// Without surrounding spaces. InvalidArgument for what cannot be the display name of a disk.
Outcome<std::string> checked_title(std::string_view title);

metadata::TreeRequest tree_request(const KnownBucket& disk, metadata::TreeRead read);
// Whether the caller may list the whole disk. `action` is s3:ListBucket or s3:ListBucketVersions.
Outcome<> require_whole_disk(const Backend& backend, const Call& call, std::string_view action);

}  // namespace gabion::gateway::objects
