#include "metadata/store/plaintext.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "common/log.h"
#include "common/rocks/encrypted_env.h"
#include "metadata/log/log_record.h"

namespace gabion::metadata {
namespace {

constexpr std::uint64_t kRewrittenAtOnce = 64 * MiB;  // the log cannot be cut meanwhile
constexpr std::size_t kTableMagicBytes = 8;

class PlaintextView final : public File {
 public:
  PlaintextView(std::unique_ptr<File> file, const FileCipher& cipher) : file_(std::move(file)), cipher_(cipher) {}

  Result<std::size_t> read(std::uint64_t offset, MutableBytes into, ReadMode mode) override {
    TRY(const std::size_t length, file_->read(offset + kPrefix, into, mode));
    cipher_.apply(offset + kPrefix, into.first(length));
    return length;
  }
  Result<void> write(std::uint64_t offset, std::span<const ByteView> pieces) override {
    std::vector<std::byte> bytes;
    for (const ByteView piece : pieces) bytes.insert(bytes.end(), piece.begin(), piece.end());
    cipher_.apply(offset + kPrefix, bytes);
    return file_->write(offset + kPrefix, ByteView(bytes));
  }
  Result<void> sync() override { return file_->sync(); }
  Result<std::uint64_t> size() override {
    TRY(const std::uint64_t stored, file_->size());
    return stored - kPrefix;
  }
  Result<void> truncate(std::uint64_t size) override { return file_->truncate(size + kPrefix); }

 private:
  static constexpr std::size_t kPrefix = FileCipher::kPrefixBytes;
  const std::unique_ptr<File> file_;
  const FileCipher cipher_;
};

Result<std::string> read_part(File& file, std::uint64_t offset, std::size_t length) {
  std::string part(length, '\0');
  TRY(length, file.read(offset, std::as_writable_bytes(std::span(part)), ReadMode::wait));
  part.resize(length);
  return part;
}

bool is_log_segment(std::string_view path) {
  return path.starts_with("metadata/log/") && (path.ends_with(".log") || path.ends_with(".dup"));
}

// No segment has plaintext records after an encrypted one. A table that is being written has no end yet.
Result<std::uint64_t> plaintext_in(Disk& drive, const std::string& path) {
  const auto file = drive.open(path, OpenMode::read);
  if (!file) return file.error().code == Errc::not_found ? Result<std::uint64_t>(0) : file.error();
  TRY(const std::uint64_t size, (*file)->size());
  if (is_log_segment(path)) {
    TRY(const std::string kind, read_part(**file, kSegmentHeaderSize + kRecordHeaderSize, 1));
    return kind.empty() || kind[0] == '\0' || kind[0] == kEncryptedPayload ? 0 : size;
  }
  TRY(const std::string start, read_part(**file, 0, FileCipher::kPrefixBytes));
  return FileCipher::is_prefix(start) ? 0 : std::max<std::uint64_t>(size, 1);
}

bool is_metadata_folder(std::string_view name) {
  constexpr std::array<std::string_view, 5> kNames{"log", "state", "groups", "duplicate", "incoming"};
  return std::ranges::count(kNames, name) != 0 || name.starts_with("outgoing") || name.starts_with("scratch") ||
         name.find_first_not_of("0123456789") == std::string_view::npos;
}

Result<void> add_plaintext_below(Disk& drive, const std::string& folder, PlaintextBytes& sum) {
  const auto names = drive.list(folder);
  if (!names) return names.error().code == Errc::not_found ? Result<void>() : names.error();
  for (const std::string& name : *names) {
    const std::string path = fmt::format("{}/{}", folder, name);
    if (is_metadata_folder(name)) TRY_OK(add_plaintext_below(drive, path, sum));
    if (!is_log_segment(path) && !FileCipher::covers(path)) continue;
    TRY(const std::uint64_t bytes, plaintext_in(drive, path));
    (is_log_segment(path) ? sum.log : sum.states) += bytes;
  }
  return {};
}

// A table whose prefix is damaged is left to the scrub.
bool is_plaintext_table(Disk& folder, const std::string& name) {
  const auto file = folder.open(name, OpenMode::read);
  const auto size = file ? (*file)->size() : file.error();
  if (!size || *size < kTableMagicBytes) return false;
  const auto end = read_part(**file, *size - kTableMagicBytes, kTableMagicBytes);
  return end && ends_plaintext_table(*end);
}

bool has_plaintext_manifest(Disk& folder) {
  const auto current = read_file(folder, "CURRENT", KiB);
  const auto bytes = current ? plaintext_in(folder, current->substr(0, current->find('\n'))) : current.error();
  return !bytes || *bytes != 0;
}

}  // namespace

Result<std::unique_ptr<File>> open_as_plaintext(Disk& disk, const std::string& path, OpenMode mode, const NodeKey& key) {
  TRY(auto file, disk.open(path, mode));
  if (!FileCipher::covers(path) || !key.is_set()) return file;
  if (mode == OpenMode::create) TRY_OK(file->write(0, as_bytes(FileCipher::new_prefix(key))));
  TRY(const std::string start, read_part(*file, 0, FileCipher::kPrefixBytes));
  if (const auto cipher = FileCipher::of(start, key)) file = std::make_unique<PlaintextView>(std::move(file), *cipher);
  return file;
}

bool rewrite_plaintext_tables(rocksdb::DB& db, std::span<rocksdb::ColumnFamilyHandle* const> families) {
  const auto folder = PosixDisk::open_root(db.GetName());
  if (!folder) return true;
  // A compaction that began before the key may still deliver a plaintext table.
  std::uint64_t compactions = 0;
  db.GetIntProperty(rocksdb::DB::Properties::kNumRunningCompactions, &compactions);
  std::vector<rocksdb::LiveFileMetaData> tables;
  db.GetLiveFilesMetaData(&tables);
  bool is_manifest_due = has_plaintext_manifest(**folder), has_found = is_manifest_due || compactions != 0;
  std::uint64_t rewritten = 0;
  for (const rocksdb::LiveFileMetaData& table : tables) {
    if (rewritten >= kRewrittenAtOnce) break;
    // Any compaction writes to the MANIFEST.
    if (!std::exchange(is_manifest_due, false) && !is_plaintext_table(**folder, table.relative_filename)) continue;
    has_found = true;
    rocksdb::CompactionOptions options;
    options.compression = rocksdb::kNoCompression;
    const auto family = std::ranges::find(families, table.column_family_name, [](auto* handle) { return handle->GetName(); });
    // It also fails while another compaction has the table.
    const rocksdb::Status status = db.CompactFiles(options, *family, {table.name}, table.level);
    if (status.ok()) rewritten += table.size;
    if (!status.ok()) LOG(debug, "metadata", "a table is not encrypted yet", field("error", status.ToString()));
  }
  return has_found;
}

Result<PlaintextBytes> measure_plaintext(Disk& drive) {
  PlaintextBytes sum;
  TRY_OK(add_plaintext_below(drive, "metadata", sum));
  return sum;
}

}  // namespace gabion::metadata
