#include "metadata/state/bound_rows.h"

#include <bit>

#include "common/crypto/crc.h"
#include "common/encoding.h"
#include "common/log.h"
#include "metadata/state/keys.h"

namespace gabion::metadata {
namespace {

constexpr char kBoundMark = '\0';
constexpr std::size_t kBindingBytes = 1 + sizeof(std::uint32_t);

Counter& foreign_row_counter() {
  static Counter counter;
  return counter;
}

bool takes_binding(Table table, std::string_view key) {
  if (table != Table::other) return table != Table::journal;
  return key.starts_with(keys::all_buckets()) || key.starts_with(keys::all_documents());
}

std::uint32_t binding_of(Table table, std::string_view key) { return crc32c(static_cast<std::uint32_t>(table), as_bytes(key)); }

// Where the value begins in the stored row; nullopt when the row is bound to another key.
std::optional<std::size_t> value_offset(Table table, std::string_view key, std::string_view stored) {
  if (!stored.starts_with(kBoundMark) || !takes_binding(table, key)) return 0;
  if (stored.size() < kBindingBytes || load_le<std::uint32_t>(stored.data() + 1) != binding_of(table, key)) return std::nullopt;
  return kBindingBytes;
}

class UnbindingIterator final : public KvIterator {
 public:
  UnbindingIterator(Table table, std::unique_ptr<KvIterator> stored) : table_(table), stored_(std::move(stored)) {}
  void seek(std::string_view key) override {
    stored_->seek(key);
    load();
  }
  void next() override {
    stored_->next();
    load();
  }
  bool valid() const override { return valid_; }
  Result<void> status() const override { return checked_ ? stored_->status() : checked_; }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return value_; }

 private:
  void load() {
    valid_ = checked_ && stored_->valid();
    if (!valid_) return;
    key_ = stored_->key();
    value_ = stored_->value();
    if (const auto offset = value_offset(table_, key_, value_)) {
      value_.remove_prefix(*offset);
    } else {
      checked_ = foreign_row(table_, key_, ReadMode::wait);
      valid_ = false;
    }
  }

  const Table table_;
  const std::unique_ptr<KvIterator> stored_;
  Result<void> checked_;
  bool valid_ = false;
  std::string_view key_, value_;
};

}  // namespace

std::string bind_row(Table table, std::string_view key, std::string value) {
  if (!takes_binding(table, key)) return value;
  value.insert(0, kBindingBytes, kBoundMark);
  store_le(value.data() + 1, binding_of(table, key));
  return value;
}

Result<Row> unbind_row(Table table, std::string_view key, std::string stored, ReadMode mode) {
  const auto offset = value_offset(table, key, stored);
  if (!offset) return foreign_row(table, key, mode);
  stored.erase(0, *offset);
  return Row(std::move(stored));
}

std::unique_ptr<KvIterator> unbind_rows(Table table, std::unique_ptr<KvIterator> stored) {
  return std::make_unique<UnbindingIterator>(table, std::move(stored));
}

Error foreign_row(Table table, std::string_view key, ReadMode mode) {
  constexpr std::string_view kMessage = "the metadata store returned a row that belongs to another key";
  foreign_row_counter().add();
  // A fault that hits every read must not flood the log.
  if (const std::uint64_t count = foreign_rows().value(); std::has_single_bit(count)) {
    LOG(error, "metadata", kMessage, field("table", static_cast<unsigned>(table)), field("key", hex_encode(as_bytes(key))),
        field("count", count));
  }
  return {mode == ReadMode::cached_only ? Errc::would_block : Errc::corrupt, std::string(kMessage)};
}

const Counter& foreign_rows() { return foreign_row_counter(); }

}  // namespace gabion::metadata
