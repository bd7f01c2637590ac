#include "maintenance/backup/row_writer.h"

#include <algorithm>
#include <memory>

#include "common/async.h"
#include "gateway/objects/encryption.pb.h"

namespace gabion::backup {
namespace {

constexpr std::size_t kDescribedAtOnce = 64;
constexpr std::size_t kRowBytesAtOnce = 16 * MiB;  // of rows and manifests
constexpr std::size_t kWitnessBytes = 8;
constexpr Duration kReadAgain = std::chrono::seconds(2);

Error content_gone() { return {Errc::not_found, std::string(repository::kContentGone)}; }

// Of a leaf's first sealed bytes, which stay the same through repair, re-encoding and key rotation.
std::string witness_of(const metadata::Manifest& leaf) {
  std::string_view sealed = leaf.inline_data();
  if (!leaf.blocks().empty()) sealed = leaf.blocks(0).sealed_as().empty() ? leaf.blocks(0).id() : leaf.blocks(0).sealed_as();
  return std::string(sealed.substr(sealed.size() - std::min(sealed.size(), kWitnessBytes)));
}

task<Result<metadata::Manifest>> find_content(const Work& work, metadata::GroupId group, metadata::ManifestId id) {
  auto found = co_await work.blocks.find_manifest(work.soon(), group, id);
  if (found) co_return found;
  if (found.error().code == Errc::not_found) co_return content_gone();
  co_return found.error().as(Errc::unavailable);  // never taken for a lost content
}

}  // namespace

task<Result<void>> take_bandwidth(const Work& work, std::uint64_t bytes, SharedStopFlag stopping) {
  if (!stopping->is_set()) co_await work.blocks.core().pace.take(bytes);
  if (stopping->is_set()) co_return Error(Errc::cancelled, "the backup is stopping");
  co_return Result<void>();
}

// The plaintext of one extent. After a failure it goes on where it was, with the manifest as it is by then.
class RowWriter::Stream {
 public:
  Stream(RowWriter& owner, metadata::GroupId group, const repository::Extent& extent, std::optional<metadata::Manifest> leaf)
      : owner_(owner),
        group_(group),
        id_(extent.manifest()),
        offset_(extent.offset()),
        left_(extent.length()),
        leaf_(std::move(leaf)) {}

  static task<Result<repository::Source>> as_source(std::shared_ptr<Stream> stream) {
    co_return repository::Source([stream] { return stream->next(); });
  }

 private:
  task<Result<Bytes>> next();
  task<Result<Bytes>> read();

