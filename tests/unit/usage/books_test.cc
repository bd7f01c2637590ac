// The books of usage: what clients have stored and sent is in them, once, whatever fails on the way.
#include "gateway/usage/bookkeeper.h"

#include <catch2/catch_test_macros.hpp>

#include "common/calendar.h"
#include "gateway/usage/closing.h"
#include "gateway/usage/report.h"
#include "gateway/usage/stock.h"
#include "tests/support/sim/s3_world.h"

namespace gabion::test {
namespace {

namespace usage = gateway::usage;
using std::chrono::hours;
using std::chrono::minutes;

template <class T>
T run_here(task<T> work) {
  sim::SimWorld world(1);
  return world.run(std::move(work));
}

class World : public S3World {
 public:
  std::unique_ptr<usage::Bookkeeper> keeper(const std::string& source, bool leads = true) {
    usage::Bookkeeper::Options options;
    options.metadata = &metadata;
    options.data = &data;
    options.meter = &meter;
    options.clock = &clock;
    options.source = source;
    options.leads = [leads] { return leads; };
    return std::make_unique<usage::Bookkeeper>(std::move(options));
  }
  Result<void> write_down() { return run_here(first->run_once(Context())); }

  std::vector<usage::BucketUse> uses(usage::ReportQuestion question) {
    const auto borders = usage::borders(question).value();
    std::vector<usage::BucketUse> all;
    // Each period is a report of its own, as a billing system would ask.
    for (std::size_t i = 0; i + 1 < borders.size(); ++i) {
      usage::Reporter reporter(metadata, first->books(), Context(), question, clock.wall());
      const auto period = run_here(reporter.period(borders[i], borders[i + 1])).value();
      all.insert(all.end(), period.begin(), period.end());
    }
    return all;
  }
  std::vector<std::uint64_t> byte_seconds_by_hour(std::uint64_t count);
  // Of the tenant "acme" from the beginning until now, as one period.
  usage::BucketUse use_of(const std::string& bucket) {
    usage::ReportQuestion question;
    question.tenant = "acme";
    question.bucket = bucket;
    question.from = begin;
    question.to = clock.wall() + usage::kHour;
    const auto all = uses(question);
    REQUIRE(all.size() == 1);
    return all.front();
  }

