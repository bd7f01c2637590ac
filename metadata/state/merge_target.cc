// How the target of a merge takes in the rows of the source. It checks and prepares everything before it changes anything.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "metadata/state/merge.h"
#include "metadata/state/sharing.h"
#include "metadata/state/stored_usage.h"
#include "metadata/state/tiering.h"
#include "metadata/version_log.pb.h"
#include "metadata/wrapped_keys.h"

namespace gabion::metadata::apply {
namespace {

// Each group rewraps its copy of a shared manifest by itself, so the wrapped bytes may differ.
std::string without_sealed_key(Manifest manifest) {
  if (const auto wrapping = wrapping_of(manifest.wrapped_key())) manifest.mutable_wrapped_key()->resize(wrapping->sealed);
  return manifest.SerializeAsString();
}

class Absorption {
 public:
  Absorption(Transaction& tx, const RangeRows& rows)
      : tx_(tx), rows_(rows), source_{rows.range().group(), rows.range().from(), rows.range().to()} {}

  // Changes nothing. Returns why the rows cannot be stored; empty: they can.
  Result<std::string_view> prepare() {
    const auto totals = decode_totals(rows_.totals());
    const bool is_range = source_.to.empty() || (source_.to.size() >= keys::kBucketSize && source_.to > source_.from);
    if (!expect(totals && is_range && !source_.from.empty() && source_.from == tx_.range()->to)) return obstacle_;
    totals_ = *totals;
    if (totals_.level != tx_.totals().level) return std::string_view("an upgrade is in progress");
    TRY_OK(check_target());
    for (const Pair& row : rows_.manifests()) TRY_OK(prepare_manifest(row));
    for (const auto& [id, manifest] : manifests_) {
      for (const Slice& slice : manifest.slices()) {
        expect(manifests_.contains(slice.manifest()) && manifests_.at(slice.manifest()).slices().empty());
      }
    }
    for (const Pair& row : rows_.objects()) {
      Version& version = versions_.emplace_back();
      expect(row.name().size() > keys::kBucketSize && source_.owns(row.name()) && version.ParseFromString(row.value()));
      note_reference(version.manifest());
    }
    for (const Pair& row : rows_.other()) {
      if (expect(!row.name().empty())) TRY_OK(prepare_row(row.name(), row.value()));
    }
    TRY_OK(join_followers());
    return obstacle_;
  }

  // The range does not include the keys yet, so nothing enters a version log.
  Result<void> store(const Step& step) {
    for (const ManifestId id : references_) TRY_OK(refer(id));
    for (const ManifestId id : rewrapped_) tx_.write(Table::manifests, keys::manifest(id), manifests_.at(id));
    for (const Pair& row : rows_.objects()) tx_.put(Table::objects, row.name(), row.value());
    for (const Version& version : versions_) TRY_OK(count_tiered(tx_, version, 1));
    for (const ManifestId id : restored_) TRY_OK(mark_restored(id));
    for (auto& [key, value] : other_) tx_.put(Table::other, key, std::move(value));
    for (const auto& [bucket, followers] : followers_) {
      tx_.write(Table::other, keys::followers(bucket), followers);
      tx_.set_followed(bucket, !followers.followers().empty());
    }
    for (const auto& [key, value] : links_) TRY_OK(absorb_links(tx_, key, value));
    TRY_OK(note_merge(tx_, step, rows_.index()));
    tx_.known_buckets().clear();
    TRY_OK(refuse_copies(tx_, step, refused_));
    Totals& totals = tx_.totals();
    totals.objects += versions_.size();
    totals.uploads += totals_.uploads;
    for (const auto number : {&Totals::sequence, &Totals::order, &Totals::ring_epoch, &Totals::oldest_ring}) {
      totals.*number = std::max(totals.*number, totals_.*number);
    }
    return {};
  }

 private:
  bool expect(bool holds, std::string_view otherwise = "its rows are damaged") {
    if (!holds && obstacle_.empty()) obstacle_ = otherwise;
    return holds;
  }

  BucketId first_bucket() const { return load_be64(source_.from.data()); }
  // Both groups have keys of it.
  bool is_cut(BucketId bucket) const { return source_.from.size() > keys::kBucketSize && bucket == first_bucket(); }

  // Rows of buckets that the target lost in a split would come back to life.
  Result<void> check_no_leftovers(Table table, const std::string& prefix) {
    const BucketId first = first_bucket() + (is_cut(first_bucket()) ? 1 : 0);
    TRY(const auto rows, tx_.scan(table, prefix + keys::rows_from(first, {}), keys::successor(prefix)));
    expect(!rows->valid() || !source_.touches(load_be64(rows->key().data() + prefix.size())),
           "its neighbour still has a journal of its buckets");
    return {};
  }

