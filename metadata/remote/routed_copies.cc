// Copies whose source and destination are in different groups: the source is lent, which keeps it and its leaves where they are,
// its group records the destination, the command that makes the copy brings along what it refers to, and then the loan ends.
#include <algorithm>
#include <map>
#include <set>

#include "common/async.h"
#include "common/log.h"
#include "metadata/remote/routed_asking.h"

namespace gabion::metadata {
namespace {

constexpr std::size_t kManifestsAtOnce = 64;
constexpr std::size_t kRepairsAtOnce = 64;

// The part of a manifest that is shared, as parts of its leaves.
std::vector<Slice> cut(const Manifest& manifest, const Slice& share) {
  std::vector<Slice> pieces;
  std::uint64_t begin = 0;  // of the slice
  for (const Slice& slice : manifest.slices()) {
    const std::uint64_t from = std::max(begin, share.offset());
    const std::uint64_t to = std::min(begin + slice.length(), share.offset() + share.length());
    if (from < to) {
      Slice& piece = pieces.emplace_back(slice);
      piece.set_offset(slice.offset() + (from - begin));
      piece.set_length(to - from);
      piece.set_group(share.group());
    }
    begin += slice.length();
  }
  return pieces;
}

template <class Slices>
std::vector<ManifestId> leaves_of(const Slices& slices) {
  std::set<ManifestId> leaves;
  for (const Slice& slice : slices) leaves.insert(slice.manifest());
  return {leaves.begin(), leaves.end()};
}

// The copy goes to the group that has its source, for certain.
bool has_alone(const std::vector<GroupId>& owners, const Slice& share) {
  return owners.size() == 1 && owners.front() == share.group();
}

template <class Ranges>
const std::vector<GroupId>& destinations_of(const Ranges& known, const Command& command) {
  return command.has_put_object() ? known.find(command.put_object().bucket(), command.put_object().key()).owners
                                  : known.find(command.put_part().bucket(), command.put_part().key()).owners;
}

using BlocksByLender = std::map<GroupId, std::set<std::string>>;

BlocksByLender adopted_blocks(const Command& command) {
  BlocksByLender blocks;
  for (const AdoptedManifest& each : command.has_put_object() ? command.put_object().adopted() : command.put_part().adopted()) {
    for (const Block& block : each.manifest().blocks()) blocks[each.lender()].insert(block.id());
  }
  return blocks;
}

// It costs one read if a lender has no pending repairs, and at most one for each block.
task<Result<AddRepairs>> pending_repairs(Metadata& metadata, Context ctx, BlocksByLender blocks_by_lender) {
  AddRepairs pending;
  for (const auto& [lender, blocks] : blocks_by_lender) {
    std::string after;
    for (auto next = blocks.begin(); next != blocks.end(); next = blocks.upper_bound(after)) {
      after = std::max(after, next->substr(0, next->size() - 1));  // a prefix sorts before the id
      CO_TRY(const auto page, co_await metadata.repairs(ctx, lender, after, kRepairsAtOnce));
      if (page.empty()) break;
      after = page.back().block();
      for (const RepairIntent& intent : page) {
        if (blocks.contains(intent.block())) *pending.add_intents() = intent;
      }
    }
  }
  std::sort(pending.mutable_intents()->begin(), pending.mutable_intents()->end(),
            [](const RepairIntent& a, const RepairIntent& b) { return a.manifest() < b.manifest(); });
  co_return pending;
}

// For the repairs that were recorded while the copy's command was on its way. The loans keep them in the lenders until now.
task<Result<void>> forward_repairs(Metadata& metadata, Context ctx, BlocksByLender blocks, std::vector<GroupId> destinations) {
  Command command;
  CO_TRY(*command.mutable_add_repairs(), co_await pending_repairs(metadata, ctx, std::move(blocks)));
  if (command.add_repairs().intents().empty()) co_return Result<void>();
  for (const GroupId group : destinations) {
    command.set_group(group);
    CO_CHECK(co_await metadata.commit(ctx, command));
  }
  co_return Result<void>();
}

}  // namespace

task<Result<CommandResult>> RoutedMetadata::commit_copy(Context ctx, Command command) {
  for (;;) {
    const auto held = table();
    const Table& known = *held;
    auto result = co_await commit_copy_by(ctx, known, command);
    // Another group has the destination than the one that was looked to, or took it over.
    const bool again = result && result->outcome() == SOURCE_GONE && table().get() != &known;
    if (!again) co_return result;
  }
}

task<Result<CommandResult>> RoutedMetadata::commit_copy_by(Context ctx, const Table& known, Command command) {
  std::vector<Loan> loans;
  // From before anything is borrowed: what comes when the loans may be over is refused (loans.h).
  if (command.time_us() == 0) command.set_time_us(options_.clock->wall());
  auto borrowed = co_await borrow_sources(ctx, known, command, loans);
  if (borrowed && *borrowed == APPLIED && !loans.empty()) borrowed = co_await link_copy(ctx, known, command, loans);
  BlocksByLender blocks = adopted_blocks(command);
  const auto& destinations = destinations_of(known, command);
  Result<CommandResult> result = CommandResult();
  if (!borrowed) result = borrowed.error();
  else if (*borrowed != APPLIED) result->set_outcome(*borrowed);
  else result = co_await commit_by_key(ctx, std::move(command));
  if (result && result->outcome() == APPLIED && !blocks.empty()) {
    const auto forwarded = co_await forward_repairs(*this, ctx, std::move(blocks), destinations);
    if (!forwarded) {
      // The loans stay until they expire, and with them the lenders' intents.
      LOG(info, "metadata", "cannot check a copy for pending repairs", field("error", forwarded.error().message));
      co_return result;
    }
  }
  // It may be applied later, and needs what was lent until then: the collector ends what nobody ended.
  const bool decided = result || result.error().code != Errc::unknown_outcome;
  if (decided) co_await give_back(ctx, std::move(loans));
  co_return result;
}

task<Result<Outcome>> RoutedMetadata::borrow_sources(Context ctx, const Table& known, Command& command,
                                                     std::vector<Loan>& loans) {
  const auto& owners = destinations_of(known, command);
  if (!command.has_put_object()) co_return co_await borrow_parts(ctx, owners, *command.mutable_put_part(), loans);
  PutObject& put = *command.mutable_put_object();
  if (has_alone(owners, put.share())) co_return APPLIED;
  CO_TRY(auto lent, co_await borrow(ctx, put.share(), loans));
  if (!lent) co_return SOURCE_GONE;
  CO_CHECK(co_await adopt(ctx, put.share().group(), leaves_of(lent->slices()), *put.mutable_adopted()));
  AdoptedManifest& adopted = *put.add_adopted();
  adopted.set_id(put.share().manifest());
  adopted.set_lender(put.share().group());
  *adopted.mutable_manifest() = *std::move(lent);
  co_return APPLIED;
}

task<Result<Outcome>> RoutedMetadata::borrow_parts(Context ctx, const std::vector<GroupId>& owners, PutPart& put,
                                                   std::vector<Loan>& loans) {
  Slices shares;
  shares.Swap(put.mutable_shares());
  for (Slice& share : shares) {
    std::vector<Slice> pieces(1, share);
    if (!has_alone(owners, share)) {
      CO_TRY(const auto lent, co_await borrow(ctx, share, loans));
      if (!lent || share.offset() + share.length() > lent->size()) co_return SOURCE_GONE;
      // A large object is made of very many leaves: those that are not copied stay.
      if (lent->slices_size() != 0) pieces = cut(*lent, share);
      CO_CHECK(co_await adopt(ctx, share.group(), leaves_of(pieces), *put.mutable_adopted()));
    }
    for (Slice& piece : pieces) *put.add_shares() = std::move(piece);
  }
  co_return APPLIED;
}

task<Result<std::optional<Manifest>>> RoutedMetadata::borrow(Context ctx, const Slice& share, std::vector<Loan>& loans) {
  Loan loan{share.group(), std::string(16, '\0'), share.manifest()};
  options_.rng->fill(std::as_writable_bytes(std::span(loan.id)));
  Command lend;
  lend.set_group(loan.group);
  lend.mutable_lend_manifest()->set_manifest(share.manifest());
  lend.mutable_lend_manifest()->set_loan(loan.id);
  loans.push_back(std::move(loan));
  const auto lent = co_await commit(ctx, std::move(lend));
  // A group that is being merged away has lent nothing, and the caller reads the source again.
  if (has_moved(lent)) loans.pop_back();
  else if (!lent) co_return lent.error();
  if (!lent || lent->outcome() != APPLIED) co_return std::optional<Manifest>();
  CO_TRY(auto found, co_await manifest(ctx, share.group(), share.manifest()));
  co_return std::optional(std::move(found));
}

task<Result<void>> RoutedMetadata::adopt(Context ctx, GroupId from, std::vector<ManifestId> ids, Adopted& adopted) {
  for (std::size_t first = 0; first < ids.size(); first += kManifestsAtOnce) {
    const std::size_t end = std::min(first + kManifestsAtOnce, ids.size());
    std::vector<task<Result<Manifest>>> reads;
    for (std::size_t i = first; i < end; ++i) reads.push_back(manifest(ctx, from, ids[i]));
    auto found = co_await gather(std::move(reads));
    for (std::size_t i = first; i < end; ++i) {
      Result<Manifest>& one = found[i - first];
      if (!one) co_return one.error();
      AdoptedManifest& next = *adopted.Add();
      next.set_id(ids[i]);
      next.set_lender(from);
      *next.mutable_manifest() = *std::move(one);
    }
  }
  co_return Result<void>();
}

// After the manifests were read, so that the links are those of exactly the contents that the copy brings along.
task<Result<Outcome>> RoutedMetadata::link_copy(Context ctx, const Table& known, Command& command,
                                                const std::vector<Loan>& loans) {
  const auto& owners = destinations_of(known, command);
  const Adopted& adopted = command.has_put_object() ? command.put_object().adopted() : command.put_part().adopted();
  std::set<GroupId> lenders;
  for (const Loan& loan : loans) {
    if (!lenders.insert(loan.group).second) continue;
    Command link;
    link.set_group(loan.group);
    link.set_time_us(command.time_us());
    LendManifest& lend = *link.mutable_lend_manifest();
    for (const AdoptedManifest& each : adopted) {
      if (each.lender() != loan.group || each.manifest().blocks().empty()) continue;
      lend.add_contents(each.manifest().contents() != 0 ? each.manifest().contents() : each.id());
    }
    if (lend.contents().empty()) continue;
    lend.set_manifest(loan.manifest);
    lend.set_loan(loan.id);
    lend.mutable_borrowers()->Add(owners.begin(), owners.end());
    *command.mutable_borrowers() = lend.borrowers();
    CO_TRY(const auto linked, co_await commit(ctx, std::move(link)));
    if (linked.outcome() != APPLIED) co_return Error(Errc::unavailable, "the copy outlasted its lease on the source; try again");
  }
  CO_TRY(const AddRepairs pending, co_await pending_repairs(*this, ctx, adopted_blocks(command)));
  if (command.has_put_object()) command.mutable_put_object()->mutable_intents()->MergeFrom(pending.intents());
  else command.mutable_put_part()->mutable_intents()->MergeFrom(pending.intents());
  co_return APPLIED;
}

task<void> RoutedMetadata::give_back(Context ctx, std::vector<Loan> loans) {
  for (const Loan& loan : loans) {
    Command end;
    end.set_group(loan.group);
    end.mutable_end_loan()->set_loan(loan.id);
    const auto ended = co_await commit(ctx, std::move(end));
    if (!ended) LOG(info, "metadata", "cannot release a copy's lease on its source, will retry",
                    field("error", ended.error().message));
  }
}

}  // namespace gabion::metadata
