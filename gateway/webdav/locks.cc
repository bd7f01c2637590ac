#include "gateway/webdav/locks.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace gabion::gateway::webdav {
namespace {

constexpr std::size_t kLockCacheBytesMax = 8 * MiB;
constexpr std::size_t kLockCacheEntryBytes = 256;
constexpr int kPageReadAttempts = 4;
constexpr std::uint64_t kPageWriteAttempts = 50;
constexpr std::uint64_t kPagePauseStepUs = 10'000;

// A disk that is deleted and created again has another id.
std::string lock_page_of(const objects::Call& call) { return fmt::format("{:016x}", call.bucket.record.id()); }

}  // namespace

Locks::Page Locks::cached(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto found = cache_.find(name);
  return found == cache_.end() ? Page() : found->second;
}

void Locks::keep(const std::string& name, const Page& page) {
  const std::lock_guard lock(mutex_);
  if (cached_bytes_ > kLockCacheBytesMax) {
    cache_.clear();
    cached_bytes_ = 0;
  }
  cache_[name] = page;
  cached_bytes_ += kLockCacheEntryBytes + page.content->size();
}

task<Result<Locks::Page>> Locks::fetch(Context ctx, std::string name) {
  std::uint64_t unreadable = 0;
  for (int attempt = 1;; ++attempt) {
    CO_TRY(const std::uint64_t sequence, co_await pages_.sequence_of(ctx, name));
    if (sequence == 0) co_return Page();
    Page page = cached(name);
    if (page.sequence == sequence) co_return page;
    auto content = co_await pages_.read(ctx, name);
    if (!content) {
      // The bytes of a page go when it is replaced.
      const bool was_replaced = std::exchange(unreadable, sequence) != sequence;
      if (attempt < kPageReadAttempts) continue;
      co_return content.error().as(was_replaced ? Errc::unavailable : Errc::corrupt);
    }
    page.sequence = sequence;
    page.content = std::make_shared<const std::string>(*std::move(content));
    keep(name, page);
    co_return page;
  }
}

Outcome<LockTable> Locks::decode(const objects::Call& call, const Result<Page>& page) const {
  if (!page) return objects::failure(call, page.error());
  auto table = page->content ? LockTable::decode(*page->content, clock_.wall()) : LockTable();
  if (!table) return objects::failure(call, Error(Errc::corrupt, "the WebDAV locks of a disk cannot be decoded"));
  if (const auto& share = call.bucket.share) table->confine(share->root, share->is_file ? share->title : std::string());
  return *std::move(table);
}

task<Outcome<LockTable>> Locks::read(const objects::Call& call) {
  const Result<Page> page = co_await fetch(call.context, lock_page_of(call));
  co_return decode(call, page);
}

task<Outcome<std::uint64_t>> Locks::change(const objects::Call& call, Edit edit) {
  const std::string name = lock_page_of(call);
  for (std::uint64_t attempt = 1; attempt <= kPageWriteAttempts; ++attempt) {
    Result<Page> page = co_await fetch(call.context, name);
    CO_TRY(LockTable table, decode(call, page));
    CO_CHECK(edit(table));
    page->content = std::make_shared<const std::string>(table.encode());
    const auto written = co_await pages_.write(call.context, name, *page->content, page->sequence);
    if (written) {
      page->sequence = *written;
      keep(name, *page);
      co_return *written;
    }
    if (written.error().code != Errc::conflict) co_return objects::failure(call, written.error());
    co_await clock_.sleep(std::chrono::microseconds(rng_.below(attempt * kPagePauseStepUs)));
  }
  co_return Failure(s3::kServiceUnavailable, "Too many clients are changing the locks of this disk. Please try again.");
}

task<Outcome<objects::LockList>> Locks::list(const objects::Call& call) {
  const Result<Page> page = co_await fetch(call.context, lock_page_of(call));
  CO_TRY(const LockTable table, decode(call, page));
  objects::LockList out;
  out.generation = page->sequence;
  std::vector<Lock> binding = table.all();
  for (const Lock& lock : table.ended()) {
    const bool is_own = call.identity && call.identity->id == lock.creator();
    if (!is_own && clock_.wall() < lock.reserved_until_us()) binding.emplace_back(lock).set_expires_us(lock.reserved_until_us());
  }
  for (const Lock& lock : binding) {
    objects::FileLock& each = out.locks.emplace_back();
    each.path = lock.is_folder() && !lock.root().empty() ? lock.root() + '/' : lock.root();
    each.deep = lock.deep();
    each.token = lock.token();
    each.creator = lock.creator();
    each.holder = lock.holder();
    each.expires = lock.expires_us();
  }
  co_return out;
}

task<Outcome<>> Locks::release(const objects::Call& call, std::string token) {
  const Edit remove = [&token](LockTable& table) {
    table.remove(token);
    return Outcome<>();
  };
  CO_CHECK(co_await change(call, remove));
  co_return Outcome<>();
}

}  // namespace gabion::gateway::webdav
