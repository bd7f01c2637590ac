#include "common/rocks/encrypted_env.h"

#include <rocksdb/env_encryption.h>

#include <array>
#include <filesystem>

#include "common/crypto/keystream.h"

namespace gabion {
namespace {

using rocksdb::FileOptions;
using rocksdb::FSWritableFile;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::string_view kEncryptedMagic = "gabion-aes-ctr-1";
static_assert(kEncryptedMagic.size() + NodeKey::kSaltBytes == FileCipher::kPrefixBytes);
constexpr std::string_view kTableMagic = "\xf7\xcf\xf4\x85\xb7\x41\xe2\x88";
constexpr const char* kConvertedManifest = "000000.dbtmp";  // RocksDB removes a leftover with such a name

bool is_manifest(std::string_view path) { return path.substr(path.rfind('/') + 1).starts_with("MANIFEST-"); }

// It takes whole reads and writes. RocksDB's own stream would call the cipher for every 16 bytes.
class CounterStream final : public rocksdb::BlockAccessCipherStream {
 public:
  explicit CounterStream(const FileCipher& cipher) : cipher_(cipher) {}
  std::size_t BlockSize() override { return 1; }
  rocksdb::Status Encrypt(std::uint64_t offset, char* data, std::size_t size) override {
    cipher_.apply(offset, std::as_writable_bytes(std::span(data, size)));
    return rocksdb::Status::OK();
  }
  rocksdb::Status Decrypt(std::uint64_t offset, char* data, std::size_t size) override { return Encrypt(offset, data, size); }

 protected:
  void AllocateScratch(std::string&) override {}
  rocksdb::Status EncryptBlock(std::uint64_t index, char* data, char*) override { return Encrypt(index, data, 1); }
  rocksdb::Status DecryptBlock(std::uint64_t index, char* data, char*) override { return Encrypt(index, data, 1); }

 private:
  const FileCipher cipher_;
};

// A plaintext file whose start has been read already. Its path may name the encrypted copy by now, so it is not opened again.
class BegunFile final : public rocksdb::FSSequentialFileOwnerWrapper {
 public:
  BegunFile(std::unique_ptr<rocksdb::FSSequentialFile> file, std::string start)
      : FSSequentialFileOwnerWrapper(std::move(file)), start_(std::move(start)) {}
  IOStatus Read(std::size_t size, const IOOptions& options, Slice* result, char* scratch, IODebugContext* debug) override {
    const std::size_t known = start_.copy(scratch, size);
    start_.erase(0, known);
    IOStatus status = target()->Read(size - known, options, result, scratch + known, debug);
    *result = Slice(scratch, known + result->size());
    return status;
  }
  IOStatus Skip(std::uint64_t size) override {
    const std::size_t known = std::min<std::uint64_t>(size, start_.size());
    start_.erase(0, known);
    return target()->Skip(size - known);
  }

 private:
  std::string start_;
};

class EncryptingFileSystem final : public rocksdb::FileSystemWrapper {
 public:
  using Path = const std::string&;

  EncryptingFileSystem(const std::shared_ptr<rocksdb::FileSystem>& base, NodeKey key)
      : FileSystemWrapper(base), key_(std::move(key)) {}
  const char* Name() const override { return "EncryptingFileSystem"; }

  IOStatus NewSequentialFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSSequentialFile>* file,
                             IODebugContext* debug) override {
    IOStatus status = target()->NewSequentialFile(path, options, file, debug);
    if (!status.ok() || !FileCipher::covers(path)) return status;
    std::string start(FileCipher::kPrefixBytes, '\0');
    Slice read;
    status = (*file)->Read(start.size(), {}, &read, start.data(), debug);
    if (!status.ok()) return status;
    if (const auto cipher = FileCipher::of(read.ToStringView(), key_)) {
      wrap<rocksdb::EncryptedSequentialFile>(*file, *cipher);
    } else {
      *file = std::make_unique<BegunFile>(std::move(*file), read.ToString());
    }
    return status;
  }

  IOStatus NewRandomAccessFile(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                               IODebugContext* debug) override {
    std::optional<FileCipher> cipher;
    IOStatus opened = open_raw(path, options, *file, cipher);
    if (opened.ok() && cipher) wrap<rocksdb::EncryptedRandomAccessFile>(*file, *cipher);
    return opened;
  }

  IOStatus GetFileSize(Path path, const IOOptions& options, std::uint64_t* size, IODebugContext* debug) override {
    IOStatus status = target()->GetFileSize(path, options, size, debug);
    if (!status.ok() || !FileCipher::covers(path) || *size < FileCipher::kPrefixBytes) return status;
    std::unique_ptr<rocksdb::FSRandomAccessFile> file;
    std::optional<FileCipher> cipher;
    status = open_raw(path, {}, file, cipher);
    if (cipher) *size -= FileCipher::kPrefixBytes;
    return status;
  }

  // Through GetFileSize().
  IOStatus GetChildrenFileAttributes(Path path, const IOOptions& options, std::vector<rocksdb::FileAttributes>* files,
                                     IODebugContext* debug) override {
    return FileSystem::GetChildrenFileAttributes(path, options, files, debug);  // NOLINT(bugprone-parent-virtual-call)
  }

  IOStatus NewWritableFile(Path path, const FileOptions& options, std::unique_ptr<FSWritableFile>* file,
                           IODebugContext* debug) override {
    if (FileCipher::covers(path) && key_.is_set()) return create_encrypted(path, options, *file);
    IOStatus opened = target()->NewWritableFile(path, options, file, debug);
    if (opened.ok() && is_manifest(path)) *file = std::make_unique<EarlierManifest>(*this, path, std::move(*file));
    return opened;
  }

