// Any bytes as the answer of an S3 server.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "client/s3/answers.h"
#include "common/check.h"
#include "maintenance/remotes/token.h"

using namespace gabion;
using namespace gabion::s3client;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  Answer answer;
  answer.status = 400;
  answer.body.assign(reinterpret_cast<const char*>(data), size);
  const Refusal refusal = parse_refusal(answer, "GET b/k");
  const std::string& message = refusal.error.message;
  GABION_CHECK(message.size() < 1000 && std::ranges::none_of(message, [](unsigned char c) { return c < ' '; }),
               "a message is one short line");
  GABION_CHECK(refusal.region.empty() || is_region(refusal.region), "a region can be signed for");
  for (const auto& listing : {parse_objects(answer.body), parse_versions(answer.body)}) {
    GABION_CHECK(!listing || !listing->truncated || !listing->next.empty(), "a truncated listing can be continued");
  }
  std::vector<ListedBucket> buckets;
  expires_or_archives(answer.body, "cold/");
  const bool is_result = parse_buckets(answer.body, buckets).has_value() ||
                         parse_field(answer.body, "InitiateMultipartUploadResult", "UploadId").has_value();
  GABION_CHECK(is_result || is_error_document(answer.body) || error_code(refusal.error).empty(), "only errors have a code");
  const remotes::TokenAge age = remotes::age_of(answer.body);
  GABION_CHECK(remotes::age_of(remotes::make_token(age, "x")) == age, "a place's token keeps its age");
  return 0;
}
