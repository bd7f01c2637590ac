// The parts of share links that need several gateways, long times or large numbers. tests/integration/disks/share_links.py has
// the rest.
#include <catch2/catch_test_macros.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/link_token_filter.h"
#include "gateway/links/allowance.h"
#include "gateway/links/codes.h"
#include "gateway/links/names.h"
#include "gateway/links/store.h"
#include "gateway/links/sweeper.h"
#include "gateway/links/tenure.h"
#include "gateway/links/tokens.h"
#include "gateway/links/zip_download.h"
#include "gateway/usage/books.h"
#include "tests/support/fakes/memory_data.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

using namespace gateway::links;  // NOLINT: the subject of every line here

constexpr WallMicros kSecond = 1'000'000, kDay = 86'400 * kSecond;

// Commits take time, so that they overlap.
class SlowMetadata final : public MemoryMetadata {
 public:
  explicit SlowMetadata(Clock& clock) : MemoryMetadata(clock), timer_(clock) {}
  task<Result<metadata::CommandResult>> commit(Context ctx, metadata::Command command) override {
    ++commits;
    co_await timer_.sleep(std::chrono::milliseconds(2));
    co_return co_await MemoryMetadata::commit(ctx, std::move(command));
  }
  int commits = 0;

 private:
  Clock& timer_;
};

struct LinkWorld {
  LinkWorld() { raise_to_newest_level(metadata); }

  metadata::BucketId create_bucket(const std::string& name) {
    metadata::Command command;
    command.mutable_create_bucket()->set_name(name);
    metadata.apply(command);
    return sim.run(metadata.bucket({}, name))->id();
  }
  Record add_link(const std::string& disk, metadata::BucketId bucket, std::optional<WallMicros> lifetime = {}) {
    Record link;
    link.set_id(id_of_token(new_token(sim.rng())).value_or(""));
    link.set_disk(disk);
    link.set_bucket(bucket);
    link.set_created_us(sim.clock().wall());
    link.set_max_downloads(25);
    if (lifetime) link.set_expires_us(link.created_us() + *lifetime);
    REQUIRE(sim.run(store.insert({}, link)).has_value());
    return link;
  }
  bool exists(const Record& link) { return sim.run(store.read({}, link.id())).has_value(); }
  std::size_t pages() { return sim.run(books.list({}, "", "~"))->size(); }

  sim::SimWorld sim{1};
  SlowMetadata metadata{sim.clock()};
  MemoryData data{metadata};
  gateway::usage::Books books{metadata, data, std::string(kLinksBucket)};
  Store store{books, sim.clock(), sim.rng()};
};

task<bool> try_download(Store& store, std::string id, std::string key) {
  bool is_allowed = false;
  const Store::Edit count = [&](Record& link) { is_allowed = count_download(link, key, 1).has_value(); };
  const auto updated = co_await store.update({}, id, count);
  CHECK(updated.has_value());
  co_return is_allowed;
}

std::uint64_t field_at(const std::string& bytes, std::size_t offset) { return load_le<std::uint64_t>(bytes.data() + offset); }

}  // namespace

TEST_CASE("three gateways allow exactly the downloads that are left, in few commits") {
  LinkWorld w;
  const Record link = w.add_link("disk", 7);
  Store second(w.books, w.sim.clock(), w.sim.rng()), third(w.books, w.sim.clock(), w.sim.rng());
  w.metadata.commits = 0;
  std::vector<task<bool>> attempts;
  for (int i = 0; i < 30; ++i) {
    for (Store* gateway : {&w.store, &second, &third}) {
      attempts.push_back(try_download(*gateway, link.id(), std::to_string(attempts.size())));
    }
  }
  CHECK(std::ranges::count(w.sim.run(gather(std::move(attempts))), true) == 25);
  CHECK(w.sim.run(w.store.read({}, link.id()))->downloads() == 25);
  CHECK(w.metadata.commits < 15);
}

