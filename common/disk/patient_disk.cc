#include "common/disk/patient_disk.h"

#include <algorithm>

namespace gabion {

class PatientDisk::PatientFile final : public File {
 public:
  PatientFile(PatientDisk& disk, std::shared_ptr<File> file) : disk_(disk), file_(std::move(file)) {}
  // Closing may hang as well, and nobody waits for that.
  ~PatientFile() override {
    asio::post(disk_.executor_, [file = std::move(file_)] {});
  }

  Result<std::size_t> read(std::uint64_t offset, MutableBytes into, ReadMode mode) override {
    auto buffer = std::make_shared<std::string>(into.size(), '\0');
    auto got = call([buffer, offset, mode](File& file) {
      return file.read(offset, std::as_writable_bytes(std::span(*buffer)), mode);
    });
    if (got) std::copy_n(as_bytes(*buffer).begin(), *got, into.begin());
    return got;
  }
  Result<void> write(std::uint64_t offset, std::span<const ByteView> pieces) override {
    std::string all;
    for (const ByteView piece : pieces) all.append(as_text(piece));
    return call([all = std::move(all), offset](File& file) { return file.write(offset, as_bytes(all)); });
  }
  Result<void> sync() override {
    return call([](File& file) { return file.sync(); });
  }
  Result<std::uint64_t> size() override {
    return call([](File& file) { return file.size(); });
  }
  Result<void> truncate(std::uint64_t size) override {
    return call([size](File& file) { return file.truncate(size); });
  }
  Result<bool> reserve(std::uint64_t bytes) override {
    return call([bytes](File& file) { return file.reserve(bytes); });
  }
  Result<void> forget_cached() override {
    return call([](File& file) { return file.forget_cached(); });
  }

 private:
  template <class Function>
  auto call(Function function) -> std::invoke_result_t<Function&, File&> {
    return disk_.calls_.wait(disk_.executor_, [file = file_, f = std::move(function)] { return f(*file); });
  }

  PatientDisk& disk_;
  std::shared_ptr<File> file_;
};

Result<std::unique_ptr<File>> PatientDisk::open(const std::string& path, OpenMode mode) {
  auto opened = calls_.wait(executor_, [&disk = disk_, path, mode] { return disk.open(path, mode); });
  if (!opened) return std::move(opened).error();
  return std::unique_ptr<File>(std::make_unique<PatientFile>(*this, std::move(*opened)));
}

Result<void> PatientDisk::make_dir(const std::string& path) {
  return calls_.wait(executor_, [&disk = disk_, path] { return disk.make_dir(path); });
}

Result<std::vector<std::string>> PatientDisk::list(const std::string& path) {
  return calls_.wait(executor_, [&disk = disk_, path] { return disk.list(path); });
}

Result<void> PatientDisk::rename(const std::string& from, const std::string& to) {
  return calls_.wait(executor_, [&disk = disk_, from, to] { return disk.rename(from, to); });
}

Result<void> PatientDisk::remove(const std::string& path) {
  return calls_.wait(executor_, [&disk = disk_, path] { return disk.remove(path); });
}

Result<void> PatientDisk::sync_dir(const std::string& path) {
  return calls_.wait(executor_, [&disk = disk_, path] { return disk.sync_dir(path); });
}

Result<DiskSpace> PatientDisk::space() {
  return calls_.wait(executor_, [&disk = disk_] { return disk.space(); });
}

}  // namespace gabion
