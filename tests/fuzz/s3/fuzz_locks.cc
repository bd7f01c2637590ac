// Any bytes as a body that configures versioning or locks: refused, or a value that keeps its promises. What a bucket locks by is
// written and read again as it was. The first byte chooses the parser.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/s3/lock_bodies.h"
#include "gateway/s3/object/restore_object.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::s3;
using gabion::gateway::objects::parse_lock_configuration;

void check_configuration(std::string body) {
  const auto parsed = parse_lock_configuration(std::move(body));
  if (!parsed) return;
  const bool locks = parsed->mode != metadata::LOCK_NONE;
  GABION_CHECK(locks == (parsed->days + parsed->years != 0), "a mode has a period, and a period a mode");
  const auto again = parse_lock_configuration(lock_configuration_xml(*parsed));
  const bool same = again && again->mode == parsed->mode && again->until(0) == parsed->until(0);
  GABION_CHECK(same, "a configuration comes back as it was");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  std::string body(reinterpret_cast<const char*>(data + 1), size - 1);
  switch (data[0] % 4) {
    case 0: check_configuration(std::move(body)); break;
    case 1: (void)parse_versioning(std::move(body)); break;
    case 2: (void)parse_retention(std::move(body)); break;
    default:
      (void)parse_restore(body);
      (void)parse_legal_hold(std::move(body));
      break;
  }
  return 0;
}
