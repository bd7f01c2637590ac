#include "gateway/links/zip_download.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "common/text.h"
#include "gateway/links/links.h"
#include "gateway/links/names.h"
#include "gateway/links/subtree.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kZipItemOverhead = 512;  // an Item, its place among its siblings, and its part of the directory
constexpr std::size_t kZipPendingMax = 64 * KiB;

// The names in one folder of an archive, which differ also where case does not count.
class SiblingNames {
 public:
  std::string choose(std::string_view wanted) {
    std::string portable = portable_name(wanted);
    std::size_t& uses = uses_[to_lower(portable)];
    if (++uses == 1) return portable;
    for (;; ++uses) {
      std::string name = tagged_name(portable, std::to_string(uses));
      if (uses_.try_emplace(to_lower(name), 1).second) return name;
    }
  }

 private:
  std::unordered_map<std::string, std::size_t> uses_;
};

}  // namespace

bool ZipBudget::take(std::size_t bytes) {
  if (used_.fetch_add(bytes) + bytes <= kBytes) return true;
  give_back(bytes);
  return false;
}

Outcome<> ZipDownload::add(const objects::Entry& entry, std::string name) {
  const std::size_t name_bytes = std::max(name.size(), entry.path().size());
  name_bytes_ += name_bytes;
  if (items_.size() > kZipEntriesMax || name_bytes_ > kZipNameBytesMax) return Failure(kZipTooLarge);
  memory_ += kZipItemOverhead + 3 * name_bytes;
  if (memory_ > taken_ + ZipBudget::kUncountedBytes) {
    if (!budget_.take(MiB)) return Failure(s3::kSlowDown);
    taken_ += MiB;
  }
  const metadata::NodeState& state = entry.state();
  Item& item = items_.emplace_back();
  item.node = state.node();
  item.parent = state.parent();
  item.path = entry.path();
  item.revision = state.revision();
  item.entry.name = std::move(name);
  if (is_folder(entry)) item.entry.name += '/';
  item.entry.mtime_ns = entry.path().empty() ? static_cast<std::int64_t>(layer_.clock().wall() * 1000) : state.mtime_ns();
  item.entry.mode = state.mode();
  return {};
}

// Unlike files::walk(), this fails if a folder has moved since its parent was listed.
task<Outcome<>> ZipDownload::add_children(const Item& folder) {
  SiblingNames names;
  objects::PageQuery query;
  do {
    auto page = co_await list_in_place(layer_, call_, folder.node, folder.parent, folder.path, query);
    if (!page) {
      const s3::ErrorCode* const code = page.error().code;
      const bool is_left_out = code == &s3::kNoSuchKey || (code == &s3::kAccessDenied && unreadable_ == Unreadable::leave_out);
      if (is_left_out && &folder != &items_.front()) break;
      co_return page.error();
    }
    for (const objects::Entry& child : page->entries) {
      if (&folder == &items_.front() && !selected_.empty() && !selected_.contains(child.state().name())) continue;
      if (is_folder(child) || layer_.objects.allows(call_, "s3:GetObject", child.path(), &child.version())) {
        CO_CHECK(add(child, folder.entry.name + names.choose(child.state().name())));
      } else if (unreadable_ == Unreadable::fail) {
        co_return Failure(s3::kAccessDenied, "The caller may not read " + child.path());
      }
    }
    query.token = std::move(page->next);
  } while (!query.token.empty());
  co_return Outcome<>();
}

void ZipDownload::select(std::string_view names) {
  for (const std::string_view name : split(names, '/')) selected_.emplace(name);
}

task<Outcome<>> ZipDownload::prepare(objects::Entry folder, std::string top) {
  top_ = std::move(top);
  if (!is_folder(folder)) co_return Failure(s3::kInvalidArgument, "Only a folder can be downloaded as a zip.");
  CO_CHECK(add(folder, portable_name(name_of(call_, folder))));
  CO_CHECK(co_await add_children(items_.front()));
  if (items_.size() <= selected_.size()) co_return Failure(s3::kNoSuchKey, "A selected file or folder does not exist.");
  // The loop appends to `items_`, which keeps references valid, but not iterators.
  std::size_t next = 1;
  while (next < items_.size()) {
    const Item& item = items_[next++];
    if (item.entry.name.ends_with('/')) CO_CHECK(co_await add_children(item));
  }
  call_.state.page_memory.release();  // the download may take hours, and has its own budget
  co_return Outcome<>();
}

