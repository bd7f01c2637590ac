// Where the encrypted metadata meets plaintext: in files that travel between nodes, and in those from before the node key.
// Functions block.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "common/crypto/node_key.h"
#include "common/disk/disk.h"

namespace rocksdb {
class DB;
class ColumnFamilyHandle;
}  // namespace rocksdb

namespace gabion::metadata {

// A file of a state, which is read and written as plaintext however it is stored.
Result<std::unique_ptr<File>> open_as_plaintext(Disk& disk, const std::string& path, OpenMode mode, const NodeKey& key);

// Compacts a limited amount of plaintext tables, which encrypts them and the MANIFEST. False once nothing is left.
bool rewrite_plaintext_tables(rocksdb::DB& db, std::span<rocksdb::ColumnFamilyHandle* const> families);

struct PlaintextBytes {
  std::uint64_t states = 0, log = 0;
};
// Of all copies on the drive. A file that is too short to tell counts as one byte.
Result<PlaintextBytes> measure_plaintext(Disk& drive);

}  // namespace gabion::metadata