  Result<void> check_target() {
    TRY(const bool trims, tx_.exists(Table::other, keys::trimming()));
    expect(!trims && tx_.uncounted().empty(), "its neighbour is cleaning up after a split or an upgrade");
    // Group 0 takes no CloseBucket, so the uploads of such a bucket would stay.
    TRY(const auto deleted, tx_.scan_queue(Table::other, keys::all_deleted_buckets()));
    expect(!deleted->valid(), "a bucket is being deleted");
    TRY_OK(check_no_leftovers(Table::journal, {}));
    return check_no_leftovers(Table::other, keys::all_followers());
  }

  Result<void> prepare_manifest(const Pair& row) {
    if (!expect(row.name().size() == sizeof(ManifestId))) return {};
    const ManifestId id = load_be64(row.name().data());
    Manifest& manifest = manifests_[id];
    expect(manifest.ParseFromString(row.value()));
    // The garbage collector may have found already that the target does not have these blocks.
    TRY(const bool is_queued, tx_.exists(Table::other, keys::doomed(contents_of(id, manifest))));
    expect(!is_queued, "its neighbour has garbage to collect");
    Manifest own;
    TRY(const bool is_here, tx_.read(Table::manifests, row.name(), own));
    if (!is_here) return {};
    // A copy between buckets has rewrapped it in one group only. The key of one bucket must not end the other bucket's object.
    const bool was_of_one_bucket = own.wrapped_key().starts_with(kWrappedForOneBucket);
    if (was_of_one_bucket != manifest.wrapped_key().starts_with(kWrappedForOneBucket)) {
      own.set_wrapped_key(manifest.wrapped_key());
      if (was_of_one_bucket) rewrapped_.push_back(id);
    }
    expect(without_sealed_key(own) == without_sealed_key(manifest),
           "it shares data with its neighbour, and the two store it differently");
    return {};
  }

  void note_reference(ManifestId id) {
    if (id != 0 && expect(manifests_.contains(id))) references_.push_back(id);
  }

  // Uploads are numbered by the index of a command, which the target uses too. A group is merged away only once.
  std::uint64_t upload_number(std::uint64_t number) const {
    return number >> kManifestIndexBits == 0 ? manifest_id(source_.group, number) : number;
  }

  Result<void> prepare_row(const std::string& key, const std::string& value) {
    switch (keys::in_merge(key.front())) {
      case keys::InMerge::copied: other_[key] = value; break;
      case keys::InMerge::upload: prepare_upload(key, value); break;
      case keys::InMerge::part: prepare_part(key, value); break;
      case keys::InMerge::links: prepare_links(key, value); break;
      case keys::InMerge::tier_move:
        if (TierMove move; expect(move.ParseFromString(value)) && move.at_home()) restored_.push_back(move.manifest());
        break;
      case keys::InMerge::copies_refused:
        if (expect(value.size() == sizeof(WallMicros))) refused_.set_begun_before_us(load_le<WallMicros>(value.data()));
        break;
      default: return prepare_bucket_row(key, value);
    }
    return {};
  }

  void prepare_links(const std::string& key, const std::string& value) {
    expect(key == keys::split_links() ? SplitLinks().ParseFromString(value)
                                      : key.size() == keys::copy_links(0).size() && CopyLinks().ParseFromString(value));
    links_[key] = value;
  }

  void prepare_upload(const std::string& key, const std::string& value) {
    auto stored = decode_upload(value);
    if (!expect(stored.has_value())) return;
    stored->number = upload_number(stored->number);
    other_[key] = encode_upload(*stored);
  }

  void prepare_part(const std::string& key, const std::string& value) {
    Part part;
    if (!expect(key.size() == keys::part(0, 0).size() && part.ParseFromString(value))) return;
    other_[keys::part(upload_number(load_be64(key.data() + 1)), part.number())] = value;
    note_reference(part.manifest());
  }

  Result<void> prepare_bucket_row(const std::string& key, const std::string& value) {
    if (!expect(key.size() > keys::kBucketSize)) return {};
    const BucketId bucket = load_be64(key.data() + 1);
    if (!source_.touches(bucket)) return {};
    std::string own;
    TRY_OK(tx_.get(Table::other, key, own));
    switch (keys::in_merge(key.front())) {
      case keys::InMerge::access:
        if (tx_.range()->group != kRootGroup) other_[key] = joined_access(own, value);
        break;
      case keys::InMerge::usage: other_[key] = joined_usage(own, value); break;
      case keys::InMerge::count: other_[key] = joined_count(std::move(own), value); break;
      case keys::InMerge::trim_mark:
        if (!is_cut(bucket)) other_[key] = value;
        break;
      case keys::InMerge::followers: expect(followers_[bucket].ParseFromString(value)); break;
      default: expect(false);
    }
    return {};
  }

