#include "client/sync/mount/pin_fetcher.h"

#include <algorithm>
#include <thread>

#include "client/sync/jobs.h"
#include "client/sync/names.h"

namespace gabion::sync::mount {
namespace {

constexpr Duration kPassInterval = std::chrono::seconds(15);
constexpr Duration kPausePerFailure = std::chrono::milliseconds(2);  // so that many cost little while the server is away
constexpr std::size_t kFailuresListed = 100;
constexpr std::size_t kFilesTogether = 100;
constexpr std::size_t kBulkThreadsMax = 4;  // for batches and large files

bool fits_batch(const Row& row) {
  return row.size <= kBatchDownloadBytesMax && row.block_bytes == 0 && row.backing == Backing::server &&
         !is_stand_in(row.source.digest);
}

}  // namespace

bool PinFetcher::is_behind() const { return catalog_.total(Shelf::wanted).items != 0 && served_ != requests(); }

Problems PinFetcher::failures() const { return catalog_.total(Shelf::wanted).items == 0 ? Problems() : last_.failures; }

QueueSize PinFetcher::lacking_room() const { return catalog_.total(Shelf::wanted).items == 0 ? QueueSize() : last_.lacking_room; }

std::optional<Row> PinFetcher::wanted(Inode inode) {
  std::optional<Row> row = catalog_.get(inode);
  return is_enabled_ && row && row->shelf() == Shelf::wanted ? row : std::nullopt;
}

void PinFetcher::fetch(Volume::Lock& lock, Inode inode, Findings& findings) {
  const std::optional<Row> row = wanted(inode);
  if (!row) return;
  Waiter waiter;
  waiter.is_cancelled = [&] {
    const Volume::Lock held = volume_.lock();
    return !wanted(inode);
  };
  Result<> fetched = volume_.acquire(*row, Volume::Use::read);
  if (fetched) {
    const std::uint64_t bytes = row->size - std::min(row->size, row->block_bytes);
    fetched = volume_.make_room_for_download(arriving_bytes_ += bytes);
    if (fetched) fetched = volume_.make_local(lock, inode, &waiter);
    arriving_bytes_ -= bytes;
    volume_.release(inode, Volume::Use::read);
  }
  const std::optional<Row> missing = wanted(inode);
  if (fetched || !missing) return;
  if (missing->backing == Backing::withheld && fetched.error().code == Errc::not_found) {
    volume_.note_change(missing->parent);
    return volume_.set_aside(*missing, join_path(kLostFolder, catalog_.path_of(*missing)));
  }
  auto& [failures, lacking_room] = findings;
  if (fetched.error().code == Errc::exhausted) lacking_room = {lacking_room.items + 1, lacking_room.bytes + row->size};
  if (failures.count++ >= kFailuresListed) return;
  failures.first.push_back({catalog_.path_of(*row), "It is not on this computer yet. " + fetched.error().message});
}

void PinFetcher::distribute(Volume::Lock& lock, std::size_t threads, std::size_t together, bool (*chosen)(const Row&),
                            const std::function<void(Volume::Lock&, const std::vector<Row>&)>& work) {
  std::vector<Row> page(1);
  std::size_t next = 1;
  const auto serve = [&] {
    for (std::vector<Row> rows;;) {
      Volume::Lock held = volume_.lock();
      if (!is_enabled_ || (page.empty() && rows.empty())) return;
      for (; next < page.size() && rows.size() < together; ++next) {
        if (chosen(page[next])) rows.push_back(page[next]);
      }
      if (rows.size() == together || page.empty()) {
        work(held, std::exchange(rows, {}));
      } else {
        page = catalog_.shelved(Shelf::wanted, page.back());
        next = 0;
      }
    }
  };
  lock.unlock();
  {
    std::vector<std::jthread> others(threads - 1);
    for (std::jthread& thread : others) thread = std::jthread(serve);
    serve();
  }
  lock.lock();
}

void PinFetcher::run_if_due(Volume::Lock& lock) {
  if (!is_enabled_ || catalog_.total(Shelf::wanted).items == 0 || (!is_behind() && volume_.clock().now() < repeat_at_)) return;
  const std::uint64_t serving = requests();
  Findings findings;
  const std::size_t bulk_threads = std::min(threads_, kBulkThreadsMax);
  const auto fetch_batch = [&](Volume::Lock& held, const std::vector<Row>& rows) { volume_.make_local_together(held, rows); };
  const auto fetch_one = [&](Volume::Lock& held, const std::vector<Row>& rows) { fetch(held, rows.front().inode, findings); };
  distribute(lock, bulk_threads, kFilesTogether, fits_batch, fetch_batch);
  distribute(lock, threads_, 1, [](const Row& row) { return row.size <= kSmallFileMax; }, fetch_one);
  distribute(lock, bulk_threads, 1, [](const Row& row) { return row.size > kSmallFileMax; }, fetch_one);
  if (!is_enabled_ || !volume_.flush()) return;
  served_ = serving;
  last_ = std::move(findings);
  repeat_at_ = volume_.clock().now() + kPassInterval + kPausePerFailure * static_cast<std::int64_t>(last_.failures.count);
  volume_.signal();
}

}  // namespace gabion::sync::mount