TEST_CASE("an update does not bring back a link that is revoked meanwhile") {
  LinkWorld w;
  const Record link = w.add_link("disk", 7);
  const metadata::BucketId bucket = w.sim.run(w.metadata.bucket({}, std::string(kLinksBucket)))->id();
  w.metadata.before_commit([](const metadata::Command&) { return true; },
                           [&] {
                             metadata::Command command;
                             metadata::DeleteObject& page = *command.mutable_delete_objects()->add_objects();
                             page.set_bucket(bucket);
                             page.set_key("link/" + link.id());
                             w.metadata.apply(command);
                           });
  const auto updated = w.sim.run(w.store.update({}, link.id(), [](Record& stored) { stored.set_downloads(1); }));
  REQUIRE(!updated.has_value());
  CHECK(updated.error().code == Errc::not_found);
  CHECK(!w.exists(link));
}

TEST_CASE("the sweep deletes what is long dead and nothing else") {
  LinkWorld w;
  Sweeper sweeper(w.store, w.metadata, w.sim.clock());
  CHECK(w.sim.run(sweeper.sweep({})).has_value());
  CHECK(w.metadata.commits == 0);

  const metadata::BucketId disk = w.create_bucket("disk");
  const Record lasting = w.add_link("disk", disk), recent = w.add_link("disk", disk, 2 * kDay);
  const Record old = w.add_link("disk", disk, kSecond), of_deleted = w.add_link("gone", 99);
  const Record of_namesake = w.add_link("disk", disk + 1), half_revoked = w.add_link("disk", disk);
  REQUIRE(w.sim.run(w.books.erase({}, {"link/" + half_revoked.id()})).has_value());
  CHECK(w.sim.run(sweeper.sweep({})).has_value());
  CHECK(w.pages() == 11);  // all are too young to judge

  w.sim.clock().jump_wall(static_cast<std::int64_t>((kExpiredDaysKept + 1) * kDay));
  w.data.fail_reads(Error(Errc::unavailable, "no drive"));
  CHECK(!w.sim.run(sweeper.sweep({})).has_value());
  CHECK(w.pages() == 10);
  w.data.fail_reads(std::nullopt);
  CHECK(w.sim.run(sweeper.sweep({})).has_value());
  CHECK((w.exists(lasting) && w.exists(recent)));
  CHECK((!w.exists(old) && !w.exists(of_deleted) && !w.exists(of_namesake)));
  CHECK(w.pages() == 4);
}

TEST_CASE("a link allows few guesses a day, and forgives them") {
  Guesses guesses;
  const WallMicros start = 1000 * kDay;
  WallMicros now = start;
  std::vector<WallMicros> waits;
  while (now < start + kDay) {
    count_guess(guesses, now);
    waits.push_back(guess_wait(guesses, now));
    now += waits.back();
    REQUIRE(guess_wait(guesses, now) == 0);
  }
  CHECK(waits[kFreeGuesses - 2] == 0);
  CHECK(waits[kFreeGuesses - 1] == kSecond);
  CHECK(waits[kFreeGuesses + 2] == 8 * kSecond);
  CHECK(waits.back() == kGuessDelayMax);
  CHECK(waits.size() < 170);
  count_guess(guesses, now + kDay);
  CHECK(guess_wait(guesses, now + kDay) == 0);
}

TEST_CASE("addresses without a wrong code pass a link's delay a number of times each hour") {
  Guesses guesses;
  const WallMicros now = 1000 * kDay;
  std::uint32_t passed = 0;
  for (; guess_wait(guesses, now, true) == 0 && passed < 1000; ++passed) count_guess(guesses, now);
  CHECK(passed == kFreeGuesses + kExemptGuesses);
  const WallMicros later = now + kDay / 24;
  count_guess(guesses, later);
  CHECK(guess_wait(guesses, later) == kGuessDelayMax);
  CHECK(guess_wait(guesses, later, true) == 0);
}

