#include "gateway/reports/log_carrier.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "gateway/reports/log_keeper.h"
#include "gateway/objects/acl.h"
#include "gateway/objects/names.h"
#include "gateway/upkeep/notifications.pb.h"

namespace gabion::gateway::reports {
namespace {

constexpr WallMicros kLateness = 15'000'000;  // what a gateway writes of a period comes later than its end by no more, as a rule
constexpr std::size_t kLogObjectBytes = 8 * MiB;  // no more pages after so much
constexpr std::size_t kPagesListed = 1000;
constexpr WallMicros kRefusalPatience = 86'400'000'000;  // so long a log waits for a bucket that does not take it
constexpr std::size_t kUniqueDigits = 16;

Duration carrier_interval(WallMicros period) {
  return std::clamp<Duration>(std::chrono::microseconds(period / 4), std::chrono::milliseconds(250), std::chrono::seconds(15));
}

// "log/PERIOD/BUCKET/": of the pages that belong together.
std::string_view folder_of(std::string_view page) { return page.substr(0, page.find('/', page.find('/', 4) + 1) + 1); }

WallMicros period_of(std::string_view page) { return parse_u64(page.substr(4, page.find('/', 4) - 4)).value_or(0) * 1'000'000; }

// The same for the same pages.
std::string unique_name(const std::vector<std::string>& pages, std::size_t count) {
  Digest digest(DigestKind::sha256);
  for (std::size_t i = 0; i < count; ++i) digest.update(as_bytes(pages[i] + "\n"));
  std::string out = hex_encode(as_bytes(digest.finish())).substr(0, kUniqueDigits);
  for (char& c : out) c = c >= 'a' ? static_cast<char>(c - 'a' + 'A') : c;
  return out;
}

// corrupt, or else unavailable: no other failure to read is a reason to give a page up.
task<Result<LogPage>> read_log_page(usage::Books& books, Context ctx, std::string name) {
  const auto content = co_await books.read(ctx, std::move(name));
  if (!content && content.error().code != Errc::corrupt) co_return content.error().as(Errc::unavailable);
  LogPage page;
  if (!content || !page.ParseFromString(*content)) co_return Error(Errc::corrupt, "a page of an access log cannot be read");
  co_return page;
}

}  // namespace

std::string log_key(const LogObject& object) {
  const s3::Logging& to = object.page.to();
  const bool by_event = to.key_format() == s3::Logging::EVENT_TIME;
  const DatePieces date(by_event ? object.period : object.delivered);
  const std::string time = by_event ? "00-00-00" : fmt::format("{}-{}-{}", date.hour(), date.minute(), date.second());
  std::string folder;
  if (by_event || to.key_format() == s3::Logging::DELIVERY_TIME) {
    const std::string_view bucket = objects::parse_bucket_name(object.page.bucket(), {}).bucket;
    folder = fmt::format("{}/{}/{}/{}/{}/{}/", object.page.owner(), object.region, bucket, date.year(), date.month(), date.day());
  }
  return fmt::format("{}{}{}-{}-{}-{}-{}", to.prefix(), folder, date.year(), date.month(), date.day(), time, object.unique);
}

LogCarrier::LogCarrier(usage::Books& books, metadata::Metadata& metadata, Clock& clock, Deliver deliver, CarrierOptions options)
    : Periodic(clock, {"access-log-delivery", "cannot deliver access logs, will retry", carrier_interval(options.period),
                       {.leave = [this] { return post_.leave(); }}}),
      books_(books),
      clock_(clock),
      deliver_(std::move(deliver)),
      options_(std::move(options)),
      claims_(metadata, clock, "access_logs/"),
      post_(claims_, clock, options_.node, "worker") {}

void LogCarrier::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_access_logs_delivered_total", "Access log objects delivered to buckets.", "", delivered_);
  registry.add("gabion_access_logs_dropped_total", "Pages of access logs that were undeliverable for a day.", "", dropped_);
}

