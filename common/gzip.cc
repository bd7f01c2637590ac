#include "common/gzip.h"

#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "common/check.h"

namespace gabion {
namespace {

constexpr std::size_t kGzipPiece = 64 * 1024;

}  // namespace

struct Gzip::State {
  State() : level_buffer(ISAL_DEF_LVL1_DEFAULT) {
    isal_deflate_init(&stream);
    stream.level = 1;
    stream.level_buf = level_buffer.data();
    stream.level_buf_size = static_cast<std::uint32_t>(level_buffer.size());
    stream.gzip_flag = IGZIP_GZIP;
    stream.flush = NO_FLUSH;
  }

  // Until all input is taken; at the end, until all output is there.
  void run() {
    do {
      stream.next_out = piece.data();
      stream.avail_out = static_cast<std::uint32_t>(piece.size());
      GABION_CHECK(isal_deflate(&stream) == COMP_OK, "what is compressed has no rules to break");
      out.append(reinterpret_cast<const char*>(piece.data()), piece.size() - stream.avail_out);
    } while (stream.avail_out == 0);
  }

  isal_zstream stream;
  std::vector<std::uint8_t> level_buffer;
  std::array<std::uint8_t, kGzipPiece> piece;
  std::string out;
};

Gzip::Gzip() : state_(std::make_unique<State>()) {}
Gzip::~Gzip() = default;
Gzip::Gzip(Gzip&&) noexcept = default;
Gzip& Gzip::operator=(Gzip&&) noexcept = default;

void Gzip::append(std::string_view text) {
  while (!text.empty()) {
    const std::string_view taken = text.substr(0, UINT32_MAX);
    // It is only read.
    state_->stream.next_in = reinterpret_cast<std::uint8_t*>(const_cast<char*>(taken.data()));
    state_->stream.avail_in = static_cast<std::uint32_t>(taken.size());
    state_->run();
    text.remove_prefix(taken.size());
  }
}

std::size_t Gzip::size() const { return state_->out.size(); }

std::string Gzip::finish() && {
  state_->stream.next_in = nullptr;
  state_->stream.avail_in = 0;
  state_->stream.end_of_stream = 1;
  state_->run();
  return std::move(state_->out);
}

}  // namespace gabion
