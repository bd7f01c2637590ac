#include "server/admin/accounts/usage_api.h"

#include <array>

#include "common/calendar.h"
#include "common/text.h"
#include "server/admin/admin_api.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/accounts/bill_api.h"
#include "server/admin/paths.h"
#include "server/admin/accounts/usage_documents.h"

namespace gabion::serve {
namespace {

namespace usage = gateway::usage;
using boost::json::object;

// An empty text counts as an absent member.
Result<usage::ReportQuestion> question_in(const object& body, WallMicros now) {
  object filled;
  for (const auto& member : body) {
    if (member.value() != "") filled[member.key()] = member.value();
  }
  TRY(const doc::UsageQuery given, read_request<doc::UsageQuery>(filled));
  usage::ReportQuestion question;
  question.bucket = given.bucket.value_or("");
  question.from = given.from ? given.from->micros : beginning_of_month(now);
  question.to = given.to ? given.to->micros : now;
  question.by = given.by == doc::UsagePeriod::hour  ? usage::Span::hour
                : given.by == doc::UsagePeriod::day ? usage::Span::day
                                                    : usage::Span::month;
  return question;
}

doc::BucketUse use_json(const usage::BucketUse& use) {
  doc::BucketUse out;
  out.from = doc::Time{use.begins};
  out.to = doc::Time{use.ends};
  out.tenant = use.traffic.tenant();
  if (use.traffic.bucket() != 0) {
    out.bucket = use.bucket;
    out.bucket_id = use.traffic.bucket();
  }
  for (const usage::UsedClass& used : use.classes) {
    doc::StoredUse& in = out.storage.emplace_back();
    in.class_ = used.name.empty() ? "STANDARD" : used.name;
    in.byte_hours = static_cast<double>(used.byte_us) / static_cast<double>(usage::kHour);
    in.bytes = used.bytes;
    in.objects = used.objects;
    in.upload_bytes = used.upload_bytes;
  }
  out.reads = use.traffic.reads();
  out.writes = use.traffic.writes();
  out.deletes = use.traffic.deletes();
  out.bytes_in = use.traffic.bytes_in();
  out.bytes_out = use.traffic.bytes_out();
  return out;
}

constexpr std::array kUsageOperations = {operation_of(doc::kGetUsage), operation_of(doc::kGetTenantUsage),
                                         operation_of(doc::kGetBill)};

}  // namespace

AdminRoutes UsageApi::routes() {
  const auto run = [this](AdminCall call) { return answer(std::move(call)); };
  AdminRoutes out;
  for (const AdminOperation& operation : kUsageOperations) out.push_back({operation, run, {Callers::clients}});
  return out;
}

std::optional<std::string> UsageApi::tenant_of(std::string_view path) {
  if (!path.starts_with(kAdminPrefix)) return std::nullopt;
  for (const AdminOperation& operation : kUsageOperations) {
    const auto names = match_path(operation.path, path.substr(kAdminPrefix.size()));
    if (names) return names->empty() ? std::string() : names->front();
  }
  return std::nullopt;
}

AdminResult UsageApi::answer(AdminCall call) {
  usage::Books* const books = books_ ? books_() : nullptr;
  if (books == nullptr) co_return Error(Errc::unavailable, "this node is still starting");
  const WallMicros now = clock_.wall();
  if (call.sent.path.ends_with("/bill")) {
    const BillSources sources{metadata_, *books, prices_, now};
    CO_TRY(const doc::BillQuery given, read_request<doc::BillQuery>(call.body));
    co_return co_await answer_bill(sources, call.ctx, call.name, given);
  }
  CO_TRY(usage::ReportQuestion question, question_in(call.body, now));
  question.tenant = call.name;
  doc::UsageReport out;
  out.from = doc::Time{question.from};
  out.to = doc::Time{question.to};
  CO_TRY(const usage::Report report, co_await usage::report(metadata_, *books, call.ctx, std::move(question), now));
  out.stored_until = doc::Time{report.stored_until};
  for (const usage::BucketUse& use : report.uses) out.items.push_back(use_json(use));
  co_return doc::write(out);
}

}  // namespace gabion::serve
