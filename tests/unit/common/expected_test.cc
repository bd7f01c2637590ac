#include <catch2/catch_test_macros.hpp>
#include <memory>
#include <optional>

#include "common/result.h"

namespace gabion {
namespace {

static_assert(!std::is_copy_constructible_v<Result<std::unique_ptr<int>>>);
static_assert(!std::is_convertible_v<Result<int>, Result<void>>);
static_assert(!std::is_convertible_v<std::string_view, Result<std::string>>);

TEST_CASE("a result owns its value through copies and assignments") {
  const auto value = std::make_shared<int>();
  Result<std::shared_ptr<int>> first = value;
  auto second = first;
  CHECK(value.use_count() == 3);
  first = Error(Errc::denied, "no");
  second = *second;
  CHECK(value.use_count() == 2);
  std::swap(first, second);
  CHECK(*first == value);
  CHECK(first.error().message.empty());
  CHECK(second.error().message == "no");
  CHECK_THROWS_AS(second.value(), std::runtime_error);
}

TEST_CASE("a result converts its value and keeps its error") {
  const Result<std::optional<int>> widened = Result<int>(7);
  CHECK(*widened == 7);
  // A result is testable as a bool, which must not become the value.
  Result<bool> failed = Error(Errc::denied, "no");
  CHECK(Result<bool>(failed).error().code == Errc::denied);
  CHECK(Result<bool>(Result<int>(failed)).error().code == Errc::denied);
}

}  // namespace
}  // namespace gabion
