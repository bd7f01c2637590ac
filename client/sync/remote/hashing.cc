// Hashing a file.
#include <algorithm>

#include "client/sync/remote/work.h"

namespace gabion::sync::remote {

Outcome<> read_into(Outliner& outliner, const Work& work, std::uint64_t length, const ReadAt& read) {
  constexpr std::uint64_t kReadBytes = 256 * KiB;
  std::vector<std::byte> buffer(std::min(length, kReadBytes));
  for (std::uint64_t offset = 0; offset < length; offset += buffer.size()) {
    if (work.caller.connection().is_interrupted()) return interrupted();
    const MutableBytes piece = std::span(buffer).first(std::min<std::uint64_t>(buffer.size(), length - offset));
    TRY_OK(read(offset, piece));
    outliner.add(piece);
  }
  return {};
}

Outcome<Outline> outline_file(const Work& work, FileReader& file) {
  const std::uint64_t size = work.job.file.stamp.size;
  Outliner outliner(size);
  TRY_OK(read_into(outliner, work, size, [&](std::uint64_t offset, MutableBytes out) { return file.read(offset, out); }));
  TRY_OK(file.check_unchanged());
  Outline outline = outliner.finish();
  work.context.state.keep(outline);
  return outline;
}

Outcome<JobOutput> hash_file(const Work& work) {
  TRY(const auto file, work.context.files.open(work.job.file));
  TRY(const Outline outline, outline_file(work, *file));
  return JobOutput{outline.digest(), {}};
}

}  // namespace gabion::sync::remote
