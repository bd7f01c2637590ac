#include "maintenance/backup/repository/files.h"

#include <fmt/format.h>

namespace gabion::repository {

std::string copy_name(std::string_view name) { return std::string(name).append(kCopySuffix); }

std::string_view original_name(std::string_view name) {
  if (name.ends_with(kCopySuffix)) name.remove_suffix(kCopySuffix.size());
  return name;
}

task<Result<void>> put_twice(Target& target, std::string name, Bytes content) {
  CO_CHECK(co_await target.put(copy_name(name), content));
  co_return co_await target.put(name, content);
}

task<Result<Bytes>> read_one(Target& target, Twin twin, bool copy) {
  const std::string name = copy ? copy_name(twin.name) : twin.name;
  auto stored = co_await target.get(name, twin.offset, twin.length);
  if (!stored && stored.error().code == Errc::not_found) {
    co_return Error(Errc::corrupt, name + " is missing", {.error_number = ENOENT});
  }
  if (!stored) co_return stored;
  auto decoded = co_await twin.decode(*stored);
  if (!decoded) co_return decoded.error().within(fmt::format("{} is damaged", name)).as(Errc::corrupt);
  co_return decoded;
}

task<Result<Bytes>> read_either(Target& target, Twin twin) {
  auto first = co_await read_one(target, twin, false);
  if (first) co_return first;
  auto second = co_await read_one(target, twin, true);
  if (second || second.error().code != Errc::corrupt) co_return second;
  if (first.error().code != Errc::corrupt) co_return first;
  co_return first.error()
      .with_message(fmt::format("{}, and {}", first.error().message, second.error().message))
      .as(Errc::corrupt);
}

std::string random_bytes(Rng& rng, std::size_t count) {
  std::string bytes(count, '\0');
  rng.fill(std::as_writable_bytes(std::span(bytes)));
  return bytes;
}

Bytes to_bytes(std::string text) {
  const auto owner = std::make_shared<const std::string>(std::move(text));
  const ByteView view = as_bytes(*owner);
  return {std::shared_ptr<const std::byte>(owner, view.data()), view};
}

}  // namespace gabion::repository
