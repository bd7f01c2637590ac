// Lines of a log that anybody may have changed: the verifier judges all of them. And texts of clients: each becomes one record.
#include <cstdint>
#include <string>

#include "common/check.h"
#include "common/text.h"
#include "gateway/audit/chain.h"
#include "gateway/audit/segments.h"

namespace {

using namespace gabion::gateway::audit;

void judge(std::string_view input) {
  Verifier verifier(std::string(64, 'a'), {std::string(input)}, Verifier::Extent::whole);
  std::uint64_t lines = 0;
  for (const std::string_view line : gabion::split(input, '\n')) {
    verifier.add(line);
    ++lines;
  }
  const Verdict verdict = verifier.finish();
  GABION_CHECK(verdict.records == lines, "every line is judged");
  GABION_CHECK(verdict.vouched == 0, "nothing is signed by a key that nobody has");
}

void write(std::string_view input) {
  Event event;
  event.type = "s3";
  event.key = input.substr(0, 1024);
  std::string line;
  append_place(line, {gabion::NodeId{1}, 1, kNoHash, 1});
  append_event(line, event);
  GABION_CHECK(parse_record(line).has_value(), "what is written can be read");
  GABION_CHECK(line.find('\n') == std::string::npos, "a record is one line");
  GABION_CHECK(!find_text(line, "tenant"), "no text looks like a member");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  judge(input);
  write(input);
  (void)original_bytes(input);
  (void)parse_cursor(input);
  (void)parse_segment_list(input);
  return 0;
}
