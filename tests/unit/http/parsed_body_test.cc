// Bodies that are parsed count against the memory budget, with their parser's tree.
#include "gateway/http/parsed_body.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fakes/fake_exchange.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

// The error of reading `text`, in two pieces, with this much memory; nullopt if it is read.
std::optional<Errc> parsed_body_error(const std::string& text, std::size_t memory, bool chunked = false) {
  gateway::http::RequestHead head;
  if (!chunked) head.content_length = text.size();
  FakeExchange exchange(head, {text.substr(0, text.size() / 2), text.substr(text.size() / 2)});
  exchange.limit_memory(memory);
  sim::SimWorld world(1);
  const auto body = world.run(gateway::http::read_parsed_body(exchange, 1 * MiB));
  if (!body) return body.error().code;
  CHECK(*body == text);
  return std::nullopt;
}

}  // namespace

TEST_CASE("parsed body: small bodies need no budget, larger ones need their text and their tree") {
  CHECK(parsed_body_error(std::string(4 * KiB, '<'), 0) == std::nullopt);
  CHECK(parsed_body_error(std::string(4 * KiB + 1, 'x'), 4 * KiB) == Errc::exhausted);
  const std::string plain(40'000, 'x');
  CHECK(parsed_body_error(plain, 3 * plain.size()) == std::nullopt);
  std::string elements;
  while (elements.size() < plain.size()) elements += "<a/>x";
  CHECK(parsed_body_error(elements, 25 * elements.size()) == Errc::exhausted);  // two nodes of 64 bytes for five bytes
  CHECK(parsed_body_error(elements, 35 * elements.size()) == std::nullopt);
}

TEST_CASE("parsed body: a body of unknown length reserves the limit, and none may exceed it") {
  const std::string plain(40'000, 'x');
  CHECK(parsed_body_error(plain, 1 * MiB, true) == Errc::exhausted);
  CHECK(parsed_body_error(plain, 2 * MiB, true) == std::nullopt);
  CHECK(parsed_body_error(std::string(1 * MiB + 1, 'x'), SIZE_MAX) == Errc::too_large);
}

}  // namespace gabion::test
