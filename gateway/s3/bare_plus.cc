#include "gateway/s3/bare_plus.h"

#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

// An object that needs another encryption key counts too.
task<S3Result<bool>> is_visible_source(const Service& service, const Request& request, objects::Source source) {
  source.options.with_content = false;
  const auto opened = co_await service.objects.open(request, source);
  if (!opened && opened.error().code->status >= 500) co_return opened.error();
  co_return opened || opened.error().code->status == 400;
}

}  // namespace

std::optional<Plus> evident_plus(const Request& request, std::string_view header) {
  const std::string value = to_lower(request.header(header));
  const auto has = [&value](std::string_view part) { return value.find(part) != std::string::npos; };
  const bool is_minio_js = request.head.get("user-agent").find("minio-js") != std::string_view::npos;
  if (!has("+") || is_minio_js || has("%20") || has(" ")) return Plus::literal;
  // An encoder that escapes a slash escapes a plus too.
  if (has("%2b") || has("%2f")) return Plus::space;
  return std::nullopt;
}

task<S3Result<Plus>> look_up_plus(const Service& service, const Request& request, objects::Source with_space,
                                  std::string key_with_plus) {
  objects::Source with_plus = with_space;
  with_plus.object.key = std::move(key_with_plus);
  CO_TRY(const bool has_plus, co_await is_visible_source(service, request, std::move(with_plus)));
  if (!has_plus) co_return Plus::space;
  CO_TRY(const bool has_both, co_await is_visible_source(service, request, std::move(with_space)));
  if (!has_both) co_return Plus::literal;
  co_return S3Error(kInvalidArgument, "The source can name two objects. Write a plus as %2B and a space as %20.");
}

}  // namespace gabion::gateway::s3
