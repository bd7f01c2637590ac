#include <catch2/catch_test_macros.hpp>
#include <cerrno>

#include "common/result.h"

namespace gabion {

TEST_CASE("an error keeps its cause when its code or its words change") {
  const Error read = errno_error(EIO, "read", "/mnt/drive1/log");
  const Error told = read.within("the log is unreadable").followed_by(". Replace the drive").as(Errc::corrupt);
  CHECK(told.message == "the log is unreadable: read /mnt/drive1/log: Input/output error. Replace the drive");
  CHECK(told.code == Errc::corrupt);
  CHECK(told.cause().error_number == EIO);

  const Error refusal =
      Error(Errc::not_found, "it is not there", {.status = 404, .reason = "NoSuchKey"}).with_message("other words");
  CHECK(refusal.is("NoSuchKey"));
  CHECK(refusal.cause().status == 404);
}

TEST_CASE("words alone are no cause") {
  const Error error(Errc::unavailable, "NoSuchKey: Input/output error");
  CHECK(error.cause().error_number == 0);
  CHECK_FALSE(error.is("NoSuchKey"));
}

}  // namespace gabion
