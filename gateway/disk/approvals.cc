// The routes by which a user's sync clients tell each other which mass deletions the user has approved. Each user has one page
// for each disk, with a line "TIME FINGERPRINTS" for each approval, the newest first.
#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/disk/routes.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kApprovalPageBytesMax = 1 * MiB;
constexpr std::size_t kApprovalsMax = 20;
constexpr WallMicros kApprovalLifetime = 90ull * 86'400'000'000;
constexpr int kApprovalAttempts = 8;

Outcome<std::string> approval_page(const Service& service, const Request& request) {
  if (service.layer.disks.role(request) == objects::ROLE_NONE) return Failure(s3::kAccessDenied);
  return fmt::format("{:016x}/{}", request.bucket.record.id(), request.identity->id);
}

// Those that have not expired.
task<Outcome<std::vector<std::string>>> read_approval_lines(const Service& service, const Request& request, std::string page) {
  const auto text = co_await service.approvals.read(request.context, std::move(page));
  if (!text && text.error().code != Errc::not_found) co_return objects::failure(request, text.error());
  std::vector<std::string> lines;
  if (!text) co_return lines;
  for (const std::string_view line : split(*text, '\n')) {
    const auto time = parse_u64(line.substr(0, line.find(' ')));
    if (time && *time + kApprovalLifetime > service.layer.clock().wall()) lines.emplace_back(line);
  }
  co_return lines;
}

}  // namespace

task<Outcome<>> list_approvals(const Service& service, Request& request) {
  CO_TRY(std::string page, approval_page(service, request));
  CO_TRY(const auto lines, co_await read_approval_lines(service, request, std::move(page)));
  json::object body;
  json::array& approvals = body["approvals"].emplace_array();
  for (const std::string& line : lines) approvals.emplace_back(line.substr(line.find(' ') + 1));
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> add_approval(const Service& service, Request& request) {
  CO_TRY(const std::string page, approval_page(service, request));
  CO_TRY(const json::object body, co_await request.read_json(kApprovalPageBytesMax));
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"approval"}));
  CO_TRY(const std::string sent, fields.required_text("approval"));
  const auto approval = base64_decode(sent);
  if (!approval || approval->empty()) co_return invalid("'approval' must be base64, with padding.");
  for (int attempt = 1;; ++attempt) {
    const auto sequence = co_await service.approvals.sequence_of(request.context, page);
    if (!sequence) co_return objects::failure(request, sequence.error());
    CO_TRY(const auto earlier, co_await read_approval_lines(service, request, page));
    std::string text = fmt::format("{} {}", service.layer.clock().believed(), base64_encode(as_bytes(*approval)));
    for (std::size_t i = 0; i < earlier.size() && i + 1 < kApprovalsMax; ++i) {
      if (text.size() + earlier[i].size() < kApprovalPageBytesMax) text += '\n' + earlier[i];
    }
    const auto written = co_await service.approvals.write(request.context, page, std::move(text), *sequence);
    if (written) co_return co_await request.respond(json::object());
    if (written.error().code != Errc::conflict || attempt == kApprovalAttempts)
      co_return objects::failure(request, written.error());
  }
}

}  // namespace gabion::gateway::disk
