#include "gateway/data/deduplicating_writer.h"

#include <algorithm>

#include "gateway/data/block_store.h"
#include "gateway/data/compressing_writer.h"
#include "gateway/data/shard_presence.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kStep = 1 * MiB;  // plaintext waits in buffers of this size
constexpr std::size_t kWriteIdBytes = 16;

SecretKey derive(const SecretKey& secret, std::string_view purpose, std::string_view storage_class) {
  const std::string key = hmac_sha256(as_text(secret.view()), std::string(purpose).append(storage_class));
  return *SecretKey::from_raw(key);
}

}  // namespace

struct DeduplicatingWriter::Write {
  Write(BlockStore& s, Context x, std::string name, std::string in_class, const SecretKey& secret, DeduplicationScope within)
      : blocks(s), core(s.core()), ctx(x), key_name(std::move(name)), storage_class(std::move(in_class)),
        fingerprints(derive(secret, "blocks of ", storage_class)), scope(std::move(within)), id(kWriteIdBytes, '\0') {
    core.deps.rng.fill(std::as_writable_bytes(std::span(id)));
  }
  // The last piece is done, so nothing is kept any more after the collector has ended it.
  ~Write() {
    if (begun && !released) core.abandoned_writes.add(id);
  }

  bool compresses(std::size_t plain) const { return scope.compress && plain > kInlineMax; }
  // What storing a piece takes: its frames, and one buffer in which it is sealed and coded.
  std::size_t memory_to_store(std::size_t plain) const {
    const BlockLayout layout(core.profile(storage_class), plain, plain <= kCopiesMax);
    return MemoryBudget::footprint(layout.buffer_bytes()) + (compresses(plain) ? CompressingWriter::memory_for(plain) : 0);
  }
  std::unique_ptr<Writer> writer(std::size_t plain, KeyStore::DataKey key, MemoryBudget::Lease lease) const {
    if (!compresses(plain)) {
      return std::make_unique<BlockWriter>(core, ctx, plain, std::move(key), storage_class, std::move(lease));
    }
    FrameMemory::Grant grant;
    grant.memory = std::move(lease);
    return std::make_unique<CompressingWriter>(core, ctx, plain, std::move(key), storage_class, scope.domain, std::move(grant));
  }

  BlockStore& blocks;
  Core& core;
  const Context ctx;
  const std::string key_name, storage_class;
  const SecretKey fingerprints;
  const DeduplicationScope scope;
  std::string id;
  bool begun = false;     // something may be kept for it
  bool released = false;  // its object has what was kept, or may have it
  bool given_up = false;  // nothing will be committed
};

struct DeduplicatingWriter::Piece {
  std::uint32_t place = 0;
  std::string fingerprint;
  std::uint32_t length = 0;
  std::size_t capacity = 0;
  std::vector<Buffer> plain;   // all but the last one are full
  MemoryBudget::Lease lease;   // for what is still to come: buffers, and the block that they make
  std::optional<Result<metadata::ManifestId>> result;
  Event done;
};

DeduplicatingWriter::DeduplicatingWriter(BlockStore& store, Context ctx, std::optional<std::uint64_t> size_hint,
                                         std::string key_name, SecretKey secret, std::string storage_class,
                                         DeduplicationScope scope)
    : write_(std::make_shared<Write>(store, ctx, std::move(key_name), std::move(storage_class), secret, std::move(scope))),
      size_hint_(size_hint),
      cutter_(derive(secret, "cuts of ", write_->storage_class)) {}

DeduplicatingWriter::~DeduplicatingWriter() { write_->given_up = !write_->released; }

void DeduplicatingWriter::release() {
  if (small_) small_->release();
  write_->released = true;
}

task<Result<void>> DeduplicatingWriter::append(ByteView plaintext) {
  if (failed_) co_return *failed_;
  auto taken = co_await take(plaintext);
  if (!taken) failed_ = taken.error();
  co_return taken;
}