TEST_CASE("an address has a number of wrong codes in each window") {
  sim::SimWorld world(1);
  AddressLimit limit(world.clock());
  for (unsigned i = 0; i < kGuessesPerAddress; ++i) {
    CHECK(limit.take("192.0.2.1:" + std::to_string(1000 + i)) == Duration());
    CHECK(limit.take("[2001:db8::" + std::to_string(i) + "]:1") == Duration());
  }
  CHECK(limit.take("192.0.2.1:1") == kAddressWindow);
  CHECK(limit.take("[2001:db8::ffff]:1") == kAddressWindow);
  CHECK(limit.take("192.0.2.2:1") == Duration());
  CHECK(limit.take("[2001:db8:0:1::1]:1") == Duration());
  limit.give_back("192.0.2.1:1");
  CHECK(limit.take("192.0.2.1:1") == Duration());
  world.run(world.clock().sleep(kAddressWindow));
  CHECK(limit.take("192.0.2.1:1") == Duration());
}

TEST_CASE("a session belongs to one link, and its end cannot be changed") {
  SeededRng rng(1);
  const std::string session = new_session("key", 12345, rng);
  CHECK(session_end("key", session) == 12345U);
  CHECK(!session_end("other", session));
  for (std::size_t i = 0; i < session.size(); ++i) {
    std::string changed = session;
    changed[i] = changed[i] == '1' ? '2' : '1';
    CHECK(!session_end("key", changed));
  }
  CHECK(session_cookie("a=b; not_gabion_link=1;  gabion_link=" + session + " ; c") == session);
}

TEST_CASE("a link remembers its latest downloads until their sessions end") {
  Record link;
  for (int i = 0; i <= kResumableMax; ++i) REQUIRE(count_download(link, std::to_string(i), kDay).has_value());
  CHECK(link.counted_size() == kResumableMax);
  CHECK(!is_counted(link, "0", kDay));
  CHECK(is_counted(link, "1", kDay + kSessionLifetime - 1));
  CHECK(!is_counted(link, "1", kDay + kSessionLifetime));
}

TEST_CASE("names are made portable within 255 bytes") {
  CHECK(portable_name("Übersicht 2026.tar.gz") == "Übersicht 2026.tar.gz");
  CHECK(portable_name("..\\..\\c:evil") == ".._.._c_evil");
  CHECK(portable_name("Nul.txt") == "_Nul.txt");
  CHECK(portable_name(".. ") == ".._");
  CHECK(visitor_name(".gitignore") == ".gitignore");
  CHECK(visitor_name(".GabionIgnore") == "_.GabionIgnore");
  CHECK(visitor_name("a:(conflict:2026).txt") == "a_(conflict-2026).txt");
  CHECK(visitor_name("~$" + std::string(251, 'a') + "~b") == "_~$" + std::string(251, 'a') + "_");
  CHECK(visitor_name("_~$a.tmp_") == "_~$a.tmp_");
  CHECK(portable_name("a\u202egnp.exe\n") == "a_gnp.exe_");
  CHECK(tagged_name(".profile", "2") == ".profile (2)");
  std::string stem;
  for (int i = 0; i < 83; ++i) stem += "网";
  CHECK(tagged_name(stem + ".jpeg", "12") == stem.substr(0, 243) + " (12).jpeg");
}

