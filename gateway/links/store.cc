#include "gateway/links/store.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/async.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/links/allowance.h"
#include "gateway/links/tokens.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::links {
namespace {

constexpr int kCommitAttempts = 40;  // against other gateways
constexpr std::uint64_t kBackoffMillisMax = 50;
// For a gateway that failed between changing a link and invalidating the caches.
constexpr Duration kSummariesAgeMax = std::chrono::minutes(10);

std::string cache_page(std::uint64_t bucket) { return fmt::format("cached/{:016x}", bucket); }

std::string link_page(std::string_view id) { return std::string(kLinkPages).append(id); }

}  // namespace

std::string index_prefix() { return "disk/"; }

std::string index_prefix(std::uint64_t bucket) { return fmt::format("{}{:016x}/", index_prefix(), bucket); }

std::string index_prefix(std::uint64_t bucket, std::string_view creator) {
  return fmt::format("{}{}/", index_prefix(bucket), hex_encode(as_bytes(sha256(as_bytes(creator)).substr(0, 8))));
}

IndexEntry::IndexEntry(const Record& link)
    : name(fmt::format("{}{:016x}/{}", index_prefix(link.bucket(), link.creator().id()), link.created_us(), link.id())),
      id(link.id()),
      bucket(link.bucket()),
      created(link.created_us()) {}

std::optional<IndexEntry> IndexEntry::parse(std::string_view name) {
  const auto fields = split(name, '/');
  if (fields.size() != 5 || !name.starts_with(index_prefix()) || !is_link_id(fields[4])) return std::nullopt;
  const auto is_number = [](std::string_view field) { return field.size() == 16 && hex_decode(field).has_value(); };
  const auto time = hex_decode(fields[3]);
  if (!time || !std::all_of(fields.begin() + 1, fields.begin() + 4, is_number)) return std::nullopt;
  IndexEntry out;
  out.name = name;
  out.id = fields[4];
  out.bucket = load_be64(hex_decode(fields[1])->data());
  out.created = load_be64(time->data());
  return out;
}

LinkSummary::LinkSummary(const Record& link)
    : id(link.id()),
      node(link.node()),
      creator(link.creator().id()),
      takes_uploads(link.right() == Record::UPLOAD),
      ends(is_used_up(link)        ? 0
           : link.has_expires_us() ? link.expires_us()
                                   : UINT64_MAX),
      last_arrival(link.last_arrival()) {}

struct Store::Waiter {
  Edit edit;
  Event woken;
  std::optional<Result<void>> result;  // absent when it is woken: it is its turn to commit
};

task<Result<void>> Store::insert(Context ctx, Record link) {
  const IndexEntry entry(link);
  CO_CHECK(co_await books_.write(ctx, entry.name, std::string(), 0));
  CO_CHECK(co_await books_.write(ctx, link_page(entry.id), link.SerializeAsString(), 0));
  co_await invalidate_summaries(ctx, entry.bucket);
  co_return Result<void>();
}

task<Result<Record>> Store::read(Context ctx, std::string id) {
  CO_TRY(const std::string page, co_await books_.read(ctx, link_page(id)));
  Record link;
  if (!link.ParseFromString(page) || link.id() != id) co_return Error(Errc::corrupt, "cannot parse the share link " + id);
  co_return link;
}

task<Result<void>> Store::update(Context ctx, std::string id, Edit edit) {
  const auto self = std::make_shared<Waiter>();
  self->edit = std::move(edit);
  bool is_first = false;
  {
    const std::lock_guard lock(mutex_);
    is_first = !queues_.contains(id);
    queues_[id].push_back(self);
  }
  if (!is_first) co_await self->woken.wait();
  if (self->result) co_return *self->result;
  Waiters batch;
  {
    const std::lock_guard lock(mutex_);
    batch.swap(queues_[id]);
  }
  auto result = co_await commit_edits(ctx, id, batch);
  for (const auto& waiter : batch) {
    waiter->result = result;
    waiter->woken.set();
  }
  const std::lock_guard lock(mutex_);
  const auto queue = queues_.find(id);
  if (queue->second.empty())
    queues_.erase(queue);
  else
    queue->second.front()->woken.set();
  co_return result;
}

// The sequence is read before the content: if the write succeeds, the page has not changed since.
task<Result<void>> Store::commit_edits(Context ctx, const std::string& id, const Waiters& batch) {
  for (int attempt = 1; attempt <= kCommitAttempts; ++attempt) {
    CO_TRY(const std::uint64_t sequence, co_await books_.sequence_of(ctx, link_page(id)));
    CO_TRY(Record link, co_await read(ctx, id));
    const std::string before = link.SerializeAsString();
    const LinkSummary summary(link);
    for (const auto& waiter : batch) waiter->edit(link);
    std::string after = link.SerializeAsString();
    if (after == before) co_return Result<void>();
    const auto written = co_await books_.write(ctx, link_page(id), std::move(after), sequence);
    if (written && summary != LinkSummary(link)) co_await invalidate_summaries(ctx, link.bucket());
    if (written) co_return Result<void>();
    if (written.error().code != Errc::conflict) co_return written.error();
    co_await clock_.sleep(std::chrono::milliseconds(1 + rng_.below(kBackoffMillisMax)));
  }
  co_return Error(Errc::exhausted, "other gateways keep changing the share link " + id);
}

