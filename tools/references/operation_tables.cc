// Prints the table of S3's or IAM's operations as Markdown, for tools/generate-references.
#include <fmt/format.h>

#include <cstdio>
#include <string_view>

#include "gateway/iam_api/actions.h"
#include "gateway/s3/routes.h"

int main(int argc, char** argv) {
  const std::string_view api = argc == 2 ? argv[1] : "";
  if (api != "s3" && api != "iam") {
    fmt::print(stderr, "usage: operation_tables s3|iam\n");
    return 64;
  }
  fmt::print("{}",
             api == "s3" ? gabion::gateway::s3::compatibility_markdown() : gabion::gateway::iam::api::compatibility_markdown());
  return 0;
}