task<Result<void>> DeduplicatingWriter::take(ByteView plaintext) {
  while (!plaintext.empty()) {
    if (!filling_) CO_CHECK(co_await begin_piece());
    const std::size_t taken = cutter_.take(plaintext.first(std::min(plaintext.size(), filling_->capacity - filling_->length)));
    add(plaintext.first(taken));
    plaintext = plaintext.subspan(taken);
    if (cutter_.at_cut() || filling_->length == filling_->capacity) CO_CHECK(co_await end_piece());
  }
  co_return Result<void>();
}

// All memory that the piece will need comes at once: a writer that waited for more while it holds some could wait for another
// one that does the same.
task<Result<void>> DeduplicatingWriter::begin_piece() {
  CO_CHECK(co_await settle(kPiecesAtOnce - 1));
  Core& core = write_->core;
  auto piece = std::make_shared<Piece>();
  piece->place = places_;
  piece->capacity = ContentCutter::kMost;
  if (size_hint_ && *size_hint_ > written_.manifest.size()) {
    piece->capacity = std::min<std::uint64_t>(piece->capacity, *size_hint_ - written_.manifest.size());
  }
  const std::size_t buffers = (piece->capacity + kStep - 1) / kStep * MemoryBudget::footprint(std::min(kStep, piece->capacity));
  const std::size_t bytes = buffers + write_->memory_to_store(piece->capacity);
  CO_TRY(piece->lease, co_await core.deps.memory.acquire(write_->ctx, bytes));
  filling_ = std::move(piece);
  co_return Result<void>();
}

void DeduplicatingWriter::add(ByteView plaintext) {
  digest_.update(plaintext);
  MemoryBudget& memory = write_->core.deps.memory;
  const std::size_t step = std::min(kStep, filling_->capacity);
  while (!plaintext.empty()) {
    const std::size_t in_buffer = filling_->length % step;
    if (in_buffer == 0) {
      filling_->plain.push_back(memory.allocate(filling_->lease.split(MemoryBudget::footprint(step)), step));
    }
    const std::size_t n = std::min(plaintext.size(), step - in_buffer);
    std::memcpy(filling_->plain.back().data() + in_buffer, plaintext.data(), n);
    filling_->length += static_cast<std::uint32_t>(n);
    plaintext = plaintext.subspan(n);
  }
}

task<Result<void>> DeduplicatingWriter::end_piece() {
  const auto piece = std::exchange(filling_, nullptr);
  piece->fingerprint = hmac_sha256(as_text(write_->fingerprints.view()), digest_.finish());
  const std::size_t coded = write_->memory_to_store(piece->length);
  piece->lease = piece->lease.split(std::min(piece->lease.bytes(), coded));  // the rest is for others
  written_.manifest.set_size(written_.manifest.size() + piece->length);
  ++places_;
  write_->begun = true;
  const Executor executor = co_await asio::this_coro::executor;
  if (!spawn(executor, write_->core.gate, "keep a block", keep(write_, piece))) {
    co_return Error(Errc::cancelled, "the data store is closing");
  }
  on_their_way_.push_back(piece);
  co_return Result<void>();
}

task<Result<void>> DeduplicatingWriter::settle(std::size_t most) {
  while (on_their_way_.size() > most) {
    const auto piece = on_their_way_.front();
    co_await piece->done.wait();
    on_their_way_.pop_front();
    CO_TRY(const metadata::ManifestId manifest, std::move(*piece->result));
    metadata::Slice& slice = *written_.manifest.add_slices();
    slice.set_manifest(manifest);
    slice.set_length(piece->length);
  }
  co_return Result<void>();
}

task<void> DeduplicatingWriter::keep(std::shared_ptr<Write> write, std::shared_ptr<Piece> piece) {
  piece->result = co_await find_or_store(*write, *piece);
  piece->plain.clear();
  piece->lease.reset();
  piece->done.set();
}

