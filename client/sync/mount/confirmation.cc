#include "client/sync/mount/confirmation.h"

#include <algorithm>

#include "client/sync/remote/account.h"

namespace gabion::sync::mount {

// A disk that was put back or made again refuses the cursor.
Result<> confirm_disk(const Result<remote::Server>& server, const std::string& disk, Store& store, const Clock& clock) {
  constexpr int kPagesMax = 10;
  if (!server) return server.error();
  const auto deletes_file = [&](const RemoteNode& node) {
    const ItemPtr item = node.deleted ? store.with_id(node.id) : nullptr;
    return item && item->local;
  };
  remote::Account account(*server, clock);
  std::string cursor = store.setting(Setting::cursor);
  for (int pages = 0; pages < kPagesMax && store.flag(Setting::is_listed); ++pages) {
    TRY(const FeedPage page, account.changes(disk, cursor));
    if (page.refusal != FeedPage::Refusal::none || std::ranges::any_of(page.changes, deletes_file)) break;
    if (!page.more) return {};
    cursor = page.cursor;
  }
  return Error(Errc::unavailable, "The folder is not in sync with the disk as it is now.");
}

}  // namespace gabion::sync::mount