  // A closed bucket is always safe: a writer opens it again, ordered against its deletion.
  std::string joined_access(const std::string& own, const std::string& value) {
    BucketAccess access, added;
    expect(access.ParseFromString(own) && added.ParseFromString(value));
    access.set_generation(std::max(access.generation(), added.generation()));
    access.set_closed(access.closed() || added.closed());
    access.set_gone(access.gone() || added.gone());
    return access.SerializeAsString();
  }

  std::string joined_usage(const std::string& own, const std::string& value) {
    Result<StoredUsage> sum = own.empty() ? StoredUsage() : decode_usage(own);
    const Result<StoredUsage> added = decode_usage(value);
    if (!expect(sum && added)) return {};
    if (added->latest >= sum->latest) sum->owner = added->owner;
    sum->latest = std::max(sum->latest, added->latest);
    for (const StoredClass& each : added->classes) {
      StoredClass& in = sum->of(each.name);
      in.bytes += each.bytes;
      in.objects += each.objects;
      in.upload_bytes += each.upload_bytes;
      in.begun += each.begun;
      in.ended += each.ended;
    }
    return encode_usage(*sum);
  }

  // Objects and bytes, each a term of a sum: see counts.h.
  std::string joined_count(std::string own, const std::string& value) {
    own.resize(2 * sizeof(std::uint64_t));
    if (!expect(value.size() == own.size())) return {};
    for (std::size_t at = 0; at < own.size(); at += sizeof(std::uint64_t)) {
      store_le(own.data() + at, load_le<std::uint64_t>(own.data() + at) + load_le<std::uint64_t>(value.data() + at));
    }
    return own;
  }

  // In the bucket that both groups have, each follower continues from its position in the target.
  Result<void> join_followers() {
    constexpr std::string_view kDiffer = "a backup or replication follows only a part of a bucket";
    if (!is_cut(first_bucket())) return {};
    const Followers of_source = std::move(followers_[first_bucket()]);
    followers_.erase(first_bucket());
    Followers joined;
    TRY_OK(tx_.read(Table::other, keys::followers(first_bucket()), joined));
    if (!expect(joined.followers_size() == of_source.followers_size(), kDiffer) || joined.followers().empty()) return {};
    for (Followers::Follower& follower : *joined.mutable_followers()) {
      const auto other = std::ranges::find(of_source.followers(), follower.name(), &Followers::Follower::name);
      if (!expect(other != of_source.followers().end(), kDiffer)) return {};
      const auto add_span = [&](const std::string& start, std::uint64_t released) {
        MergedSpan& span = *follower.add_merged();
        span.set_start(start);
        span.set_released(released);
        span.set_merged_at(std::max(tx_.totals().order, totals_.order));
      };
      const std::string start = source_.from.substr(keys::kBucketSize);
      if (std::ranges::count(other->merged(), start, &MergedSpan::start) == 0) add_span(start, other->released());
      for (const MergedSpan& earlier : other->merged()) {
        if (source_.owns(first_bucket(), earlier.start())) add_span(earlier.start(), earlier.released());
      }
    }
    followers_[first_bucket()] = std::move(joined);
    return {};
  }

  // This rebuilds every row that follows from the manifests.
  Result<void> refer(ManifestId id) {
    TRY(const bool is_here, tx_.exists(Table::manifests, keys::manifest(id)));
    if (is_here) return add_reference(tx_, id);
    const Manifest& manifest = manifests_.at(id);
    for (const Slice& slice : manifest.slices()) TRY_OK(refer(slice.manifest()));
    name_contents(tx_, id, manifest);
    tx_.write(Table::manifests, keys::manifest(id), manifest);
    return enter_domain(tx_, id, manifest);
  }

  Result<void> mark_restored(ManifestId id) {
    TierMove move;
    TRY(const bool found, tx_.read(Table::other, keys::tier_move(id), move));
    move.set_at_home(true);
    if (found) tx_.write(Table::other, keys::tier_move(id), move);
    return {};
  }

  Transaction& tx_;
  const RangeRows& rows_;
  const GroupRange source_;
  std::string_view obstacle_;  // the first one
  Totals totals_;              // of the source
  std::map<ManifestId, Manifest> manifests_;
  std::vector<ManifestId> references_;  // one for each version and part
  std::vector<ManifestId> rewrapped_;   // the target has them, and takes the source's wrapped key
  std::vector<Version> versions_;
  std::vector<ManifestId> restored_;  // from a remote class
  std::map<std::string, std::string> other_, links_;
  std::map<BucketId, Followers> followers_;
  RefuseCopies refused_;
};

}  // namespace

Result<CommandResult> absorb_range(Transaction& tx, const Step& step, const RangeRows& rows) {
  Absorption absorption(tx, rows);
  TRY(const std::string_view obstacle, absorption.prepare());
  if (!obstacle.empty()) return refuse(STALE, obstacle);
  TRY_OK(absorption.store(step));
  return CommandResult();
}

}  // namespace gabion::metadata::apply