  RowWriter& owner_;
  const metadata::GroupId group_;
  const metadata::ManifestId id_;
  std::uint64_t offset_, left_;
  std::optional<metadata::Manifest> leaf_;
  std::unique_ptr<gateway::data::Reader> reader_;
};

task<Result<Bytes>> RowWriter::Stream::read() {
  const Work& work = owner_.work_;
  if (!reader_) {
    Context ctx;
    ctx.priority = Priority::background;
    CO_TRY(reader_, co_await work.blocks.read_for_upkeep(ctx, group_, id_, *leaf_, offset_, left_));
  }
  co_return co_await reader_->next();
}

task<Result<Bytes>> RowWriter::Stream::next() {
  const Work& work = owner_.work_;
  if (left_ == 0) co_return Bytes();
  const TimePoint give_up = work.clock.now() + owner_.patience_;
  for (bool again = false;; again = true) {
    if (!leaf_ || again) {
      CO_TRY(leaf_, co_await find_content(work, group_, id_));
    }
    if (work.keys.is_destroyed(leaf_->wrapped_key())) co_return content_gone();
    auto bytes = co_await read();
    if (bytes) {
      offset_ += bytes->size();
      left_ -= bytes->size();
      if (left_ == 0) reader_.reset();
      owner_.options_.count_bytes(bytes->size());
      CO_CHECK(co_await take_bandwidth(work, bytes->size(), owner_.options_.stopping));
      co_return bytes;
    }
    reader_.reset();
    // The manifest may have been re-encoded or rewrapped.
    if (!again) continue;
    const Error& error = bytes.error();
    if (error.code == Errc::exhausted || owner_.options_.stopping->is_set()) co_return error.as(Errc::unavailable);
    if (error.code == Errc::corrupt || error.code == Errc::denied) co_return error.as(Errc::corrupt);
    if (work.clock.now() >= give_up) {
      owner_.met_absent_drives_ = true;
      co_return error.as(Errc::corrupt);
    }
    co_await owner_.options_.stopping->sleep(work.clock, kReadAgain);
  }
}

Result<void> RowWriter::identify(const metadata::Manifest& leaf, repository::Extent& extent) const {
  if (work_.keys.is_destroyed(leaf.wrapped_key())) return content_gone();
  extent.set_witness(witness_of(leaf));
  const auto by = work_.keys.wrapped_by(leaf.wrapped_key());
  const auto key = by ? work_.keys.known()->find(by->key) : nullptr;
  if (key) extent.set_kms_key(key->record.bucket() != 0 ? key->record.above() : key->record.id());
  return {};
}

task<Result<void>> RowWriter::add_extents(Described& described) {
  repository::Row& row = described.row;
  CO_TRY(metadata::Manifest manifest, co_await find_content(work_, described.group, row.version().manifest()));
  *row.mutable_parts() = manifest.parts();
  if (manifest.slices().empty() && manifest.size() != 0) {
    repository::Extent& whole = *row.add_extents();
    whole.set_manifest(row.version().manifest());
    whole.set_length(manifest.size());
    co_return identify(described.leaf.emplace(std::move(manifest)), whole);
  }
  // A few at once, as many versions are described at once.
  constexpr int kLeavesAtOnce = 4;
  for (int first = 0; first < manifest.slices_size(); first += kLeavesAtOnce) {
    if (options_.stopping->is_set()) co_return Error(Errc::cancelled, "the backup is stopping");
    const int end = std::min(first + kLeavesAtOnce, manifest.slices_size());
    std::vector<task<Result<metadata::Manifest>>> lookups;
    lookups.reserve(kLeavesAtOnce);
    for (int i = first; i < end; ++i) lookups.push_back(find_content(work_, described.group, manifest.slices(i).manifest()));
    const auto leaves = co_await gather(std::move(lookups));
    for (int i = first; i < end; ++i) {
      const metadata::Slice& slice = manifest.slices(i);
      if (!leaves[i - first]) co_return leaves[i - first].error();
      if (slice.length() == 0) continue;
      repository::Extent& extent = *row.add_extents();
      extent.set_manifest(slice.manifest());
      extent.set_offset(slice.offset());
      extent.set_length(slice.length());
      CO_CHECK(identify(*leaves[i - first], extent));
    }
  }
  co_return Result<void>();
}

task<Result<RowWriter::Described>> RowWriter::describe(const gateway::upkeep::FeedItem& item) {
  Described out;
  out.group = item.group;
  out.row.set_stored_key(item.stored_key);
  *out.row.mutable_version() = item.version;
  out.row.set_removed(item.removed);
  out.row.set_added(item.added);
  out.row.set_time_us(item.order);
  gateway::objects::ObjectEncryption encryption;
  out.row.set_client_encrypted(encryption.ParseFromString(item.version.encryption()) && !encryption.nonce().empty());
  if (item.removed || item.version.manifest() == 0) co_return out;
  const auto added = co_await add_extents(out);
  if (added) co_return out;
  if (added.error().code != Errc::not_found) co_return added.error();
  out.row.clear_extents();
  out.row.set_missing(added.error().message);
  co_return out;
}

// A repository may hold long extents whole, and those are not stored again.
task<Result<void>> RowWriter::split_extents(repository::Row& row) {
  const auto is_long = [](const repository::Extent& extent) { return extent.length() > repository::kResumedExtentBytes; };
  if (std::ranges::none_of(row.extents(), is_long)) co_return Result<void>();
  google::protobuf::RepeatedPtrField<repository::Extent> wholes;
  wholes.Swap(row.mutable_extents());
  for (const repository::Extent& whole : wholes) {
    bool stays = !is_long(whole);
    if (!stays) {
      CO_TRY(stays, co_await writer_.has(whole));
    }
    const std::uint64_t each = stays ? whole.length() : repository::kResumedExtentBytes;
    for (std::uint64_t done = 0; done < whole.length(); done += each) {
      repository::Extent& part = *row.add_extents() = whole;
      part.set_offset(whole.offset() + done);
      part.set_length(std::min(each, whole.length() - done));
    }
  }
  co_return Result<void>();
}

task<Result<void>> RowWriter::write_rows(std::vector<Described> described, std::vector<repository::Damage>& missing) {
  for (Described& one : described) CO_CHECK(co_await split_extents(one.row));
  std::vector<repository::Row> rows;
  rows.reserve(described.size());
  for (const Described& one : described) rows.push_back(one.row);
  const repository::OpenExtent open = [this, &described](std::size_t row, int extent) {
    const Described& one = described[row];
    return Stream::as_source(std::make_shared<Stream>(*this, one.group, one.row.extents(extent), one.leaf));
  };
  CO_TRY(repository::Written written, co_await writer_.write(std::move(rows), open));
  for (repository::Damage& damage : written.missing) {
    if (!repository::is_content_gone(damage.problem)) missing.push_back(std::move(damage));
  }
  co_return Result<void>();
}

task<Result<std::vector<repository::Damage>>> RowWriter::write(const std::vector<gateway::upkeep::FeedItem>& items,
                                                               Duration patience) {
  patience_ = patience;
  met_absent_drives_ = false;
  // The items may be under a key that was made a moment ago.
  CO_CHECK(co_await work_.keys.catch_up(work_.soon()));
  std::vector<repository::Damage> missing;
  std::vector<Described> described;
  std::size_t bytes = 0;
  for (std::size_t next = 0; next < items.size();) {
    std::vector<task<Result<Described>>> lookups;
    while (next < items.size() && lookups.size() < kDescribedAtOnce) lookups.push_back(describe(items[next++]));
    auto found = co_await gather(std::move(lookups));
    for (auto& one : found) {
      if (!one) co_return one.error();
      if (skips_gone_ && one->row.extents().empty()) continue;
      bytes += one->row.ByteSizeLong() + (one->leaf ? one->leaf->ByteSizeLong() : 0);
      described.push_back(*std::move(one));
    }
    if (next < items.size() && bytes < kRowBytesAtOnce) continue;
    CO_CHECK(co_await write_rows(std::exchange(described, {}), missing));
    bytes = 0;
  }
  co_return missing;
}

task<Result<void>> RowWriter::write_again(std::vector<gateway::upkeep::FeedItem> items) {
  skips_gone_ = true;
  const auto written = co_await write(items, Duration());
  skips_gone_ = false;
  CO_CHECK(written);
  co_return Result<void>();
}

}  // namespace gabion::backup
