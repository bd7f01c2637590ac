#include "maintenance/loader/loader.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/objects/rules/encrypted_data.h"
#include "gateway/objects/rules/key_choice.h"
#include "maintenance/loader/content.h"

namespace gabion::loader {
namespace {

namespace data = gateway::data;
namespace objects = gateway::objects;
using With = metadata::Metadata::With;

// A larger version is stored in pieces of this size, through a multipart upload. They have nothing to do with its own parts.
constexpr std::uint64_t kPieceBytes = 64 * MiB;
constexpr std::uint64_t kPiecesMax = 10'000;
constexpr std::uint64_t kVersionBytesMax = 5 * GiB * kPiecesMax;
constexpr Duration kCommandTime = std::chrono::seconds(30);
constexpr Duration kPieceTime = std::chrono::hours(4);
// The id of a client's upload begins with the time.
constexpr std::string_view kUploadIdPrefix = "0000000000000000";

Context background(const Clock& clock, Duration time) {
  Context ctx;
  ctx.deadline = clock.now() + time;
  ctx.priority = Priority::background;
  return ctx;
}

task<Result<void>> abort_upload(metadata::Metadata& metadata, const Clock& clock, metadata::BucketId bucket, std::string key,
                                std::string id) {
  metadata::Command command;
  command.mutable_abort_upload()->set_bucket(bucket);
  command.mutable_abort_upload()->set_key(std::move(key));
  command.mutable_abort_upload()->set_upload_id(std::move(id));
  CO_CHECK(co_await metadata.commit(background(clock, kCommandTime), std::move(command)));
  co_return Result<void>();
}

bool is_loaded(const metadata::CommandResult& result) {
  return result.outcome() == metadata::STALE && result.detail() == "loaded";
}

Error refusal(const metadata::CommandResult& result) {
  const std::string& detail = result.detail();
  switch (result.outcome()) {
    case metadata::NO_SUCH_BUCKET: return {Errc::not_found, "the bucket does not exist"};
    case metadata::NO_SUCH_VERSION: return {Errc::conflict, "the version was deleted meanwhile"};
    case metadata::LOCKED: return {Errc::conflict, fmt::format("the version that it would replace is locked ({})", detail)};
    case metadata::NAME_TAKEN: return {Errc::conflict, fmt::format("'{}' is in the way", detail)};
    case metadata::NODE_MISMATCH: return {Errc::conflict, "another file or folder has its path or its id"};
    default: break;
  }
  if (detail == "after" || detail == "version") return {Errc::conflict, "the key was written meanwhile"};
  if (detail == "order") return {Errc::conflict, "the key was written meanwhile, or its current version is missing"};
  return {Errc::unavailable,
          fmt::format("the cluster changed during the write (outcome {})", static_cast<int>(result.outcome()))};
}

template <class Put>
void move_into(data::Written& written, Put& put) {
  *put.mutable_manifest() = std::move(written.manifest);
  for (metadata::RepairIntent& intent : written.intents) *put.add_intents() = std::move(intent);
}

}  // namespace

// One call of load().
class Loader::Load {
 public:
  Load(const Loader& loader, const metadata::Bucket& bucket, Item item)
      : loader_(loader), bucket_(bucket), item_(std::move(item)), version_(item_.version) {}

  task<Result<Loaded>> run();

 private:
  struct Piece {
    std::unique_ptr<data::Writer> writer;
    data::Written written;
  };

  Context soon() const { return background(loader_.clock_, kCommandTime); }
  bool is_original() const { return item_.identity == Identity::original; }
  bool has_customer_key() const { return !encryption_.stored.nonce().empty(); }
  metadata::Versioning versioning() const;
  Result<void> prepare();
  template <class Write>
  void describe(Write& write) const;
  metadata::Command put_command() const;

  task<Result<bool>> is_there() const;
  task<Result<metadata::CommandResult>> commit(metadata::Command command, data::Writer* writer = nullptr) const;
  task<Result<metadata::CommandResult>> delete_key() const;
  task<Result<std::optional<metadata::CommandResult>>> share() const;
  task<Result<Piece>> store(Content& content, std::uint64_t offset, std::uint64_t length) const;
  task<Result<metadata::CommandResult>> put(Content& content);
  task<Result<metadata::CommandResult>> put_pieces(Content& content, std::string upload);
  task<Result<metadata::CommandResult>> repair();
  task<Result<metadata::CommandResult>> write();

