// Row binding: from feature level 1 on, the rows that decide which bytes a request gets are stored with a hash of their own key.
// A store that returns another key's row is then detected instead of believed. Thread-safe.
//
//   bound row = 0x00 | CRC32C of table and key (4 bytes, little-endian) | protobuf
//
// No protobuf message starts with 0x00, so rows that were written at level 0 are told apart and pass unchecked.
#pragma once

#include "common/metrics.h"
#include "metadata/state/kv_store.h"

namespace gabion::metadata {

// The value as it is stored. Rows other than versions, manifests, buckets and bucket configuration stay as they are.
std::string bind_row(Table table, std::string_view key, std::string value);

// The value without its binding. Fails as foreign_row() does when the row belongs to another key.
Result<Row> unbind_row(Table table, std::string_view key, std::string stored, ReadMode mode);

// Unbinds the rows of a scan. A row that belongs to another key ends the scan with Errc::corrupt.
std::unique_ptr<KvIterator> unbind_rows(Table table, std::unique_ptr<KvIterator> stored);

// Raises the alarm for a row that is not the one that was asked for. The error is Errc::would_block after a cache-only read, so
// that the caller reads again from the drive, and Errc::corrupt otherwise.
Error foreign_row(Table table, std::string_view key, ReadMode mode);

// How often this process has raised that alarm.
const Counter& foreign_rows();

}  // namespace gabion::metadata
