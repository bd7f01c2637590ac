// Archives are parsed the same way however they are split, and within bounds.
#include <bzlib.h>

#include "common/gzip.h"
#include "gateway/swift/bulk/decompressor.h"
#include "tests/support/helpers/describe_tar.h"
#include "tests/unit/swift_front/front_world.h"

namespace gabion::test {
namespace {

std::string pax_record(const std::string& text) { return fmt::format("{:03} {}\n", text.size() + 5, text); }

std::string gzip_of(std::string_view text) {
  Gzip gzip;
  gzip.append(text);
  return std::move(gzip).finish();
}

std::string bzip2_of(std::string text) {
  std::string out(text.size() + 1000, '\0');
  auto size = static_cast<unsigned>(out.size());
  REQUIRE(BZ2_bzBuffToBuffCompress(out.data(), &size, text.data(), static_cast<unsigned>(text.size()), 1, 0, 0) == BZ_OK);
  return out.substr(0, size);
}

Result<std::string> expand(front::Compression compression, std::string_view data, std::size_t step) {
  front::Decompressor decompressor(compression);
  std::string out;
  for (std::size_t at = 0; at < data.size(); at += step) {
    ByteView input = as_bytes(data.substr(at, step));
    for (bool more = true; more;) {
      TRY(const ByteView piece, decompressor.next(input));
      out += as_text(piece);
      more = !piece.empty() || !input.empty();
    }
  }
  if (!decompressor.complete()) return Error(Errc::end_of_stream, "truncated");
  return out;
}

}  // namespace

TEST_CASE("a tar archive yields its regular files with their long names and attributes") {
  const std::string records = pax_record("path=pax/name") + pax_record("SCHILY.xattr.user.meta.a=b=c") +
                              pax_record("LIBARCHIVE.xattr.user.mime_type=YS9iYw");
  const std::string archive = tar_entry("g", pax_record("comment=x"), 'g') + tar_entry("dir/", "", '5') +
                              tar_entry("dir/a", "one") + tar_entry("link", "", '2') + tar_entry("l", "gnu/name", 'L') +
                              tar_entry("short", "") + tar_entry("x", records, 'x') + tar_entry("short", "two") +
                              tar_entry("last", "3") + std::string(1024, '\0') + "ignored";
  for (const std::size_t step : {1, 7, 512, 513, 100'000}) {
    CHECK(describe_tar(archive, step) == "[dir/a]one[gnu/name][pax/name user.meta.a=b=c user.mime_type=a/bc]two[last]3");
  }
}

TEST_CASE("a damaged, truncated or oversized tar archive is reported") {
  CHECK(describe_tar(std::string(512, 'x'), 99) == "a header is damaged, or this is not a tar archive");
  CHECK(describe_tar(tar_entry("a", "abc").substr(0, 514), 99) == "[a]ab truncated");
  CHECK(describe_tar(tar_entry("a", "abc"), 99) == "[a]abc truncated");
  CHECK(describe_tar(tar_entry("a", "").substr(0, 500), 99) == " truncated");
  CHECK(describe_tar(tar_entry("a", "name", 'L'), 99) == " truncated");
  for (const std::string_view record : {"0 a=b\n", "99 a=b\n", "6 a=bc", "5 ab\n", "x", "4 a\n6 a=b\n"}) {
    CHECK(describe_tar(tar_entry("a", record, 'x'), 99) == "a pax record is damaged");
  }
  CHECK(describe_tar(tar_entry("a", "", 'S'), 99) == "sparse files are not supported");
  CHECK(describe_tar(tar_entry("a", pax_record("size=18446744073709551615"), 'x') + tar_entry("a", ""), 99) ==
        "its content exceeds 1 TiB");
  std::string endless;
  for (int i = 0; i < 200; ++i) endless += tar_entry("a", "", 'x');
  CHECK(describe_tar(endless, 999) == "the name and attributes of an entry exceed 64 KiB");
}

TEST_CASE("gzip and bzip2 streams are expanded, also when concatenated, and damage is noticed") {
  const std::string first(200'000, 'a');
  for (const auto compression : {front::Compression::gzip, front::Compression::bzip2}) {
    const auto compress = [&](const std::string& text) {
      return compression == front::Compression::gzip ? gzip_of(text) : bzip2_of(text);
    };
    std::string data = compress(first) + compress("second");
    for (const std::size_t step : {1, 10, 100'000})
      CHECK(expand(compression, data + std::string(9, '\0'), step).value() == first + "second");
    CHECK(expand(compression, data.substr(0, data.size() - 1), 10).error().code == Errc::end_of_stream);
    CHECK(expand(compression, "not compressed", 10).error().code == Errc::invalid);
    data[data.size() - 5] ^= 0x10;
    CHECK(expand(compression, data, 10).error().code == Errc::invalid);
  }
}

TEST_CASE("a decompression bomb is stopped") {
  const std::string member = bzip2_of(std::string(MiB, '\0'));
  std::string bomb;
  for (int i = 0; i < 1000; ++i) bomb += member;
  CHECK(expand(front::Compression::bzip2, bomb, 4096).error().code == Errc::too_large);
}

}  // namespace gabion::test
