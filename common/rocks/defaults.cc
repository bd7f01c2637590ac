#include "common/rocks/defaults.h"

#include "common/bytes.h"

namespace gabion {

rocksdb::DBOptions default_db_options() {
  rocksdb::DBOptions options;
  options.compaction_readahead_size = 512 * KiB;  // 7.8 allocates this for each input table
  options.fail_if_options_file_error = false;     // Gabion never reads that file
  options.write_dbid_to_manifest = false;
  return options;
}

rocksdb::ColumnFamilyOptions default_family_options() {
  rocksdb::ColumnFamilyOptions options;
  options.level_compaction_dynamic_level_bytes = true;
  return options;
}

rocksdb::BlockBasedTableOptions default_table_options() {
  rocksdb::BlockBasedTableOptions options;
  options.format_version = 5;  // 7.8 cannot read 6
  options.optimize_filters_for_memory = false;
  return options;
}

}  // namespace gabion