  const WallMicros begin = clock.wall();
  std::unique_ptr<usage::Bookkeeper> first = keeper("n1-a");
};

std::uint64_t byte_seconds(const usage::BucketUse& use) {
  unsigned __int128 sum = 0;
  for (const usage::UsedClass& used : use.classes) sum += used.byte_us;
  return static_cast<std::uint64_t>(sum / 1'000'000);
}

// Of the last whole hours.
std::vector<std::uint64_t> World::byte_seconds_by_hour(std::uint64_t count) {
  usage::ReportQuestion question;
  question.to = clock.wall();
  question.from = question.to - count * usage::kHour;
  question.by = usage::Span::hour;
  std::vector<std::uint64_t> out(count);
  for (const auto& use : uses(question)) out[use.begins / usage::kHour - question.from / usage::kHour] += byte_seconds(use);
  return out;
}

}  // namespace

TEST_CASE("requests and bytes of a bucket are in its owner's books") {
  World w;
  REQUIRE(w.write_down().has_value());
  w.put("/photos");
  w.put("/photos/cat", std::string(1000, 'x'));
  w.get("/photos/cat");
  w.get("/photos/none");
  w.get("/photos?list-type=2");
  w.send("DELETE", "/photos/cat");
  w.send_unsigned("GET", "/photos/cat");  // refused: not the owner's doing
  REQUIRE(w.write_down().has_value());
  const auto use = w.use_of("photos");
  CHECK(use.traffic.reads() == 2);
  CHECK(use.traffic.writes() == 3);  // PUT of the bucket and of the object, and the list
  CHECK(use.traffic.deletes() == 1);
  CHECK(use.traffic.bytes_in() == 1000);
  CHECK(use.traffic.bytes_out() > 1000);
}

TEST_CASE("bytes of an upload that failed count") {
  World w;
  w.put("/photos");
  CHECK(w.put("/photos/cat", std::string(1000, 'x'), {{"content-md5", "AAAAAAAAAAAAAAAAAAAAAA=="}}).status == 400);
  REQUIRE(w.write_down().has_value());
  CHECK(w.use_of("photos").traffic.bytes_in() == 1000);
}

TEST_CASE("what could not be written down is not lost, and counts once") {
  World w;
  REQUIRE(w.write_down().has_value());
  w.put("/photos");
  for (const bool applied : {false, true}) {
    w.put("/photos/cat", "12345");
    w.metadata.fail_next_commit(Error(applied ? Errc::unknown_outcome : Errc::unavailable, "cut off"), applied);
    CHECK(!w.write_down().has_value());
  }
  w.put("/photos/cat", "12345");
  REQUIRE(w.write_down().has_value());
  REQUIRE(w.write_down().has_value());
  CHECK(w.use_of("photos").traffic.bytes_in() == 15);
  // The next run of the same gateway, after a crash.
  w.first = w.keeper("n1-b");
  w.put("/photos/cat", "12345");
  REQUIRE(w.write_down().has_value());
  CHECK(w.use_of("photos").traffic.bytes_in() == 20);
}

TEST_CASE("what a run has counted is written down once by the next, wherever that one ended") {
  struct Lasting : usage::SheetMemory {
    explicit Lasting(usage::Sheet& only) : sheet(only) {}
    std::vector<usage::Sheet*> inherited() override { return {&sheet}; }
    usage::Sheet* add() override { return nullptr; }
    usage::Sheet& sheet;
  };
  World w;
  REQUIRE(w.write_down().has_value());
  usage::Sheet sheet{};
  const usage::CountedRequest request{"acme", 1000, "acme:photos", usage::RequestKind::read};
  for (int run = 0; run < 5; ++run) {
    usage::Meter meter;
    meter.keep_in(std::make_unique<Lasting>(sheet));
    meter.set_hour(w.clock.wall() / usage::kHour);
    usage::TrafficBook book(w.first->books(), meter, "n2-" + std::to_string(run));
    REQUIRE(run_here(book.write(Context())).has_value());
    meter.count(request);
    if (run == 2 || run == 3) w.metadata.fail_next_commit(Error(Errc::unknown_outcome, "cut off"), run == 2);
    if (run != 0) CHECK(run_here(book.write(Context())).has_value() == (run == 1 || run == 4));
    meter.count(request);
  }
  CHECK(w.use_of("photos").traffic.reads() == 9);  // and one is on the sheet
}

TEST_CASE("those who settle at once share a writing, but not one that began before they were counted") {
  World w;
  REQUIRE(w.write_down().has_value());
  sim::SimWorld world(1);
  Gate gate;
  const auto three_requests = [&] {
    for (int i = 0; i < 3; ++i) {
      w.meter.count({"acme", 1000, "acme:photos", usage::RequestKind::read});
      spawn(world.executor(), gate, "settle", w.first->settle());
    }
  };
  int commits = 0;
  const auto meanwhile = [&](const metadata::Command&) {
    if (++commits == 1) three_requests();
    return false;
  };
  w.metadata.before_commit(meanwhile, [] {});
  three_requests();
  while (world.step()) continue;
  CHECK(commits == 2);
  CHECK(w.use_of("photos").traffic.reads() == 6);
}

TEST_CASE("an answer that waits for the meter is in the books before it is complete, and goes out when they fail") {
  World w;
  w.put("/photos");
  w.put("/photos/small", "12345");
  w.put("/photos/large", std::string(2 * MiB, 'x'));
  std::optional<FakeExchange> exchange;
  gateway::objects::Companions companions;
  companions.meter = &w.meter;
  companions.settle_usage = [&] {
    const std::uint64_t with_last_byte = exchange->bytes_out() + 1;
    CHECK((!exchange->responded() || with_last_byte == 5 || with_last_byte == 2 * MiB));
    return w.first->settle();
  };
  const gateway::objects::Layer layer({}, w.metadata, w.data, w.credentials, w.clock, w.rng, companions);
  gateway::s3::S3Handler handler({}, layer, w.metrics, {});
  w.front = &handler;
  SignOptions signing;
  signing.payload_hash = "UNSIGNED-PAYLOAD";
  signing.timestamp = amz_date(w.clock.wall());
  signing.scope = signing.timestamp.substr(0, 8) + "/us-east-1/s3/aws4_request";
  const auto ask = [&](const char* method, const char* path) {
    return w.run(exchange.emplace(sign(w.head(method, path), signing)));
  };
  CHECK(ask("GET", "/photos/small").body == "12345");
  CHECK(ask("HEAD", "/photos/large").content_length == 2 * MiB);
  CHECK(ask("GET", "/photos/large").body.size() == 2 * MiB);
  CHECK(w.use_of("photos").traffic.reads() == 3);
  CHECK(w.use_of("photos").traffic.bytes_out() == 2 * MiB + 5);

  w.metadata.fail_next_commit(Error(Errc::unavailable, "cut off"));
  CHECK(ask("GET", "/photos/small").body == "12345");
  CHECK(ask("DELETE", "/photos/small").status == 204);
  CHECK(w.use_of("photos").traffic.reads() == 4);
}

TEST_CASE("a clock that is set back goes on with the hour that it had") {
  World w;
  w.put("/photos");
  for (const int passed : {60, -60, 0, 0}) {
    w.put("/photos/cat", "12345");
    REQUIRE(w.write_down().has_value());
    w.clock.advance(minutes(passed));
  }
  CHECK(w.use_of("photos").traffic.bytes_in() == 15);  // and five bytes in the hour after this one
}

TEST_CASE("more buckets than a page has") {
  World w;
  for (int i = 0; i < 150; ++i) {
    usage::CountedRequest request;
    request.tenant = "acme";
    request.bucket = 1000 + static_cast<std::uint64_t>(i);
    request.name = "b";
    request.bytes_out = 1;
    for (int times = 0; times < 2; ++times) {
      w.meter.count(request);
      if (i % 50 == 0) REQUIRE(w.write_down().has_value());
    }
  }
  REQUIRE(w.write_down().has_value());
  usage::ReportQuestion question;
  question.from = w.begin;
  question.to = w.clock.wall() + usage::kHour;
  const auto all = w.uses(question);
  CHECK(all.size() == 150);
  for (const auto& use : all) CHECK(use.traffic.bytes_out() == 2);
}

TEST_CASE("hours of storage add up to the whole, whoever takes stock and however late") {
  World w;
  REQUIRE(w.write_down().has_value());
  const auto second = w.keeper("n2-a");
  w.put("/photos");
  w.put("/photos/cat", std::string(1000, 'x'));
  std::uint64_t expected = 0;
  for (const int passed : {20, 50, 61, 30, 200, 10}) {
    w.clock.advance(minutes(passed));
    expected += 60ull * static_cast<std::uint64_t>(passed) * 1000;
    REQUIRE(w.write_down().has_value());
    REQUIRE(run_here(second->run_once(Context())).has_value());
  }
  w.send("DELETE", "/photos/cat");
  w.clock.advance(hours(3));
  REQUIRE(w.write_down().has_value());
  CHECK(byte_seconds(w.use_of("photos")) == expected);

  usage::ReportQuestion question;
  question.from = w.begin;
  question.to = w.clock.wall() + usage::kHour;
  question.by = usage::Span::hour;
  std::uint64_t sum = 0;
  for (const auto& use : w.uses(question)) sum += byte_seconds(use);
  CHECK(sum == expected);
}

TEST_CASE("each hour of an outage is charged for what was stored in it") {
  for (const bool uploads_before_stock : {false, true}) {
    World w;
    w.clock.advance(std::chrono::microseconds(usage::kHour - w.clock.wall() % usage::kHour));
    w.put("/photos");
    w.put("/photos/old", std::string(3000, 'x'));
    REQUIRE(w.write_down().has_value());
    w.clock.advance(minutes(30));
    if (!uploads_before_stock) w.send("DELETE", "/photos/old");
    if (!uploads_before_stock) w.put("/photos/cat", std::string(1000, 'x'));
    w.clock.advance(hours(9) + minutes(30));
    w.first = w.keeper("n1-b");
    if (uploads_before_stock) w.put("/photos/new", std::string(50'000, 'x'));
    REQUIRE(w.write_down().has_value());
    std::vector<std::uint64_t> expected(10, 3600 * (uploads_before_stock ? 3000 : 1000));
    if (!uploads_before_stock) expected[0] = 1800 * 3000 + 1800 * 1000;
    CHECK(w.byte_seconds_by_hour(10) == expected);
  }
}

TEST_CASE("what comes between the hour and its stock is not charged twice") {
  World w;
  w.clock.advance(std::chrono::microseconds(usage::kHour - w.clock.wall() % usage::kHour));
  w.put("/photos");
  w.put("/photos/small", "x");
  for (const int passed : {0, 60}) {
    w.clock.advance(minutes(passed));
    REQUIRE(w.write_down().has_value());
  }
  w.clock.advance(minutes(61));
  w.put("/photos/large", std::string(100'000, 'x'));
  for (const int passed : {0, 59}) {
    w.clock.advance(minutes(passed));
    REQUIRE(w.write_down().has_value());
  }
  const auto by_hour = w.byte_seconds_by_hour(3);
  CHECK(by_hour[0] + by_hour[1] + by_hour[2] == 3 * 3600 + 59 * 60 * 100'000);
}

TEST_CASE("a month is not final while a recovery has yet to load its history") {
  World w;
  const WallMicros end = beginning_of_month(w.clock.wall());
  const auto waits_for_recovery = [&] {
    const auto why = run_here(usage::why_not_final(w.metadata, w.first->books(), w.clock, Context(), end));
    return why && why->find("recovery") != std::string::npos;
  };
  REQUIRE(run_here(usage::note_history_missing(w.first->books(), Context(), w.clock.wall())).has_value());
  CHECK(waits_for_recovery());
  REQUIRE(run_here(usage::note_history_loaded(w.first->books(), Context())).has_value());
  CHECK_FALSE(waits_for_recovery());
}

TEST_CASE("idle hours get few pages, and each is still charged exactly") {
  World w;
  w.put("/photos");
  w.put("/photos/cat", std::string(1000, 'x'));
  usage::ReportQuestion question;
  question.from = w.begin + usage::kHour;
  question.by = usage::Span::hour;
  for (std::size_t whole_hours = 0; whole_hours < 18; ++whole_hours) {
    w.clock.advance(hours(1));
    REQUIRE(w.write_down().has_value());
    if (whole_hours == 0) continue;
    if (whole_hours == 17) w.send("DELETE", "/photos/cat");
    question.to = w.clock.wall() / usage::kHour * usage::kHour;
    std::size_t exact = 0;
    for (const auto& use : w.uses(question)) exact += byte_seconds(use) == 3'600'000 ? 1 : 0;
    CHECK(exact == whole_hours);
  }
  CHECK(run_here(w.first->books().list(Context(), "stock/", "stock0")).value().size() <= 4);
}

TEST_CASE("a copy is charged like what it is a copy of") {
  World w;
  REQUIRE(w.write_down().has_value());
  w.put("/photos");
  w.put("/photos/cat", std::string(1000, 'x'));
  CHECK(w.put("/photos/copy", "", {{"x-amz-copy-source", "/photos/cat"}}).status == 200);
  w.clock.advance(minutes(1));
  const auto use = w.use_of("photos");
  REQUIRE(use.classes.size() == 1);
  CHECK(use.classes[0].bytes == 2000);
  CHECK(use.classes[0].objects == 2);
  CHECK(byte_seconds(use) == 120'000);
}

TEST_CASE("a node that does not lead takes no stock, and one with a wrong clock closes no other hour") {
  World w;
  const auto follower = w.keeper("n2-a", false);
  REQUIRE(run_here(follower->run_once(Context())).has_value());
  CHECK(run_here(w.first->books().list(Context(), "stock/", "stock0")).value().empty());
  const std::uint64_t hour = w.clock.wall() / usage::kHour;
  w.clock.advance(hours(24 * 3650));
  REQUIRE(run_here(w.keeper("n3-a")->run_once(Context())).has_value());
  w.clock.advance(-hours(24 * 3650));
  REQUIRE(w.write_down().has_value());
  const auto pages = run_here(w.first->books().list(Context(), "stock/", "stock0")).value();
  REQUIRE(pages.size() == 2);
  CHECK(pages[0] == usage::stock_page(hour));
}

TEST_CASE("nobody can name the bucket that the books are in") {
  World w;
  REQUIRE(w.write_down().has_value());
  CHECK(w.get("/").body.find("usage") == std::string::npos);
  for (const char* path : {"/$usage", "/%24usage", "/%24usage?list-type=2", "/default:%24usage"}) {
    CHECK(w.get(path).status >= 400);
  }
}

TEST_CASE("periods begin where the calendar has them") {
  const auto date = [](const char* text) { return *parse_iso_date(text); };
  usage::ReportQuestion question;
  question.from = date("2026-12-22T18:30:00Z");
  question.to = date("2027-02-01T00:00:00Z");
  const auto all = usage::borders(question).value();
  REQUIRE(all.size() == 3);
  CHECK(all[0] * usage::kHour == date("2026-12-22T18:00:00Z"));
  CHECK(all[1] * usage::kHour == date("2027-01-01T00:00:00Z"));
  CHECK(all[2] * usage::kHour == question.to);
  question.by = usage::Span::day;
  CHECK(usage::borders(question).value().size() == 42);
  question.by = usage::Span::hour;
  CHECK(usage::borders(question).error().code == Errc::invalid);
  question.to = question.from - usage::kHour;
  CHECK(usage::borders(question).error().code == Errc::invalid);
}

}  // namespace gabion::test
