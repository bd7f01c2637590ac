// What a Store keeps beside its items. Plain data.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace gabion::sync {

// A folder has one value of each.
enum class Setting {
  cursor,         // of the feed
  is_listed,      // the listing is complete
  is_foreign,     // the server has rejected the cursor, and the merge base is not dropped yet
  is_restored,    // with is_foreign: the cause is a restore
  has_diverged,   // the cursor is from another restore of the same backup
  has_feed_gap,   // the changes since the restore cannot be read
  hides_restore,  // see FeedPage; until the listing is complete
  restore_id,     // of the restore that has created the disk
  lost_cursor,    // has seen lost changes that are still to be sent
  root,           // the identity of the folder's marker
  last_key,
  last_day,        // on which the notes were aged
  remote_deletes,  // the state of a DeleteGuard
  local_deletes,
  approval,             // that is not sent yet
  have_nodes_returned,  // then all approvals so far are spent
  excluded,             // the excluded paths with their nodes
  rule_sources,         // the ignore files above a synced subfolder
  is_top_moved_away,    // that subfolder has gone to another disk
  withholds,            // the next scan withholds what is no longer ignored
  has_withheld,         // it has done so
  only_downloaded,      // local deletions are not to be sent
  only_added,
  conversion,      // the step of a change between plain and on demand
  volume_flushes,  // of an on-demand folder
  is_mount_read_only,
  count,
};

// As they are stored.
inline constexpr auto kSettingNames = std::to_array<std::string_view>(
    {"cursor",          "listed",         "foreign",    "restored",       "diverged",       "feed_gap",       "hides_restore",
     "restore_id",      "lost_cursor",    "root",       "last_key",       "last_day",       "remote_deletes", "local_deletes",
     "approval",        "nodes_returned", "excluded",   "rule_sources",   "top_moved_away", "withholds",      "has_withheld",
     "only_downloaded", "only_added",     "conversion", "volume_flushes", "mount_read_only"});
static_assert(kSettingNames.size() == static_cast<std::size_t>(Setting::count));

// The kinds of records that have a key, and expire. The values are stored.
enum class Note : std::uint8_t {
  used_approval,      // by the approval's digest: how many deletions it has allowed here
  replaced_disk,      // by restore id
  lost_version,       // by digest: the label of its conflict copy
  version_to_resend,  // by digest
  left_out_version,   // by digest and path: the copy of the folder in which the user may bring it back
  restored_rules,     // by the key of an ignore file: the digest of the rules that a restore replaces
};

// Only the days on which the client runs count, so a wrong clock cannot end a note early.
inline constexpr std::int64_t kNoteDays = 400;

}  // namespace gabion::sync