  const Loader& loader_;
  const metadata::Bucket& bucket_;
  Item item_;
  metadata::Version& version_;
  objects::Encryption encryption_;
  std::uint64_t bytes_ = 0;
  metadata::ManifestId repaired_manifest_ = 0;
};

metadata::Versioning Loader::Load::versioning() const {
  if (bucket_.versioning() == metadata::VERSIONING_NEVER) return metadata::VERSIONING_NEVER;
  return item_.identity == Identity::fresh_null ? metadata::VERSIONING_SUSPENDED : metadata::VERSIONING_ENABLED;
}

Result<void> Loader::Load::prepare() {
  if (version_.size() > kVersionBytesMax) return Error(Errc::too_large, "the version is larger than 10,000 parts of 5 GiB");
  if (!encryption_.stored.ParseFromString(version_.encryption())) return Error(Errc::invalid, "its encryption cannot be read");
  if (item_.tier == 0 && !loader_.data_.has_class(version_.storage_class())) version_.clear_storage_class();
  if (version_.owner().empty()) version_.set_owner(bucket_.owner());
  repaired_manifest_ = version_.manifest();
  version_.clear_manifest();
  version_.set_tier(item_.tier);
  version_.clear_restored_until_us();
  if (!metadata::is_disk(bucket_.id())) version_.clear_entry();
  return {};
}

template <class Write>
void Loader::Load::describe(Write& write) const {
  write.set_bucket(bucket_.id());
  write.set_key(item_.key);
  write.set_versioning(versioning());
  metadata::Imported& imported = *write.mutable_imported();
  imported.set_original(is_original());
  if (item_.after) imported.set_after(*item_.after);
  imported.mutable_folders()->Add(item_.folders.begin(), item_.folders.end());
}

metadata::Command Loader::Load::put_command() const {
  metadata::Command command;
  describe(*command.mutable_put_object());
  *command.mutable_put_object()->mutable_version() = version_;
  return command;
}

// Saves reading the content. The command decides all other cases.
task<Result<bool>> Loader::Load::is_there() const {
  if (metadata::is_disk(bucket_.id()) && version_.delete_marker() && version_.version_id().empty()) co_return true;
  if (version_.size() == 0) co_return false;
  const auto found = co_await loader_.metadata_.version(soon(), bucket_.id(), item_.key, version_.version_id(), With::version);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  co_return found && (version_.version_id().empty() || found->version.modified_us() == version_.modified_us());
}

// A command that is refused for what is there may have been refused for its own first copy. Then the blocks are referenced;
// otherwise the orphan search removes them.
task<Result<metadata::CommandResult>> Loader::Load::commit(metadata::Command command, data::Writer* writer) const {
  if (item_.cause != metadata::CAUSE_PLAIN) command.mutable_origin()->set_cause(item_.cause);
  auto result = co_await loader_.metadata_.commit(soon(), std::move(command));
  const bool may_be_own = result && result->outcome() == metadata::STALE &&
                          (is_loaded(*result) || result->detail() == "after" || result->detail() == "version");
  if (writer != nullptr && (data::may_have_committed(result) || may_be_own)) writer->release();
  co_return result;
}

task<Result<metadata::CommandResult>> Loader::Load::delete_key() const {
  metadata::Command command;
  metadata::DeleteObject& deletion = *command.mutable_delete_object();
  deletion.set_bucket(bucket_.id());
  deletion.set_key(item_.key);
  deletion.set_versioning(bucket_.versioning());
  deletion.set_deletion(version_.entry().deletion());
  if (item_.after) deletion.mutable_conditions()->set_if_sequence(*item_.after);
  CO_TRY(auto result, co_await commit(std::move(command)));
  if (result.outcome() == metadata::STALE) result.set_detail("after");
  co_return result;
}

// Absent: the bytes cannot be shared.
task<Result<std::optional<metadata::CommandResult>>> Loader::Load::share() const {
  std::optional<metadata::CommandResult> out;
  const VersionRef& same = *item_.same_as;
  const auto found = co_await loader_.metadata_.version(soon(), bucket_.id(), same.key, same.version_id, With::version);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  if (!found) co_return out;
  const metadata::Version& other = found->version;
  const bool has_same_bytes = other.size() == version_.size() && other.etag() == version_.etag() && other.manifest() != 0 &&
                              other.etag_parts() == version_.etag_parts();
  if (!has_same_bytes || other.storage_class() != version_.storage_class() || other.encryption() != version_.encryption()) {
    co_return out;
  }
  metadata::Command command = put_command();
  command.mutable_put_object()->mutable_share()->set_manifest(other.manifest());
  command.mutable_put_object()->mutable_share()->set_group(found->group);
  CO_TRY(auto result, co_await commit(std::move(command)));
  if (result.outcome() != metadata::SOURCE_GONE) out = std::move(result);
  co_return out;
}

task<Result<Loader::Load::Piece>> Loader::Load::store(Content& content, std::uint64_t offset, std::uint64_t length) const {
  CO_CHECK(co_await content.prepare());
  const Context ctx = background(loader_.clock_, kPieceTime);
  std::string key = objects::key_name(bucket_, encryption_);
  auto scope = objects::scope_of_bucket(loader_.accounts_, bucket_, item_.key);
  if (!item_.deduplicates || item_.tier != 0 || has_customer_key() || offset >= objects::kDeduplicatedMax) scope.reset();
  const std::string& storage_class = version_.storage_class();
  const bool compress = !has_customer_key() && objects::compresses(loader_.accounts_, bucket_);
  auto opening = scope      ? loader_.data_.write_deduplicated(ctx, std::move(key), length, storage_class, *std::move(scope))
                 : compress ? loader_.data_.write_compressed(ctx, std::move(key), length, storage_class, bucket_.owner())
                            : loader_.data_.write(ctx, std::move(key), length, storage_class);
  Piece piece;
  CO_TRY(piece.writer, co_await std::move(opening));
  CO_CHECK(co_await content.copy(*piece.writer, length));
  CO_TRY(piece.written, co_await piece.writer->finish());
  co_return piece;
}

task<Result<metadata::CommandResult>> Loader::Load::put(Content& content) {
  Piece piece;
  if (version_.size() != 0) {
    CO_TRY(piece, co_await store(content, 0, version_.size()));
  }
  CO_TRY(const metadata::Checksum checksum, co_await content.finish());
  if (checksum.algorithm() != metadata::CHECKSUM_NONE) *version_.mutable_checksum() = checksum;
  metadata::Command command = put_command();
  metadata::PutObject& put = *command.mutable_put_object();
  if (piece.writer) move_into(piece.written, put);
  if (!item_.parts.empty()) put.mutable_manifest()->mutable_parts()->Add(item_.parts.begin(), item_.parts.end());
  co_return co_await commit(std::move(command), piece.writer.get());
}

// Each piece gets a random digest, so that the completion fails if another node has loaded into the same upload.
task<Result<metadata::CommandResult>> Loader::Load::put_pieces(Content& content, std::string upload) {
  metadata::Command creation;
  creation.mutable_create_upload()->set_bucket(bucket_.id());
  metadata::Upload& begun = *creation.mutable_create_upload()->mutable_upload();
  begun.set_id(upload);
  begun.set_key(item_.key);
  *begun.mutable_attributes() = version_;
  CO_TRY(auto created, co_await commit(std::move(creation)));
  if (created.outcome() != metadata::APPLIED) co_return created;

  metadata::Command completion;
  metadata::CompleteUpload& complete = *completion.mutable_complete_upload();
  const std::uint64_t size = version_.size();
  const std::uint64_t piece_bytes = (size + kPieceBytes * kPiecesMax - 1) / (kPieceBytes * kPiecesMax) * kPieceBytes;
  for (std::uint64_t offset = 0; offset < size; offset += piece_bytes) {
    CO_TRY(Piece piece, co_await store(content, offset, std::min(piece_bytes, size - offset)));
    metadata::CompletedPart& listed = *complete.add_parts();
    listed.set_number(static_cast<std::uint32_t>(complete.parts_size()));
    listed.set_md5(objects::opaque_digest(loader_.rng_));
    metadata::Command command;
    metadata::PutPart& put = *command.mutable_put_part();
    put.set_bucket(bucket_.id());
    put.set_key(item_.key);
    put.set_upload_id(upload);
    put.mutable_part()->set_number(listed.number());
    put.mutable_part()->set_md5(listed.md5());
    move_into(piece.written, put);
    CO_TRY(auto stored, co_await commit(std::move(command), piece.writer.get()));
    if (stored.outcome() != metadata::APPLIED) co_return stored;
  }
  CO_TRY(const metadata::Checksum checksum, co_await content.finish());
  describe(complete);
  complete.set_upload_id(std::move(upload));
  complete.mutable_version()->set_etag(version_.etag());
  complete.mutable_version()->set_etag_parts(version_.etag_parts());
  if (checksum.algorithm() != metadata::CHECKSUM_NONE) *complete.mutable_version()->mutable_checksum() = checksum;
  complete.mutable_imported()->set_restates_parts(true);
  complete.mutable_imported()->mutable_parts()->Add(item_.parts.begin(), item_.parts.end());
  co_return co_await commit(std::move(completion));
}

task<Result<metadata::CommandResult>> Loader::Load::repair() {
  Content content(item_, false);
  CO_TRY(Piece piece, co_await store(content, 0, version_.size()));
  CO_CHECK(co_await content.finish());
  metadata::Command command;
  metadata::TransitionVersion& transition = *command.mutable_transition_version();
  transition.set_bucket(bucket_.id());
  transition.set_key(item_.key);
  transition.set_version_id(version_.version_id());
  transition.set_sequence(version_.sequence());
  transition.set_manifest(repaired_manifest_);
  transition.set_storage_class(version_.storage_class());
  *transition.mutable_bytes() = std::move(piece.written.manifest);
  for (metadata::RepairIntent& intent : piece.written.intents) *transition.add_intents() = std::move(intent);
  co_return co_await commit(std::move(command), piece.writer.get());
}

task<Result<metadata::CommandResult>> Loader::Load::write() {
  if (item_.identity == Identity::repaired) co_return co_await repair();
  if (version_.delete_marker()) {
    const bool takes_markers = bucket_.versioning() != metadata::VERSIONING_NEVER && !metadata::is_disk(bucket_.id());
    auto deletion = is_original() || takes_markers ? commit(put_command()) : delete_key();
    co_return co_await std::move(deletion);
  }
  if (item_.same_as && version_.size() != 0) {
    CO_TRY(auto shared, co_await share());
    if (shared) co_return *std::move(shared);
  }
  Content content(item_, !is_original() && !has_customer_key() && version_.checksum().algorithm() == metadata::CHECKSUM_NONE);
  bytes_ = version_.size();
  if (version_.size() <= kPieceBytes) co_return co_await put(content);

  // The same id for the same version, so that an upload that a dead node has left is replaced.
  const std::string name = fmt::format("{} {} {} {}", version_.sequence(), version_.modified_us(), version_.etag(), item_.key);
  const std::string upload = std::string(kUploadIdPrefix) + hex_encode(as_bytes(md5(as_bytes(name))));
  CO_CHECK(co_await abort_upload(loader_.metadata_, loader_.clock_, bucket_.id(), item_.key, upload));
  auto result = co_await put_pieces(content, upload);
  if (result && result->outcome() == metadata::APPLIED) co_return result;
  // The first error is the one to report. What stays is for abort_leftovers().
  [[maybe_unused]] const auto aborted = co_await abort_upload(loader_.metadata_, loader_.clock_, bucket_.id(), item_.key, upload);
  co_return result;
}

task<Result<Loaded>> Loader::Load::run() {
  CO_CHECK(prepare());
  Loaded loaded;
  if (is_original()) {
    CO_TRY(loaded.was_there, co_await is_there());
    if (loaded.was_there) co_return loaded;
  }
  CO_TRY(metadata::CommandResult result, co_await write());
  loaded.was_there = is_loaded(result);
  if (!loaded.was_there && result.outcome() != metadata::APPLIED) co_return refusal(result);
  loaded.version.Swap(result.mutable_version());
  loaded.bytes = bytes_;
  co_return loaded;
}

task<Result<Loaded>> Loader::load(const metadata::Bucket& bucket, Item item) const {
  Load one(*this, bucket, std::move(item));
  co_return co_await one.run();
}

task<Result<void>> Loader::abort_leftovers(metadata::BucketId bucket) const {
  metadata::ListUploadsRequest request;
  request.bucket = bucket;
  for (bool more = true; more;) {
    CO_TRY(const metadata::UploadPage page, co_await metadata_.list_uploads(background(clock_, kCommandTime), request));
    for (const metadata::Upload& upload : page.uploads) {
      if (!upload.id().starts_with(kUploadIdPrefix)) continue;
      CO_CHECK(co_await abort_upload(metadata_, clock_, bucket, upload.key(), upload.id()));
    }
    more = page.truncated;
    request.key_marker = page.next_key_marker;
    request.upload_id_marker = page.next_upload_id_marker;
  }
  co_return Result<void>();
}

}  // namespace gabion::loader