TEST_CASE("an archive has zip64 fields for many entries and for large sizes and offsets") {
  ZipWriter many;
  std::uint64_t offset = 0;
  ZipEntry entry;
  entry.name = "a/";
  for (int i = 0; i < 70'000; ++i) {
    offset += many.begin_entry(entry).size();
    offset += many.end_entry().size();
  }
  std::string rest = many.finish();
  std::size_t end = rest.size() - 22 - 20 - 56;
  CHECK(rest.substr(end, 4) == "PK\6\6");
  CHECK(field_at(rest, end + 32) == 70'000);
  CHECK(field_at(rest, end + 40) == end);
  CHECK(field_at(rest, end + 48) == offset);
  CHECK(field_at(rest, end + 56 + 8) == offset + end);

  ZipWriter large;
  entry.name = "big";
  entry.size = 4 * GiB;
  offset = large.begin_entry(entry).size();
  const std::string zeros(MiB, '\0');
  std::string framed;
  std::uint64_t deflated = 0;
  for (int i = 0; i < 4096; ++i) {
    framed.clear();
    large.add(as_bytes(zeros), framed);
    deflated += framed.size();
  }
  offset += deflated;
  const std::string descriptor = large.end_entry();
  REQUIRE(descriptor.size() == 24);
  CHECK(field_at(descriptor, 8) == deflated);
  CHECK(field_at(descriptor, 16) == 4 * GiB);
  entry.name = "end";
  entry.size = 0;
  large.begin_entry(entry);
  large.end_entry();
  rest = large.finish();
  CHECK(field_at(rest, 20) == UINT64_MAX);  // both sizes refer to the extra field
  CHECK(field_at(rest, 46 + 3 + 4) == 4 * GiB);
  CHECK(field_at(rest, 46 + 3 + 12) == deflated);
  end = rest.find("PK\1\2", 4);
  CHECK(field_at(rest, end + 46 + 3 + 4) == offset + descriptor.size());
}

TEST_CASE("forgotten history ends only the links that rest on a lost role") {
  namespace objects = gateway::objects;
  const gateway::iam::Tenant tenant;
  objects::Members members;
  const auto give = [&](const std::string& id, objects::Role role) {
    auto& all = *members.mutable_members();
    if (std::ranges::count(all, id, &objects::Member::id) == 0) all.Add()->set_id(id);
    record_role_change(members, id, role, tenant);
    std::ranges::find(all, id, &objects::Member::id)->set_role(role);
  };
  const auto role_of = [&](const std::string& id, const objects::Moment& since) {
    gateway::iam::User user;
    user.set_id(id);
    return lasting_role(members, user, {}, since);
  };
  give("promoted", objects::ROLE_READER);
  give("back", objects::ROLE_EDITOR);
  const objects::Moment made = present_moment(members, tenant);
  give("promoted", objects::ROLE_MANAGER);
  give("back", objects::ROLE_NONE);
  give("back", objects::ROLE_EDITOR);
  for (int i = 0; i <= 2 * kPastRolesMax + 1; ++i) give("other", i % 2 == 0 ? objects::ROLE_READER : objects::ROLE_NONE);
  CHECK(members.past_size() == kPastRolesMax);
  CHECK(role_of("promoted", made) == objects::ROLE_READER);
  CHECK(role_of("back", made) == objects::ROLE_NONE);
}

TEST_CASE("the filter for logs hides tokens, and leaves other names alone") {
  for (const std::string_view kept : {"photos/holiday_s.jpg/a0123456789abcdefgh", "_spark_metadata_of_today", "100%", "%5",
                                      "/_s/d8d4fcf523bcd990512d60c17191711d/content", "wCTZG1xtBHhMAhNobH11wu"}) {
    CHECK(LinkTokenFilter()(kept) == kept);
  }
  LinkTokenFilter filter;
  CHECK(filter("/%5Fs%2fwCTZG1xtBH%68MAhNobH11wu/zip") == "/%5Fs%2f(token)/zip");
  CHECK(filter("wCTZG1xtBHhMAhNobH11wu.") == "(token).");
}

TEST_CASE("the memory of zip downloads is bounded") {
  ZipBudget budget;
  CHECK(budget.take(ZipBudget::kBytes));
  CHECK(!budget.take(1));
  budget.give_back(1);
  CHECK(budget.take(1));
}

}  // namespace gabion::test
