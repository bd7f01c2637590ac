// DeduplicatingWriter is the Writer of an object in a bucket that stores once what is the same in its tenant's objects. It
// cuts the plaintext where its content says, and asks the metadata for each piece, by its fingerprint, before it stores it:
// see KeepBlock in records.proto. A piece is a manifest of its own, with a data key of its own, and the object's manifest has
// slices of them. So everything below and beside it (reading, copying, repair, moving, rotation of keys) knows nothing of
// deduplication. A known piece is used only after its drives have verified it; otherwise it is stored again.
//
// Fingerprints and cuts depend on a secret of the tenant's key and on the storage class. What is not under the same key, or is
// in another class, another group of the metadata or another tenant's bucket, is never compared, and no id tells of the
// content.
//
// What comes to no more than a small block is stored as it always is: asking would take longer than storing it. Belongs to one
// task. At most kPiecesAtOnce pieces are on their way while the next one fills.
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "common/content_cutter.h"
#include "common/crypto/digest.h"
#include "gateway/data/block_writer.h"

namespace gabion::gateway::data {

class BlockStore;

class DeduplicatingWriter final : public Writer {
 public:
  static constexpr std::size_t kPiecesAtOnce = 4;

  // `key_name`: as for KeyStore::new_data_key(), whose fingerprint_secret() is `secret`.
  DeduplicatingWriter(BlockStore& store, Context ctx, std::optional<std::uint64_t> size_hint, std::string key_name,
                      SecretKey secret, std::string storage_class, DeduplicationScope scope);
  ~DeduplicatingWriter() override;

  task<Result<void>> append(ByteView plaintext) override;
  task<Result<Written>> finish() override;
  void release() override;

 private:
  // What outlives the writer while pieces are on their way: one write, as the metadata knows it.
  struct Write;
  struct Piece;

  task<Result<void>> take(ByteView plaintext);
  task<Result<void>> begin_piece();
  void add(ByteView plaintext);
  task<Result<void>> end_piece();
  task<Result<void>> settle(std::size_t most);
  task<Result<Written>> finish_small();
  // Finds or stores the piece.
  static task<void> keep(std::shared_ptr<Write> write, std::shared_ptr<Piece> piece);
  static task<Result<metadata::ManifestId>> find_or_store(Write& write, Piece& piece);
  static task<Result<bool>> is_reusable(Write& write, metadata::ManifestId id);
  static task<Result<metadata::ManifestId>> store(Write& write, Piece& piece, metadata::Command command);

  const std::shared_ptr<Write> write_;
  const std::optional<std::uint64_t> size_hint_;
  ContentCutter cutter_;
  Digest digest_{DigestKind::sha256};  // of the piece that fills
  std::shared_ptr<Piece> filling_;
  std::deque<std::shared_ptr<Piece>> on_their_way_;
  std::uint32_t places_ = 0;
  std::unique_ptr<Writer> small_;  // has all of it, when that is little
  Written written_;
  std::optional<Error> failed_;  // nothing is taken any more
};

}  // namespace gabion::gateway::data