// In two commits, because the pages may be in different groups.
task<Result<void>> Store::erase(Context ctx, IndexEntry entry) {
  std::vector<std::string> record(1, link_page(entry.id)), index(1, entry.name);
  CO_CHECK(co_await books_.erase(ctx, std::move(record)));
  Result<void> erased = co_await books_.erase(ctx, std::move(index));
  co_await invalidate_summaries(ctx, entry.bucket);
  co_return erased;
}

task<void> Store::invalidate_summaries(Context ctx, std::uint64_t bucket) {
  std::vector<std::string> page(1, cache_page(bucket));
  const auto sequence = co_await books_.sequence_of(ctx, page.front());
  if (!sequence || *sequence != 0) std::ignore = co_await books_.erase(ctx, std::move(page));
}

task<Result<LinkSummaries>> Store::read_summaries(Context ctx, std::uint64_t bucket) {
  constexpr std::size_t kReadsAtOnce = 128;
  std::vector<LinkSummary> links;
  for (std::string after;;) {
    CO_TRY(const auto entries, co_await list(ctx, index_prefix(bucket), after, kReadsAtOnce));
    std::vector<task<Result<Record>>> reads;
    reads.reserve(entries.size());
    for (const IndexEntry& entry : entries) reads.push_back(read(ctx, entry.id));
    const auto records = co_await gather(std::move(reads));
    for (std::size_t i = 0; i < entries.size(); ++i) {
      const Result<Record>& link = records[i];
      if (!link && link.error().code != Errc::not_found) co_return link.error();
      if (link && entries[i].lists(*link)) links.emplace_back(*link);
    }
    if (entries.size() < kReadsAtOnce) co_return std::make_shared<const std::vector<LinkSummary>>(std::move(links));
    after = entries.back().name;
  }
}

// A reader writes the page before it reads the links, and a writer erases it after changing one. So no change is missed.
task<Result<LinkSummaries>> Store::summaries(Context ctx, std::uint64_t bucket) {
  CO_TRY(std::uint64_t sequence, co_await books_.sequence_of(ctx, cache_page(bucket)));
  if (sequence != 0) {
    const std::lock_guard lock(mutex_);
    const auto found = cached_.find(bucket);
    if (found != cached_.end() && found->second.sequence == sequence && clock_.now() < found->second.until) {
      co_return found->second.links;
    }
  } else {
    CO_TRY(const auto first, co_await list(ctx, index_prefix(bucket), std::string(), 1));
    if (first.empty()) co_return std::make_shared<const std::vector<LinkSummary>>();
    if (const auto written = co_await books_.write(ctx, cache_page(bucket), std::string(), 0)) sequence = *written;
  }
  CO_TRY(LinkSummaries links, co_await read_summaries(ctx, bucket));
  const TimePoint now = clock_.now();
  const std::lock_guard lock(mutex_);
  std::erase_if(cached_, [now](const auto& each) { return each.second.until <= now; });
  if (sequence != 0) cached_[bucket] = {sequence, now + kSummariesAgeMax, links};
  co_return links;
}

task<Result<void>> Store::reassign(Context ctx, IndexEntry from, Record passed) {
  const IndexEntry to(passed);
  const auto indexed = co_await books_.write(ctx, to.name, std::string(), 0);
  if (!indexed && indexed.error().code != Errc::conflict) co_return indexed.error();
  bool is_passed = false;
  const Edit edit = [&](Record& link) {
    if (from.lists(link)) {
      *link.mutable_creator() = passed.creator();
      *link.mutable_membership() = passed.membership();
      *link.mutable_former_creators() = passed.former_creators();
    }
    is_passed = to.lists(link);
  };
  CO_CHECK(co_await update(ctx, from.id, edit));
  if (!is_passed) co_return Error(Errc::conflict, "the link was passed to another user meanwhile");
  const auto owns_page = [&](const FormerCreator& former) {
    return from.name.starts_with(index_prefix(from.bucket, former.creator().id()));
  };
  if (std::ranges::any_of(passed.former_creators(), owns_page)) co_return Result<void>();
  std::vector<std::string> index(1, from.name);
  co_return co_await books_.erase(ctx, std::move(index));
}

task<Result<std::vector<IndexEntry>>> Store::list(Context ctx, std::string prefix, std::string after, std::size_t limit) {
  CO_TRY(const auto names, co_await books_.list(ctx, std::max(prefix, after), prefix + '~', limit));
  std::vector<IndexEntry> out;
  for (const std::string& name : names) {
    auto entry = IndexEntry::parse(name);
    if (!entry) co_return Error(Errc::corrupt, "cannot parse the index of share links at " + name);
    out.push_back(*std::move(entry));
  }
  co_return out;
}

}  // namespace gabion::gateway::links