 private:
  // RocksDB cannot be told to begin a new MANIFEST, so the open one is replaced by an encrypted copy. One thread writes it.
  class EarlierManifest final : public FSWritableFile {
   public:
    EarlierManifest(EncryptingFileSystem& files, std::string path, std::unique_ptr<FSWritableFile> file)
        : files_(files), path_(std::move(path)), file_(std::move(file)) {}

    IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
      // After a failure the plaintext file is still whole, and the next write tries again.
      if (!is_encrypted_ && files_.key_.is_set() && replace().ok()) {
        is_encrypted_ = true;
        if (IOStatus synced = sync_folder(); !synced.ok()) return synced;
      }
      return file_->Append(data, options, debug);
    }
    IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                    IODebugContext* debug) override {
      return Append(data, options, debug);
    }
    IOStatus Flush(const IOOptions& options, IODebugContext* debug) override { return file_->Flush(options, debug); }
    IOStatus Sync(const IOOptions& options, IODebugContext* debug) override { return file_->Sync(options, debug); }
    IOStatus Close(const IOOptions& options, IODebugContext* debug) override { return file_->Close(options, debug); }
    std::uint64_t GetFileSize(const IOOptions& options, IODebugContext* debug) override {
      return file_->GetFileSize(options, debug);
    }

   private:
    IOStatus replace() {
      const std::string beside = std::filesystem::path(path_).replace_filename(kConvertedManifest);
      std::string content;
      std::unique_ptr<FSWritableFile> copy;
      IOStatus status = file_->Flush({}, nullptr);
      if (status.ok()) status = rocksdb::ReadFileToString(files_.target(), path_, &content);
      if (status.ok() && content.size() != GetFileSize({}, nullptr)) status = IOStatus::Corruption(path_, "is cut short");
      if (status.ok()) status = files_.create_encrypted(beside, {}, copy);
      if (status.ok()) status = copy->Append(content, {}, nullptr);
      if (status.ok()) status = copy->Sync({}, nullptr);
      if (status.ok()) status = files_.RenameFile(beside, path_, {}, nullptr);
      if (status.ok()) file_ = std::move(copy);
      return status;
    }
    IOStatus sync_folder() {
      std::unique_ptr<rocksdb::FSDirectory> folder;
      const IOStatus opened = files_.NewDirectory(std::filesystem::path(path_).parent_path(), {}, &folder, nullptr);
      return opened.ok() ? folder->Fsync({}, nullptr) : opened;
    }

    EncryptingFileSystem& files_;
    const std::string path_;
    std::unique_ptr<FSWritableFile> file_;
    bool is_encrypted_ = false;
  };

  template <class Encrypted, class File>
  static void wrap(std::unique_ptr<File>& file, const FileCipher& cipher) {
    file = std::make_unique<Encrypted>(std::move(file), std::make_unique<CounterStream>(cipher), FileCipher::kPrefixBytes);
  }

  IOStatus open_raw(Path path, const FileOptions& options, std::unique_ptr<rocksdb::FSRandomAccessFile>& file,
                    std::optional<FileCipher>& cipher) {
    IOStatus status = target()->NewRandomAccessFile(path, options, &file, nullptr);
    if (!status.ok() || !FileCipher::covers(path) || !key_.is_set()) return status;
    std::array<char, FileCipher::kPrefixBytes> scratch{};
    Slice start;
    status = file->Read(0, scratch.size(), {}, &start, scratch.data(), nullptr);
    if (status.ok()) cipher = FileCipher::of(start.ToStringView(), key_);
    return status;
  }

  IOStatus create_encrypted(Path path, const FileOptions& options, std::unique_ptr<FSWritableFile>& file) {
    const std::string prefix = FileCipher::new_prefix(key_);
    IOStatus status = target()->NewWritableFile(path, options, &file, nullptr);
    if (status.ok()) status = file->Append(prefix, {}, nullptr);
    if (const auto cipher = FileCipher::of(prefix, key_); status.ok() && cipher)
      wrap<rocksdb::EncryptedWritableFile>(file, *cipher);
    return status;
  }

  const NodeKey key_;
};

}  // namespace

bool FileCipher::covers(std::string_view path) { return path.ends_with(".sst") || is_manifest(path); }

bool FileCipher::is_prefix(std::string_view start) { return start.size() >= kPrefixBytes && start.starts_with(kEncryptedMagic); }

std::string FileCipher::new_prefix(const NodeKey& key) { return std::string(kEncryptedMagic) + key.new_salt(); }

std::optional<FileCipher> FileCipher::of(std::string_view start, const NodeKey& key) {
  if (!is_prefix(start) || !key.is_set()) return std::nullopt;
  return FileCipher(key.derive(start.substr(kEncryptedMagic.size(), NodeKey::kSaltBytes), "database file"));
}

void FileCipher::apply(std::uint64_t offset, MutableBytes bytes) const { Keystream(key_, offset).apply(bytes, bytes.data()); }

bool ends_plaintext_table(std::string_view end) { return end == kTableMagic; }

std::unique_ptr<rocksdb::Env> encrypted_env(rocksdb::Env& base, NodeKey key) {
  return rocksdb::NewCompositeEnv(std::make_shared<EncryptingFileSystem>(base.GetFileSystem(), std::move(key)));
}

}  // namespace gabion