task<Result<void>> LogCarrier::carry(Context ctx) {
  const WallMicros until = clock_.wall() - std::min(clock_.wall(), kLateness);
  const std::string end = log_pages_from(objects::beginning_of_period(until, options_.period));
  // Most clusters have no access logs: nobody needs to work.
  CO_TRY(const auto first, co_await books_.list(ctx, log_pages_from(0), end, 1));
  if (first.empty()) co_return Result<void>();
  CO_CHECK(co_await claims_.catch_up(ctx));
  co_return co_await carry_all(ctx, end);
}

task<Result<void>> LogCarrier::carry_all(Context ctx, const std::string& end) {
  std::string after = log_pages_from(0);
  while (!stopping()) {
    CO_TRY(const bool mine, co_await post_.is_mine(ctx));
    if (!mine) break;
    CO_TRY(auto names, co_await books_.list(ctx, after, end, kPagesListed));
    if (names.empty()) break;
    const std::string folder(folder_of(names.front()));
    const auto is_other = [&](const std::string& name) { return !name.starts_with(folder); };
    const auto other = std::find_if(names.begin(), names.end(), is_other);
    names.erase(other, names.end());
    const auto taken = co_await carry_some(ctx, names);
    if (taken) {
      names.resize(*taken);
    } else {
      const Error error = taken.error();
      if (error.code != Errc::denied && error.code != Errc::exhausted && error.code != Errc::corrupt) co_return error;
      if (error.code == Errc::corrupt) names.resize(1);
      if (period_of(names.front()) + kRefusalPatience > clock_.believed()) {
        LOG(debug, "reports", "access log delivery is postponed", field("pages", folder), field("error", error.message));
        after = names.back();  // it holds up no other
        continue;
      }
      CO_CHECK(co_await record_loss(ctx, names.front()));
      LOG(warn, "reports", "dropped an access log that could not be delivered for a day", field("error", error.message));
      dropped_.add(names.size());
    }
    CO_CHECK(co_await books_.erase(ctx, std::move(names)));
  }
  co_return Result<void>();
}

// For health, which shows it until an operator acknowledges it.
task<Result<void>> LogCarrier::record_loss(Context ctx, std::string page_name) {
  const auto page = co_await read_log_page(books_, ctx, std::move(page_name));
  upkeep::DeliveryStatus status;
  status.set_node(options_.node);
  status.set_lost_bucket(page ? page->bucket() : "(unreadable)");
  const upkeep::Claims::Claim stored = claims_.find("status");
  if (stored.value == status.SerializeAsString()) co_return Result<void>();
  co_return co_await claims_.write(ctx, "status", stored.revision, status.SerializeAsString());
}

// Gives how many of the pages, which are of one bucket and period, were delivered. corrupt: the first one cannot be read.
task<Result<std::size_t>> LogCarrier::carry_some(Context ctx, std::vector<std::string> names) {
  LogPage first;
  std::string lines;
  std::size_t taken = 0;
  for (; taken < names.size() && lines.size() < kLogObjectBytes; ++taken) {
    auto page = co_await read_log_page(books_, ctx, names[taken]);
    if (!page && taken != 0 && page.error().code == Errc::corrupt) break;
    if (!page) co_return page.error();
    if (taken != 0 && page->to().SerializeAsString() != first.to().SerializeAsString()) break;
    lines.append(page->lines());
    if (taken == 0) first = *std::move(page);
  }
  const WallMicros period = period_of(names.front());
  const std::string unique = unique_name(names, taken);
  objects::Delivery delivery;
  delivery.sender.name = objects::kLogService;
  delivery.sender.source_bucket = first.bucket();
  delivery.sender.source_account = first.owner();
  delivery.sender.grants = first.to().grants();
  delivery.bucket = first.to().target();
  // The last period of a day may be a short one.
  const WallMicros delivered = objects::beginning_of_period(period + options_.period, options_.period);
  delivery.key = log_key({first, options_.region, period, delivered, unique});
  delivery.content_type = "text/plain";
  delivery.expected_owner = first.owner();
  delivery.body = std::move(lines);
  const auto stored = co_await deliver_(ctx, std::move(delivery));
  if (!stored) co_return delivery_error(stored.error());
  delivered_.add();
  co_return taken;
}

}  // namespace gabion::gateway::reports