task<Result<metadata::ManifestId>> DeduplicatingWriter::find_or_store(Write& write, Piece& piece) {
  metadata::Command command;
  metadata::KeepBlock& keep = *command.mutable_keep_block();
  keep.set_bucket(write.scope.bucket);
  keep.set_key(write.scope.key);
  keep.set_write(write.id);
  keep.set_place(piece.place);
  keep.set_fingerprint(piece.fingerprint);
  keep.set_domain(write.scope.domain);
  keep.set_length(piece.length);
  CO_TRY(const auto known, co_await write.core.deps.metadata.commit(write.ctx, command));
  if (known.outcome() != metadata::APPLIED) co_return Error(Errc::unavailable, "cannot pin a block for this object now");
  if (known.manifest() != 0) {
    CO_TRY(const bool reusable, co_await is_reusable(write, known.manifest()));
    if (reusable) {
      write.core.metrics.blocks_known.add();
      write.core.metrics.bytes_known.add(piece.length);
      co_return known.manifest();
    }
    keep.set_instead_of(known.manifest());
  }
  if (write.given_up) co_return Error(Errc::cancelled, "the write was aborted");
  co_return co_await store(write, piece, std::move(command));
}

task<Result<bool>> DeduplicatingWriter::is_reusable(Write& write, metadata::ManifestId id) {
  const auto maker = static_cast<metadata::GroupId>(id >> metadata::kManifestIndexBits);
  CO_TRY(const metadata::Manifest manifest, co_await write.blocks.find_manifest(write.ctx, maker, id));
  co_return co_await is_safe_to_share(write.core, write.ctx, id, manifest, ShardCheck::verified);
}

task<Result<metadata::ManifestId>> DeduplicatingWriter::store(Write& write, Piece& piece, metadata::Command command) {
  CO_TRY(auto key, co_await write.core.deps.keys.new_data_key(write.ctx, write.key_name));
  const auto writer = write.writer(piece.length, std::move(key), std::move(piece.lease));
  std::size_t left = piece.length;
  for (const Buffer& buffer : piece.plain) {
    const ByteView plain = ByteView(buffer.span()).first(std::min(buffer.size(), left));
    CO_CHECK(co_await writer->append(plain));
    left -= plain.size();
  }
  piece.plain.clear();
  CO_TRY(Written written, co_await writer->finish());
  metadata::KeepBlock& keep = *command.mutable_keep_block();
  *keep.mutable_manifest() = std::move(written.manifest);
  for (metadata::RepairIntent& intent : written.intents) *keep.add_intents() = std::move(intent);
  const auto kept = co_await write.core.deps.metadata.commit(write.ctx, std::move(command));
  // Somebody may have stored the same meanwhile: then this block is not needed, and goes with its writer.
  const bool in_use = may_have_committed(kept) && !(kept && kept->known());
  if (in_use) writer->release();
  if (!kept) co_return kept.error();
  if (kept->outcome() != metadata::APPLIED) co_return Error(Errc::unavailable, "cannot pin a block for this object now");
  co_return kept->manifest();
}

task<Result<Written>> DeduplicatingWriter::finish() {
  if (failed_) co_return *failed_;
  if (places_ == 0 && (!filling_ || filling_->length <= kUndeduplicatedMax)) co_return co_await finish_small();
  if (filling_) CO_CHECK(co_await end_piece());
  CO_CHECK(co_await settle(0));
  written_.manifest.set_write(write_->id);
  co_return written_;
}

task<Result<Written>> DeduplicatingWriter::finish_small() {
  Core& core = write_->core;
  CO_TRY(auto key, co_await core.deps.keys.new_data_key(write_->ctx, write_->key_name));
  const auto piece = std::exchange(filling_, nullptr);
  const std::size_t length = piece ? piece->length : 0;
  small_ = write_->writer(length, std::move(key), piece ? std::move(piece->lease) : MemoryBudget::Lease());
  if (piece) CO_CHECK(co_await small_->append(ByteView(piece->plain.front().span()).first(length)));
  co_return co_await small_->finish();
}

}  // namespace gabion::gateway::data
