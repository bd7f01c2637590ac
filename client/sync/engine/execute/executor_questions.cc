// The executor's operations that look at a file's earlier versions. They block.
#include "client/sync/engine/execute/executor.h"
#include "client/sync/engine/git/git_index.h"
#include "client/sync/source.h"

namespace gabion::sync {
namespace {

constexpr std::uint64_t kGitIndexBytesMax = 4 * MiB;  // see Feed::read_version()

// Null if the node's history lacks it. A version from S3 may have no digest.
const RemoteNode* find_version(const std::vector<RemoteNode>& history, const std::string& node, const std::string& digest,
                               const Stamp& stamp) {
  const auto found = std::ranges::find_if(history, [&](const RemoteNode& version) {
    if (version.id != node || version.deleted) return false;
    if (!version.digest.empty() && !is_stand_in(digest)) return version.digest == digest;
    return version.size == stamp.size && version.attributes.mtime_ns == stamp.attributes.mtime_ns;
  });
  return found == history.end() ? nullptr : &*found;
}

}  // namespace

void Executor::ask_server(const Op& op) {
  ++questions_;
  const Result<> answered = op.type == Op::Type::check_history ? check_history(*op.item, *op.other) : merge_git_index(*op.item);
  if (answered) return;
  failures_.add(*op.item, answered.error());
  tree_.save(*op.item);        // for another pass
  questions_ = kQuestionsMax;  // each might wait for a timeout
}

Result<> Executor::check_history(Item file, const Item& node) {
  TRY(const std::vector<RemoteNode> history, ports_.feed.history(tree_.disk_path(node)));
  const bool is_known = find_version(history, node.id, file.local->digest, file.local->stamp) != nullptr;
  file.local->history = is_known ? History::earlier_version : History::new_version;
  tree_.save(std::move(file));
  return {};
}

// Both sides have rewritten the index. One that has staged nothing new becomes the merge base, so the other wins.
Result<> Executor::merge_git_index(Item index) {
  const std::string path = tree_.disk_path(index);
  const auto staged_in = [&](const std::string& revision) -> Result<std::optional<std::string>> {
    const Result<std::string> bytes = ports_.feed.read_version(path, revision);
    if (!bytes && bytes.error().code == Errc::unavailable) return bytes.error();
    return bytes ? staged_entries(*bytes) : std::nullopt;
  };
  std::optional<std::string> base, there, here;
  if (const std::optional<Seen> file = tree_.seen(tree_.get(index.key)); file && file->stamp.size <= kGitIndexBytesMax) {
    TRY(auto reader, ports_.files.open(*file));
    here = staged_entries(GitFile{std::move(reader), file->stamp.size}.read(0, kGitIndexBytesMax));
    TRY(there, staged_in(index.remote->revision));
    TRY(const std::vector<RemoteNode> history, ports_.feed.history(path));
    if (const RemoteNode* version = find_version(history, index.id, index.synced->digest, {})) {
      TRY(base, staged_in(version->revision));
    }
  }
  if (here && (here == base || here == there)) {
    index.synced->digest = index.local->digest;
  } else if (there && there == base) {
    const Remote& remote = *index.remote;
    index.synced = Synced{index.synced->place, remote.content, remote.digest, remote.attributes, index.synced->local_attributes};
  } else {
    unsync(std::move(index));
    return {};
  }
  tree_.save(std::move(index));
  return {};
}

}  // namespace gabion::sync
