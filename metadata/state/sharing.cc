#include "metadata/state/sharing.h"

#include <algorithm>

namespace gabion::metadata {
namespace {

constexpr int kCopyLinksMax = 64;  // contents with more are linked to every group

std::uint64_t index_of_contents(ManifestId contents) { return contents & ((ManifestId{1} << kManifestIndexBits) - 1); }

std::uint64_t applying_index(const Transaction& tx) { return tx.totals().index + tx.skipped() + 1; }

Error damaged_links() { return {Errc::corrupt, "a record of the groups that share a manifest is damaged"}; }

void add_split_link(SplitLinks& splits, GroupId group, std::uint64_t index) {
  const auto known = std::ranges::find(*splits.mutable_links(), group, &SplitLinks::Link::group);
  SplitLinks::Link& link = known == splits.mutable_links()->end() ? *splits.add_links() : *known;
  link.set_group(group);
  link.set_index(std::max(link.index(), index));
}

// `since` is for contents that have no row yet.
template <class Groups>
Result<void> add_copy_links(Transaction& tx, ManifestId contents, const Groups& groups, std::uint64_t since,
                            WallMicros lent_us = 0) {
  CopyLinks copies;
  copies.set_since(since);
  TRY_OK(tx.read(Table::other, keys::copy_links(contents), copies));
  copies.set_lent_us(std::max(copies.lent_us(), lent_us));
  for (GroupId group : groups) {
    if (std::ranges::count(copies.groups(), group) == 0 && copies.groups_size() >= kCopyLinksMax) group = kEveryGroup;
    if (std::ranges::count(copies.groups(), group) == 0) copies.add_groups(group);
  }
  tx.write(Table::other, keys::copy_links(contents), copies);
  return {};
}

template <class Message>
Result<bool> read_sharing_row(const KvStore& store, const std::string& key, Message& message) {
  TRY(const Row row, store.get(Table::other, key, ReadMode::wait));
  if (row && !message.ParseFromString(*row)) return damaged_links();
  return row.has_value();
}

Result<void> add_holding(const KvStore& store, ManifestId contents, bool is_live, SharingPage& page) {
  Doomed entry;
  CopyLinks copies;
  TRY(const bool is_queued, read_sharing_row(store, keys::doomed(contents), entry));
  TRY(const bool has_row, read_sharing_row(store, keys::copy_links(contents), copies));
  if (!is_live && !is_queued && !has_row) return {};
  if (!has_row) copies.set_since(index_of_contents(contents));
  // The other side of a merge may have had the contents from their beginning, without a row.
  if (copies.since() <= page.splits().merged_at()) copies.set_since(std::min(copies.since(), index_of_contents(contents)));
  Holding& holding = *page.add_holdings();
  holding.set_contents(contents);
  holding.set_kind(is_live ? Holding::LIVE : is_queued ? Holding::QUEUED : Holding::TRACE);
  holding.set_doomed_us(entry.doomed_us());
  holding.mutable_copies()->Swap(&copies);
  return {};
}

Result<void> add_queue_totals(const KvStore& store, GroupId group, SharingPage& page) {
  TRY(const Row row, store.get(Table::other, keys::totals(), ReadMode::wait));
  TRY(const Totals totals, row ? decode_totals(*row) : Totals());
  if (totals.level < kLevelLinks) return Error(Errc::unavailable, fmt::format("group {} is below feature level 2", group));
  TRY(const Row skipped, store.get(Table::other, keys::skipped(), ReadMode::wait));
  if (skipped && skipped->size() != sizeof(std::uint64_t)) return damaged_links();
  page.set_next_id(manifest_id(group, totals.index + (skipped ? load_be64(skipped->data()) : 0) + 1));
  page.set_queued(totals.doomed);
  const auto aside = store.iterate(Table::other, keys::successor(keys::all_slices_aside()));
  aside->seek(keys::all_slices_aside());
  page.set_has_slices_aside(aside->valid());
  return aside->status();
}

}  // namespace

namespace apply {

Result<void> link_all_contents(Transaction& tx, GroupId other) {
  if (tx.totals().level < kLevelLinks) return {};
  SplitLinks splits;
  TRY_OK(tx.read(Table::other, keys::split_links(), splits));
  add_split_link(splits, other, applying_index(tx));
  splits.set_changed_at(applying_index(tx));
  tx.write(Table::other, keys::split_links(), splits);
  return {};
}

Result<bool> link_borrowers(Transaction& tx, const Step& step, const LendManifest& command) {
  if (tx.totals().level < kLevelLinks) return true;
  for (const ManifestId contents : command.contents()) {
    TRY(const bool is_live, contents_live(tx, contents));
    if (!is_live) return false;
  }
  for (const ManifestId contents : command.contents()) {
    TRY_OK(add_copy_links(tx, contents, command.borrowers(), index_of_contents(contents), step.time_us));
  }
  return true;
}

Result<void> link_lender(Transaction& tx, const AdoptedManifest& adopted) {
  if (tx.totals().level < kLevelLinks || adopted.manifest().blocks().empty()) return {};
  const ManifestId contents = contents_of(adopted.id(), adopted.manifest());
  TRY(const bool was_here, tx.exists(Table::other, keys::doomed(contents)));
  const std::array lender{adopted.has_lender() ? adopted.lender() : kEveryGroup};
  return add_copy_links(tx, contents, lender, was_here ? index_of_contents(contents) : applying_index(tx));
}

bool is_unlinked_copy(const Transaction& tx, const Command& command) {
  return !command.borrowers().empty() && tx.totals().level >= kLevelLinks &&
         std::ranges::count(command.borrowers(), tx.range()->group) == 0;
}

Result<std::uint64_t> copies_refused_before(Transaction& tx) {
  std::string row;
  TRY(const bool found, tx.get(Table::other, keys::copies_refused(), row));
  if (!found) return std::uint64_t{0};
  if (row.size() != sizeof(std::uint64_t)) return Error(Errc::corrupt, "the copy cutoff record is damaged");
  return load_le<std::uint64_t>(row.data());
}

Result<void> order_after_fence(Transaction& tx, const Doomed& entry) {
  if (tx.totals().level < kLevelLinks || tx.range()->covers({}, {})) return {};
  TRY(const WallMicros fence, copies_refused_before(tx));
  if (entry.doomed_us() >= fence) return {};
  return add_copy_links(tx, entry.manifest(), std::array<GroupId, 0>(), index_of_contents(entry.manifest()), fence);
}

Result<bool> release_links(Transaction& tx, const FinishDoomed::Release& release) {
  if (release.keeps_trace()) {
    TRY(const bool would_be_trimmed, is_trimming_traces(tx));
    if (would_be_trimmed) return false;
    TRY_OK(add_copy_links(tx, release.contents(), std::array<GroupId, 0>(), index_of_contents(release.contents())));
    return true;
  }
  SplitLinks splits;
  TRY_OK(tx.read(Table::other, keys::split_links(), splits));
  if (splits.changed_at() != release.links_changed_at()) return false;
  TRY_OK(erase_links(tx, release.contents()));
  return true;
}

Result<void> erase_links(Transaction& tx, ManifestId contents) {
  if (tx.totals().level < kLevelLinks) return {};
  std::string row = keys::copy_links(contents);
  TRY(const bool found, tx.exists(Table::other, row));
  if (found) tx.erase(Table::other, std::move(row));
  return {};
}

Result<void> absorb_links(Transaction& tx, std::string_view key, std::string_view value) {
  if (key == keys::split_links()) {
    SplitLinks own, other;
    if (!other.ParseFromArray(value.data(), static_cast<int>(value.size()))) return damaged_links();
    TRY_OK(tx.read(Table::other, key, own));
    for (const SplitLinks::Link& link : other.links()) add_split_link(own, link.group(), link.index());
    tx.write(Table::other, std::string(key), own);
    return {};
  }
  CopyLinks own, other;
  if (key.size() != keys::copy_links(0).size() || !other.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
    return damaged_links();
  }
  TRY(const bool has_own, tx.read(Table::other, key, own));
  own.set_since(has_own ? std::min(own.since(), other.since()) : other.since());
  tx.write(Table::other, std::string(key), own);
  return add_copy_links(tx, load_be64(key.data() + keys::all_links().size()), other.groups(), own.since(), other.lent_us());
}

// The links of later splits must cover what the other group made, so the index continues from the greater one.
Result<void> note_merge(Transaction& tx, const Step& step, std::uint64_t other_index) {
  const std::uint64_t index = std::max(step.index, other_index) + 1;
  if (index > applying_index(tx)) tx.set_skipped(tx.skipped() + index - applying_index(tx));
  SplitLinks splits;
  TRY_OK(tx.read(Table::other, keys::split_links(), splits));
  splits.set_changed_at(index);
  splits.set_merged_at(index);
  tx.write(Table::other, keys::split_links(), splits);
  return {};
}

}  // namespace apply

Result<SharingPage> reads::sharing(const State& state, const SharingRequest& request) {
  const auto store = state.store.snapshot();
  SharingPage page;
  TRY_OK(add_queue_totals(*store, state.range.group, page));
  TRY_OK(read_sharing_row(*store, keys::split_links(), *page.mutable_splits()));
  std::vector<ManifestId> ids(request.contents().begin(), request.contents().end());
  std::ranges::sort(ids);
  TRY(const auto live, live_manifests(*store, ids));
  for (const ManifestId id : ids) TRY_OK(add_holding(*store, id, std::ranges::binary_search(live, id), page));
  return page;
}

}  // namespace gabion::metadata
