// Any bytes as the body of any operation, through the whole handler: the answer is never a 500, and neither is that to reading
// back what was taken. The first line names the operation.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/s3/routes.h"
#include "tests/support/sim/s3_world.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::size_t line = input.find('\n');
  if (line == std::string_view::npos) return 0;
  for (const gateway::s3::Route& route : gateway::s3::routes()) {
    if (route.name != input.substr(0, line)) continue;
    test::S3World world;
    world.put("/box", "", {{"x-amz-bucket-object-lock-enabled", "true"}, {"x-amz-object-ownership", "ObjectWriter"}});
    world.put("/box/key", "text");
    std::string target = route.level == gateway::s3::Level::object ? "/box/key" : "/box";
    if (!route.query.empty()) target.append("?").append(route.query);
    test::S3World::Headers headers;
    if (route.level == gateway::s3::Level::control) {
      target = "/v20180820/tags/arn:aws:s3:::box";
      headers.push_back({"x-amz-account-id", "default"});
    }
    const test::Answer answer = world.send(std::string(route.method), target, headers, std::string(input.substr(line + 1)));
    GABION_CHECK(answer.status != 500 && is_valid_utf8(answer.body), "a request is carried out, or refused in words");
    GABION_CHECK(world.get(target).status != 500, "what was taken can be read");
  }
  return 0;
}
