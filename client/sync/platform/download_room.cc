#include "client/sync/platform/download_room.h"

#include <algorithm>
#include <utility>

namespace gabion::sync {
namespace {

constexpr std::uint64_t kBytesBetweenChecks = 4 * MiB;

Error reserve_reached() { return {Errc::exhausted, "The drive is full, except for the reserve that is left for your own work."}; }

}  // namespace

class DownloadRoom::AdmittedWriter final : public StagedWriter {
 public:
  AdmittedWriter(DownloadRoom& room, std::unique_ptr<StagedWriter> writer, std::uint64_t final_size)
      : room_(room), writer_(std::move(writer)), final_size_(final_size) {
    renew_promise();
  }
  ~AdmittedWriter() override { room_.promised_ -= promised_; }

  std::uint64_t size() const override { return writer_->size(); }
  Result<> read(std::uint64_t offset, MutableBytes out) override { return writer_->read(offset, out); }
  Result<> checkpoint() override { return writer_->checkpoint(); }
  Result<Staged> finish() override { return writer_->finish(); }

  Result<> append(ByteView bytes) override {
    unchecked_ += bytes.size();
    if (unchecked_ >= kBytesBetweenChecks) {
      unchecked_ = 0;
      if (drive_space(room_.folder_).lacking(bytes.size()) != 0) {
        TRY_OK(clear());
        return reserve_reached();
      }
    }
    TRY_OK(writer_->append(bytes));
    renew_promise();
    return {};
  }

  Result<> clear() override {
    TRY_OK(writer_->clear());
    renew_promise();
    return {};
  }

 private:
  void renew_promise() {
    const std::uint64_t rest = final_size_ - std::min(final_size_, writer_->size());
    room_.promised_ += rest - std::exchange(promised_, rest);  // wraps around if it has shrunk
  }

  DownloadRoom& room_;
  const std::unique_ptr<StagedWriter> writer_;
  const std::uint64_t final_size_;
  std::uint64_t promised_ = 0;
  std::uint64_t unchecked_ = 0;
};

Result<> DownloadRoom::check_room_for_folder() const { return is_nearly_full() ? reserve_reached() : Result<>(); }

Result<std::unique_ptr<StagedWriter>> DownloadRoom::admit(std::unique_ptr<StagedWriter> writer, std::uint64_t size,
                                                          const std::function<void(std::uint64_t)>& free_up) {
  const std::uint64_t needed = size - std::min(size, writer->size());
  const std::scoped_lock lock(admission_);
  if (const std::uint64_t missing = needed == 0 ? 0 : lacking(needed); missing != 0) {
    free_up(missing);
    if (!has_room_for(needed)) return reserve_reached();
  }
  return std::unique_ptr<StagedWriter>(std::make_unique<AdmittedWriter>(*this, std::move(writer), size));
}

}  // namespace gabion::sync
