// Configuration that a bucket or object truthfully has or lacks. None of it can be turned on, so what is absent stays absent.
#include <algorithm>
#include <span>

#include "common/check.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kAccelerationBytesMax = 4 * KiB;
constexpr ErrorCode kNoConfiguration{"NoSuchConfiguration", 404, "The specified configuration does not exist."};

struct Empty {
  std::string_view query;
  std::string_view root;
};
constexpr Empty kEmpty[] = {
    {"accelerate", "AccelerateConfiguration"},
};

// Of these a bucket may have several, each with an id.
constexpr Empty kLists[] = {
    {"analytics", "ListBucketAnalyticsConfigurationResult"},
    {"metrics", "ListMetricsConfigurationsResult"},
    {"intelligent-tiering", "ListBucketIntelligentTieringConfigurationsOutput"},
};

std::string_view root_of(std::span<const Empty> documents, const Request& request) {
  const auto found =
      std::find_if(documents.begin(), documents.end(), [&](const Empty& entry) { return entry.query == request.route->query; });
  GABION_CHECK(found != documents.end(), "there is a document for each route that answers with an empty one");
  return found->root;
}

}  // namespace

task<S3Result<>> get_empty_configuration(const Service&, Request& request) {
  co_return co_await respond_xml(request, XmlWriter(root_of(kEmpty, request)).finish());
}

task<S3Result<>> put_bucket_acceleration(const Service&, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kAccelerationBytesMax));
  CO_TRY(const XmlDocument document, XmlDocument::parse(std::move(body), root_of(kEmpty, request)));
  CO_TRY(const XmlFields fields, fields_of(document.root(), {"Status"}));
  const XmlElement* const field = find_field(fields, "Status");
  const std::string status = field ? trimmed_text(*field) : std::string();
  if (status == "Enabled") {
    co_return S3Error(kNotImplemented, "Transfer acceleration is not supported.").with("Header", "Status");
  }
  if (status != "Suspended") co_return S3Error(kMalformedXML);
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> get_listed_configuration(const Service&, Request& request) {
  if (request.has_parameter("id")) co_return S3Error(kNoConfiguration);
  XmlWriter xml(root_of(kLists, request));
  xml.boolean("IsTruncated", false);
  co_return co_await respond_xml(request, std::move(xml).finish());
}

}  // namespace gabion::gateway::s3
