#include "client/sync/mount/pin_fetcher.h"

#include <thread>

namespace gabion::sync::mount {
namespace {

constexpr Duration kPassInterval = std::chrono::seconds(15);
constexpr Duration kPausePerFailure = std::chrono::milliseconds(2);  // so that many cost little while the server is away
constexpr std::size_t kFailuresListed = 100;

}  // namespace

bool PinFetcher::is_behind() const { return catalog_.total(Shelf::wanted).items != 0 && served_ != requests(); }

Problems PinFetcher::failures() const { return catalog_.total(Shelf::wanted).items == 0 ? Problems() : failures_; }

std::optional<Row> PinFetcher::wanted(Inode inode) {
  std::optional<Row> row = catalog_.get(inode);
  return is_enabled_ && row && row->shelf() == Shelf::wanted ? row : std::nullopt;
}

void PinFetcher::fetch(Volume::Lock& lock, Inode inode, Problems& failures) {
  const std::optional<Row> row = wanted(inode);
  if (!row) return;
  Waiter waiter;
  waiter.is_cancelled = [&] {
    const Volume::Lock held = volume_.lock();
    return !wanted(inode);
  };
  Result<> fetched = volume_.acquire(*row, Volume::Use::read);
  if (fetched) {
    fetched = volume_.make_local(lock, inode, &waiter);
    volume_.release(inode, Volume::Use::read);
  }
  if (fetched || !wanted(inode) || failures.count++ >= kFailuresListed) return;
  failures.first.push_back({catalog_.path_of(*row), "It is not on this computer yet. " + fetched.error().message});
}

void PinFetcher::run_if_due(Volume::Lock& lock) {
  if (!is_enabled_ || catalog_.total(Shelf::wanted).items == 0 || (!is_behind() && volume_.clock().now() < repeat_at_)) return;
  const std::uint64_t serving = requests();
  Problems failures;
  std::vector<Row> page(1);
  std::size_t next = 1;
  const auto work = [&] {
    Volume::Lock held = volume_.lock();
    while (is_enabled_ && !page.empty()) {
      if (next < page.size()) {
        fetch(held, page[next++].inode, failures);
      } else {
        page = catalog_.shelved(Shelf::wanted, page.back());
        next = 0;
      }
    }
  };
  lock.unlock();
  {
    std::vector<std::jthread> others(threads_ - 1);
    for (std::jthread& thread : others) thread = std::jthread(work);
    work();
  }
  lock.lock();
  if (!is_enabled_ || !volume_.flush()) return;
  served_ = serving;
  failures_ = std::move(failures);
  repeat_at_ = volume_.clock().now() + kPassInterval + kPausePerFailure * static_cast<std::int64_t>(failures_.count);
  volume_.signal();
}

}  // namespace gabion::sync::mount
