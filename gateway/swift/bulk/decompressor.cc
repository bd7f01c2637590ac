#include "gateway/swift/bulk/decompressor.h"

#include <bzlib.h>
#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>

#include "common/check.h"

namespace gabion::gateway::swift::front {

struct Decompressor::Stream {
  enum class Step { more, end, damaged };

  explicit Stream(Compression kind) : is_gzip(kind == Compression::gzip) {
    const bool ready = is_gzip ? inflateInit2(&gzip, 16 + MAX_WBITS) == Z_OK : BZ2_bzDecompressInit(&bzip2, 0, 0) == BZ_OK;
    GABION_CHECK(ready, "a decompressor must initialize");
  }
  ~Stream() { is_gzip ? inflateEnd(&gzip) : BZ2_bzDecompressEnd(&bzip2); }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  // Removes what was used from the front of both spans.
  Step run(ByteView& input, MutableBytes& output) {
    if (is_gzip) {
      const int code = run(gzip, input, output, [](z_stream* stream) { return inflate(stream, Z_NO_FLUSH); });
      return code == Z_STREAM_END ? Step::end : code == Z_OK || code == Z_BUF_ERROR ? Step::more : Step::damaged;
    }
    const int code = run(bzip2, input, output, BZ2_bzDecompress);
    return code == BZ_STREAM_END ? Step::end : code == BZ_OK ? Step::more : Step::damaged;
  }

  template <class State, class Function>
  static int run(State& state, ByteView& input, MutableBytes& output, Function function) {
    const auto offered = static_cast<unsigned>(std::min(input.size(), MiB));
    state.next_in = reinterpret_cast<decltype(state.next_in)>(const_cast<std::byte*>(input.data()));
    state.avail_in = offered;
    state.next_out = reinterpret_cast<decltype(state.next_out)>(output.data());
    state.avail_out = static_cast<unsigned>(output.size());
    const int code = function(&state);
    input = input.subspan(offered - state.avail_in);
    output = output.last(state.avail_out);
    return code;
  }

  const bool is_gzip;
  z_stream gzip{};
  bz_stream bzip2{};
};

Decompressor::Decompressor(Compression compression) : compression_(compression), output_(64 * KiB) {}
Decompressor::~Decompressor() = default;

Result<ByteView> Decompressor::next(ByteView& input) {
  if (!stream_) {
    while (complete_ && !input.empty() && input.front() == std::byte{0}) input = input.subspan(1);  // tar pads its output
    if (input.empty()) return ByteView();
    stream_ = std::make_unique<Stream>(compression_);
  }
  MutableBytes room = output_.span();
  const std::size_t offered = input.size();
  const Stream::Step step = stream_->run(input, room);
  if (step == Stream::Step::damaged) {
    return Error(Errc::invalid, fmt::format("the {} data is damaged", compression_ == Compression::gzip ? "gzip" : "bzip2"));
  }
  complete_ = step == Stream::Step::end;
  if (complete_) stream_.reset();
  const ByteView produced = output_.span().first(output_.size() - room.size());
  bytes_in_ += offered - input.size();
  bytes_out_ += produced.size();
  if (bytes_out_ > kAllowance + kRatioMax * bytes_in_) {
    return Error(Errc::too_large, fmt::format("it expands more than {} times; upload it uncompressed", kRatioMax));
  }
  return produced;
}

}  // namespace gabion::gateway::swift::front
