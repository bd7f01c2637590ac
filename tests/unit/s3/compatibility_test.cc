#include "gateway/s3/routes.h"
#include "tests/support/helpers/generated_page.h"

TEST_CASE("the documentation of compatibility is what the table says") {
  gabion::test::check_generated(GABION_DOCS "/reference/s3.md", gabion::gateway::s3::compatibility_markdown());
}
