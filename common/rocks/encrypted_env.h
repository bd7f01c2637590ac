// Encrypts the tables and the MANIFEST of a RocksDB with AES-256-CTR, through RocksDB's classes for encrypted files. Its other
// files hold no keys or values. Files that were written before the node had its key are read as they are. Thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/crypto/node_key.h"

namespace rocksdb {
class Env;
}  // namespace rocksdb

namespace gabion {

// The cipher of one file, which begins with a prefix: a magic number, and the salt of its key.
class FileCipher {
 public:
  static constexpr std::size_t kPrefixBytes = 32;

  // Whether files with this name or path are encrypted.
  static bool covers(std::string_view path);
  static bool is_prefix(std::string_view start);
  static std::string new_prefix(const NodeKey& key);
  // Nothing for a file that begins otherwise, and without a key.
  static std::optional<FileCipher> of(std::string_view start, const NodeKey& key);

  // Encrypts or decrypts. `offset` includes the prefix.
  void apply(std::uint64_t offset, MutableBytes bytes) const;

 private:
  explicit FileCipher(const SecretKey& key) : key_(key) {}
  SecretKey key_;
};

// A table whose prefix is damaged is neither encrypted nor this. `end` is the last eight bytes of the file.
bool ends_plaintext_table(std::string_view end);

// `base` outlives it. A MANIFEST that is open when the key is set is encrypted at its next write.
std::unique_ptr<rocksdb::Env> encrypted_env(rocksdb::Env& base, NodeKey key);

}  // namespace gabion
