// The executor's operations that look at a file's earlier versions. They block.
#include "client/sync/engine/execute/executor.h"
#include "client/sync/engine/git/git_index.h"
#include "common/crypto/digest.h"

namespace gabion::sync {

void Executor::ask_server(const Op& op) {
  ++questions_;
  const Result<> answered = op.type == Op::Type::check_history ? check_history(*op.item, *op.other) : merge_git_index(*op.item);
  if (answered) return;
  failures_.add(*op.item, answered.error());
  tree_.save(*op.item);        // for another pass
  questions_ = kQuestionsMax;  // each might wait for a timeout
}

// A version from S3, Swift or WebDAV may have no digest, so the newest few of the right size are read.
Result<> Executor::check_history(Item file, const Item& node) {
  constexpr int kReadsMax = 5;
  const std::string path = tree_.disk_path(node);
  Local& local = *file.local;
  local.history = History::new_version;
  TRY(std::vector<RemoteNode> history, ports_.feed.history(path));
  for (int reads = 0; RemoteNode & version : history) {
    if (version.id != node.id || version.deleted || version.content == node.remote->content) continue;
    if (version.digest.empty() && version.size == local.stamp.size && version.size <= kVersionBytesMax && reads++ < kReadsMax) {
      const Result<std::string> bytes = ports_.feed.read_version(path, version.revision);
      if (!bytes && bytes.error().code == Errc::unavailable) return bytes.error();
      if (bytes) version.digest = sha256(as_bytes(*bytes));
    }
    if (version.digest != local.digest) continue;
    local.history = History::earlier_version;
    break;
  }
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
  if (const std::optional<Seen> file = tree_.seen(tree_.get(index.key)); file && file->stamp.size <= kVersionBytesMax) {
    TRY(auto reader, ports_.files.open(*file));
    here = staged_entries(GitFile{std::move(reader), file->stamp.size}.read(0, kVersionBytesMax));
    TRY(there, staged_in(index.remote->revision));
    TRY(const std::vector<RemoteNode> history, ports_.feed.history(path));
    if (const auto version = std::ranges::find(history, index.synced->digest, &RemoteNode::digest); version != history.end()) {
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