// Absent if the file is no longer in the folder.
task<Outcome<std::optional<objects::OpenObject>>> ZipDownload::open(Item& file) {
  for (int attempt = 0; attempt < kReadAttempts; ++attempt) {
    auto opened = co_await open_in_place(layer_, call_, file.node, file.revision, file.path);
    if (opened) co_return std::optional(*std::move(opened));
    if (opened.error().code != &kMovedMeanwhile) co_return opened.error();
    const auto found = co_await find_node_below(layer_, call_, items_.front().node, file.node);
    // If the whole folder is gone or out of reach, the archive must not look complete.
    CO_CHECK(co_await find_node_below(layer_, call_, top_, items_.front().node));
    if (found) {
      file.path = found->path();
      file.revision = found->state().revision();
      file.entry.mtime_ns = found->state().mtime_ns();
    } else if (found.error().code == &s3::kNoSuchKey) {
      co_return std::optional<objects::OpenObject>();
    } else if (found.error().code != &kMovedMeanwhile) {
      co_return found.error();
    }
  }
  co_return Failure(kMovedMeanwhile);
}

task<Outcome<>> ZipDownload::flush(Sender& sender) {
  if (pending_.empty()) co_return Outcome<>();
  CO_CHECK(co_await sender.write(Bytes::unowned(as_bytes(pending_))));
  pending_.clear();
  co_return Outcome<>();
}

task<Outcome<>> ZipDownload::send_file(Sender& sender, Item& file) {
  CO_CHECK(co_await sender.confirm());
  CO_TRY(auto object, co_await open(file));
  if (!object) co_return Outcome<>();
  last_path_ = file.path;
  *last_version_.mutable_tags() = object->version().tags();
  const objects::ByteRange range(0, object->version().size());
  file.entry.size = range.length;
  pending_ += writer_.begin_entry(std::move(file.entry));
  std::unique_ptr<objects::Reader> reader;
  if (range.length != 0) {
    CO_TRY(reader, co_await layer_.objects.read_once(call_, *object, range));
  }
  for (std::uint64_t left = range.length; left > 0;) {
    CO_TRY(const Bytes piece, co_await reader->next());
    if (piece.empty() || piece.size() > left) co_return Failure(s3::kInternalError);
    left -= piece.size();
    for (ByteView rest = piece.view(); !rest.empty();) {
      const ByteView slice = rest.first(std::min(rest.size(), kZipPendingMax));
      rest = rest.subspan(slice.size());
      writer_.add(slice, pending_);
      if (pending_.size() >= kZipPendingMax) CO_CHECK(co_await flush(sender));
    }
  }
  pending_ += writer_.end_entry();
  co_return Outcome<>();
}

task<Outcome<>> ZipDownload::recheck(const Sender::Recheck& renew_rights) {
  CO_CHECK(co_await renew_rights());
  if (last_path_.empty() || layer_.objects.allows(call_, "s3:GetObject", last_path_, &last_version_)) co_return Outcome<>();
  co_return Failure(s3::kAccessDenied);
}

task<Outcome<>> ZipDownload::send(Sender::Recheck renew_rights) {
  http::Exchange& exchange = call_.exchange;
  std::string name = items_.front().entry.name;
  name.replace(name.size() - 1, 1, ".zip");
  set_content_headers(exchange, name, {});
  if (!co_await exchange.begin_chunked(200)) co_return Failure(kClientGone);
  if (call_.head.method != "HEAD") {
    Sender sender(exchange, layer_.clock(), [this, &renew_rights] { return recheck(renew_rights); });
    for (Item& item : items_) {
      if (item.entry.name.ends_with('/')) {
        pending_ += writer_.begin_entry(std::move(item.entry));
        pending_ += writer_.end_entry();
      } else {
        CO_CHECK(co_await send_file(sender, item));
      }
      if (pending_.size() >= kZipPendingMax) CO_CHECK(co_await flush(sender));
    }
    CO_CHECK(co_await flush(sender));
    pending_ = writer_.finish();
    CO_CHECK(co_await flush(sender));
  }
  if (!co_await exchange.end_chunked()) co_return Failure(kClientGone);
  co_return Outcome<>();
}

}  // namespace gabion::gateway::links
