#include "maintenance/backup/repository/runs.h"

#include <algorithm>
#include <bit>

#include "common/async.h"
#include "maintenance/backup/repository/frames.h"

namespace gabion::repository {
namespace {

constexpr int kBlocksInHead = 4;
constexpr int kRunsPerMerge = 8;
// A lookup reads a whole block, so those of an index are smaller.
constexpr std::size_t kIndexBlockDivisor = 8;

task<Result<Bytes>> read_frame(Shelf& shelf, std::string file, std::uint32_t offset, std::uint32_t length) {
  CO_TRY(Twin twin, co_await shelf.table_frame(std::move(file), offset, length));
  co_return co_await read_either(shelf.target(), std::move(twin));
}

task<Result<std::shared_ptr<const Page>>> read_page(Shelf& shelf, const Block& block, Cursor::Caching caching) {
  if (auto cached = shelf.cache().find(block.file(), block.offset())) co_return cached;
  CO_TRY(Bytes plain, co_await read_frame(shelf, block.file(), block.offset(), block.length()));
  CO_TRY(Page parsed, parse_page(std::move(plain)));
  auto page = std::make_shared<const Page>(std::move(parsed));
  if (caching == Cursor::Caching::yes) shelf.cache().add(block.file(), block.offset(), page);
  co_return page;
}

std::shared_ptr<const Page> cache_filter(Shelf& shelf, const Block& block, Bytes plain) {
  auto filter = std::make_shared<Page>();
  filter->plain = std::move(plain);
  shelf.cache().add(block.file(), block.offset() + block.length(), filter);
  return filter;
}

// The first block that may have `key` or a later one.
int block_for(const BlockList& list, std::string_view key) {
  const auto found = std::partition_point(list.blocks().begin(), list.blocks().end(),
                                          [&](const Block& block) { return block.last_key() < key; });
  return static_cast<int>(found - list.blocks().begin());
}

int tier_of(const Run& run) { return static_cast<int>(std::bit_width(run.records())) / 3; }

}  // namespace

task<Result<std::shared_ptr<const BlockList>>> blocks_of(Shelf& shelf, const Run& run) {
  auto list = std::make_shared<BlockList>(run.blocks());
  if (run.has_list()) {
    CO_TRY(const Bytes plain, co_await read_frame(shelf, run.list().file(), run.list().offset(), run.list().length()));
    if (!list->ParseFromArray(plain.data(), static_cast<int>(plain.size()))) {
      co_return Error(Errc::corrupt, "a list of blocks is malformed");
    }
  }
  co_return std::shared_ptr<const BlockList>(std::move(list));
}

task<Result<void>> RunWriter::add(std::string_view key, std::string_view value) {
  append_record(page_, key, value);
  ++records_;
  const std::size_t limit = shelf_.environment().tuning.block_bytes / (filters_ == Filters::bloom ? kIndexBlockDivisor : 1);
  if (page_.size() >= limit) co_return co_await end_block();
  co_return Result<void>();
}

task<Result<std::uint32_t>> RunWriter::append_frame(Bytes plain) {
  if (plain.size() > kTableFrameMax) co_return Error(Errc::too_large, "a frame of a table would have more than 1 GiB");
  CO_TRY(const SecretKey key, co_await shelf_.key(0));
  if (file_name_.empty()) file_name_ = random_bytes(*shelf_.environment().rng, kNameBytes);
  const std::size_t offset = file_.size();
  const auto seal = [&] { file_ += FrameKey(key, shelf_.path(kTables, file_name_)).seal(offset, plain.text()); };
  co_await offload(shelf_.environment().blocking, seal);
  co_return static_cast<std::uint32_t>(file_.size() - offset);
}

task<Result<void>> RunWriter::end_block() {
  if (page_.empty()) co_return Result<void>();
  CO_TRY(const Page page, parse_page(to_bytes(std::exchange(page_, {}))));
  Block& block = *blocks_.add_blocks();
  block.set_first_key(std::string(page.records.front().key));
  block.set_last_key(std::string(page.records.back().key));
  block.set_offset(static_cast<std::uint32_t>(file_.size()));
  CO_TRY(const std::uint32_t length, co_await append_frame(page.plain));
  block.set_length(length);
  block.set_file(file_name_);
  if (filters_ == Filters::bloom) {
    const Bytes filter = to_bytes(make_filter(page));
    CO_TRY(const std::uint32_t filter_length, co_await append_frame(filter));
    block.set_filter_length(filter_length);
    cache_filter(shelf_, block, filter);
  }
  if (file_.size() >= shelf_.environment().tuning.table_bytes) co_return co_await end_file();
  co_return Result<void>();
}

task<Result<void>> RunWriter::end_file() {
  if (file_.empty()) co_return Result<void>();
  const std::string name = shelf_.path(kTables, std::exchange(file_name_, {}));
  const Bytes content = to_bytes(std::exchange(file_, {}));
  co_return co_await put_twice(shelf_.target(), name, content);
}

task<Result<void>> RunWriter::finish(Runs& runs) {
  if (records_ == 0) co_return Result<void>();
  CO_CHECK(co_await end_block());
  Run run;
  run.set_records(records_);
  if (blocks_.blocks_size() <= kBlocksInHead) {
    *run.mutable_blocks() = std::move(blocks_);
  } else {
    run.mutable_list()->set_offset(static_cast<std::uint32_t>(file_.size()));
    CO_TRY(const std::uint32_t length, co_await append_frame(to_bytes(blocks_.SerializeAsString())));
    run.mutable_list()->set_length(length);
    run.mutable_list()->set_file(file_name_);
  }
  CO_CHECK(co_await end_file());
  *runs.Add() = std::move(run);
  co_return Result<void>();
}

std::string_view Cursor::Lane::least_key() const {
  return page ? page->records[position].key : std::string_view(blocks->blocks(block).first_key());
}

void Cursor::Lane::normalize() {
  if (position < page->records.size()) return;
  page.reset();
  ++block;
}

Cursor::Cursor(Shelf& shelf, const Runs& runs, OnDamage on_damage, Caching caching)
    : shelf_(shelf), on_damage_(on_damage), caching_(caching) {
  for (const Run& run : runs) lanes_.emplace_back().run = run;
}

Result<void> Cursor::note(const Error& error, const Block& block) {
  if (error.code != Errc::corrupt || on_damage_ == OnDamage::fail) return error;
  bad_blocks_.emplace(block.file(), block.offset());
  holes_.push_back({block.first_key(), block.last_key(), error.message});
  return {};
}

task<Result<void>> Cursor::seek(std::string from, std::string end) {
  from_ = std::move(from);
  end_ = std::move(end);
  page_.reset();
  for (Lane& lane : lanes_) {
    if (!lane.blocks) {
      const auto blocks = co_await blocks_of(shelf_, lane.run);
      if (!blocks) CO_CHECK(note(blocks.error(), lane.run.list()));
      lane.blocks = blocks ? *blocks : std::make_shared<const BlockList>();
    }
    lane.block = block_for(*lane.blocks, from_);
    lane.page.reset();
  }
  co_return co_await next();
}

task<Result<void>> Cursor::read_block(Lane& lane) {
  const Block& block = lane.blocks->blocks(lane.block);
  if (!bad_blocks_.contains({block.file(), block.offset()})) {
    const auto page = co_await read_page(shelf_, block, caching_);
    if (page) {
      lane.page = *page;
      lane.position = lane.page->lower_bound(from_);
      lane.normalize();
      co_return Result<void>();
    }
    CO_CHECK(note(page.error(), block));
  }
  ++lane.block;
  co_return Result<void>();
}

task<Result<void>> Cursor::next() {
  for (;;) {
    Lane* least = nullptr;
    for (Lane& lane : lanes_) {
      if (!lane.done() && (least == nullptr || lane.least_key() <= least->least_key())) least = &lane;
    }
    if (least == nullptr || (!end_.empty() && least->least_key() >= end_)) {
      page_.reset();
      break;
    }
    if (!least->page) {
      CO_CHECK(co_await read_block(*least));
      continue;
    }
    const bool overridden = valid() && least->least_key() == record_.key;
    if (!overridden) {
      page_ = least->page;
      record_ = page_->records[least->position];
    }
    ++least->position;
    least->normalize();
    if (!overridden) break;
  }
  co_return Result<void>();
}

void Sorter::put(std::string key, std::string value) {
  constexpr std::size_t kNodeBytes = 96;
  buffer_bytes_ += key.size() + value.size() + kNodeBytes;
  buffer_.insert_or_assign(std::move(key), std::move(value));
}

std::uint64_t Sorter::stored_records() const {
  std::uint64_t records = 0;
  for (const Run& run : runs_) records += run.records();
  return records;
}

task<Result<void>> Sorter::flush_if_full() {
  if (buffer_bytes_ >= shelf_.environment().tuning.buffer_bytes) co_return co_await flush();
  co_return Result<void>();
}

task<Result<void>> Sorter::flush() {
  if (buffer_.empty()) co_return Result<void>();
  RunWriter writer(shelf_, filters_);
  for (const auto& [key, value] : buffer_) CO_CHECK(co_await writer.add(key, value));
  CO_CHECK(co_await writer.finish(runs_));
  buffer_.clear();
  buffer_bytes_ = 0;
  for (;;) {
    const int tier = tier_of(*runs_.rbegin());
    int first = runs_.size();
    while (first > 0 && !runs_[first - 1].damaged() && tier_of(runs_[first - 1]) <= tier) --first;
    if (runs_.size() - first < kRunsPerMerge) co_return Result<void>();
    auto merged = co_await merge_from(first);
    if (merged) continue;
    if (merged.error().code != Errc::corrupt) co_return merged;
    // Damage to old files must not stop the backup of new data. These runs stay as they are.
    runs_.rbegin()->set_damaged(true);
  }
}

task<Result<void>> Sorter::merge_from(int first) {
  const Runs inputs(runs_.begin() + first, runs_.end());
  Cursor cursor(shelf_, inputs, Cursor::OnDamage::fail, Cursor::Caching::no);
  RunWriter writer(shelf_, filters_);
  CO_CHECK(co_await cursor.seek(std::string(), std::string()));
  while (cursor.valid()) {
    CO_CHECK(co_await writer.add(cursor.key(), cursor.value()));
    CO_CHECK(co_await cursor.next());
  }
  CO_CHECK(co_await writer.finish(runs_));
  runs_.DeleteSubrange(first, inputs.size());
  lists_.erase(lists_.lower_bound(first), lists_.end());
  co_return Result<void>();
}

task<Result<std::optional<std::string>>> Sorter::find_in(const BlockList& blocks, const std::string& prefix) {
  const int number = block_for(blocks, prefix);
  if (number == blocks.blocks_size()) co_return std::nullopt;
  const Block& block = blocks.blocks(number);
  if (block.first_key().compare(0, prefix.size(), prefix) > 0) co_return std::nullopt;
  auto filter = shelf_.cache().find(block.file(), block.offset() + block.length());
  if (!filter) {
    CO_TRY(Bytes plain, co_await read_frame(shelf_, block.file(), block.offset() + block.length(), block.filter_length()));
    filter = cache_filter(shelf_, block, std::move(plain));
  }
  if (!may_contain(filter->plain.text(), prefix)) co_return std::nullopt;
  CO_TRY(const auto page, co_await read_page(shelf_, block, Cursor::Caching::yes));
  const std::size_t position = page->lower_bound(prefix);
  if (position == page->records.size() || !page->records[position].key.starts_with(prefix)) co_return std::nullopt;
  co_return std::optional<std::string>(page->records[position].value);
}

task<Result<void>> Sorter::prepare_to_find() {
  for (int i = static_cast<int>(lists_.size()); i < runs_.size(); ++i) {
    const auto blocks = co_await blocks_of(shelf_, runs_[i]);
    if (!blocks && blocks.error().code != Errc::corrupt) co_return blocks.error();
    lists_.emplace(i, blocks ? *blocks : std::make_shared<const BlockList>());
  }
  co_return Result<void>();
}

task<Result<std::optional<std::string>>> Sorter::find(std::string prefix) {
  if (const auto found = buffer_.lower_bound(prefix); found != buffer_.end() && found->first.starts_with(prefix)) {
    co_return std::optional(found->second);
  }
  CO_CHECK(co_await prepare_to_find());
  for (int i = runs_.size() - 1; i >= 0; --i) {
    auto found = co_await find_in(*lists_.at(i), prefix);
    if (found ? found->has_value() : found.error().code != Errc::corrupt) co_return found;
  }
  co_return std::nullopt;
}

}  // namespace gabion::repository
