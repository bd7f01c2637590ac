// pad_index INDEX SHARDS gives the index of a stopped drive the entries of so many more shards.
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/write_batch.h>

#include <cstdio>
#include <cstdlib>

#include "chunkserver/rocks_index.h"
#include "common/bytes.h"

namespace {

constexpr std::uint64_t kEntriesInTable = 150'000;

void require(const rocksdb::Status& status) {
  if (status.ok()) return;
  std::fprintf(stderr, "%s\n", status.ToString().c_str());
  std::_Exit(EXIT_FAILURE);
}

}  // namespace

int main(int count, char** words) {
  if (count != 3) return EXIT_FAILURE;
  const std::string path = words[1];
  const std::uint64_t shards = std::strtoull(words[2], nullptr, 10);
  const gabion::chunkserver::RocksShared shared;
  const rocksdb::Options options = shared.options();
  const std::string entry(32, '\0');
  std::vector<std::string> tables;
  for (std::uint64_t shard = 0; shard < shards;) {
    rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), options, nullptr, false);
    require(writer.Open(tables.emplace_back(path + "-" + std::to_string(shard))));
    for (const std::uint64_t end = std::min(shards, shard + kEntriesInTable); shard < end; ++shard) {
      std::string key = "S";
      gabion::append_be64(key, UINT64_MAX / shards * shard);
      key.resize(18);
      require(writer.Put(key, entry));
    }
    require(writer.Finish());
  }
  rocksdb::DB* opened = nullptr;
  require(rocksdb::DB::Open(options, path, &opened));
  const std::unique_ptr<rocksdb::DB> db(opened);
  // Only in an empty index do all new tables go to the last level, where they cause no compaction.
  rocksdb::WriteBatch removal, rows;
  {
    const std::unique_ptr<rocksdb::Iterator> row(db->NewIterator({}));
    for (row->SeekToFirst(); row->Valid(); row->Next()) {
      require(removal.Delete(row->key()));
      require(rows.Put(row->key(), row->value()));
    }
    require(row->status());
  }
  require(db->Write({}, &removal));
  rocksdb::CompactRangeOptions compaction;
  compaction.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  require(db->CompactRange(compaction, nullptr, nullptr));
  rocksdb::IngestExternalFileOptions ingestion;
  ingestion.move_files = true;
  require(db->IngestExternalFile(tables, ingestion));
  require(db->Write({}, &rows));
  require(db->Flush({}));
  return EXIT_SUCCESS;
}
