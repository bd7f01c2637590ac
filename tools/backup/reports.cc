#include <fmt/format.h>
#include <boost/json.hpp>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <tuple>

#include "common/encoding.h"
#include "common/text.h"
#include "common/typed.h"
#include "maintenance/backup/repository/care.h"
#include "maintenance/backup/repository/latest.h"
#include "tools/admin/terminal.h"
#include "tools/backup/commands.h"

namespace gabion::offline {
namespace {

namespace json = boost::json;

Result<void> print_line(const std::string& line) {
  if (std::fputs((line + "\n").c_str(), stdout) < 0) return errno_error(errno, "write to", "standard output");
  return {};
}

// JSON must be UTF-8, which a key need not be.
json::string json_text(const std::string& text) { return json::string(is_valid_utf8(text) ? text : printable(text)); }

std::string_view state_of(const repository::SavedBucket& bucket) {
  if (!bucket.problem.empty()) return "damaged";
  if (bucket.purged_us != 0) return "purged";
  if (bucket.info.deleted_us() != 0) return "deleted";
  return bucket.points.empty() ? "incomplete" : "ok";
}

task<Result<void>> list_buckets(Session& session) {
  CO_TRY(auto buckets, co_await session.repository.buckets());
  buckets = repository::with_former_buckets(std::move(buckets));
  std::ranges::stable_sort(buckets, {}, [](const repository::SavedBucket& saved) {
    return std::tie(saved.info.bucket().owner(), saved.info.bucket().name());
  });
  admin::Table table({"TENANT", "BUCKET", "KIND", "STATE", "FROM", "TO", "ID"});
  for (const repository::SavedBucket& saved : buckets) {
    const metadata::Bucket& bucket = saved.info.bucket();
    if (!saved.problem.empty()) session.complain(saved.problem);
    if (!session.options.tenant.empty() && bucket.owner() != session.options.tenant) continue;
    const std::string kind = saved.info.disk() ? "disk" : "bucket";
    const std::string state(state_of(saved));
    json::array points;
    for (const repository::Interval& point : saved.points) {
      // Rounded up to the millisecond, so that --at accepts it.
      const std::string from = iso_date(std::min<WallMicros>(point.from_us() + 999, point.to_us()));
      points.push_back(json::object{{"from", from}, {"to", iso_date(point.to_us())}});
      table.add({bucket.owner(), bucket.name(), kind, state, from, iso_date(point.to_us()), saved.id});
    }
    if (points.empty()) table.add({bucket.owner(), bucket.name(), kind, state, "-", "-", saved.id});
    if (!session.options.json) continue;
    const json::object line{{"id", saved.id},
                            {"tenant", json_text(bucket.owner())},
                            {"bucket", json_text(bucket.name())},
                            {"kind", kind},
                            {"state", state},
                            {"points", points}};
    CO_CHECK(print_line(json::serialize(line)));
  }
  if (table.rows() == 0) tell("the repository has no such buckets");
  if (session.options.json || table.rows() == 0) co_return Result<void>();
  table.spare({"ID", "KIND"});
  const bool is_terminal = admin::standard_terminal().out_is_terminal;
  std::fputs((is_terminal ? table.aligned(session.options.wide) : table.tab_separated()).c_str(), stdout);
  co_return Result<void>();
}

std::string_view state_of(const repository::Entry& entry) {
  if (entry.row.version().delete_marker() && !is_current(entry)) return "deleted";
  if (!entry.row.missing().empty()) return "missing";
  if (entry.purged) return "purged";
  return entry.latest ? "current" : "noncurrent";
}

std::string object_line(const Options& options, const repository::Entry& entry, bool is_terminal) {
  const metadata::Version& version = entry.row.version();
  if (options.json) {
    std::string etag = hex_encode(as_bytes(version.etag()));
    if (version.etag_parts() != 0) etag += fmt::format("-{}", version.etag_parts());
    return json::serialize(json::object{{"key", json_text(entry.key)},
                                        {"size", version.size()},
                                        {"modified", iso_date(version.modified_us())},
                                        {"etag", etag},
                                        {"version", version.sequence()},
                                        {"state", state_of(entry)},
                                        {"clientEncrypted", entry.row.client_encrypted()}});
  }
  const std::string modified = iso_date(version.modified_us()), key = admin::escaped_text(entry.key);
  if (is_terminal) {
    const std::string more = options.versions ? fmt::format("{:>8}  {:<10}  ", version.sequence(), state_of(entry)) : "";
    return fmt::format("{}  {:>12}  {}{}", modified, version.size(), more, key);
  }
  const std::string more = options.versions ? fmt::format("{}\t{}\t", version.sequence(), state_of(entry)) : "";
  return fmt::format("{}\t{:>12}\t{}{}", modified, version.size(), more, key);
}

Result<double> parse_share(std::string_view given) {
  std::string text = to_lower(strip(given));
  if (text == "all") return 1.0;
  const bool has_sign = text.ends_with('%');
  if (has_sign) text = std::string(strip(std::string_view(text).substr(0, text.size() - 1)));
  char* end = nullptr;
  const double percent = std::strtod(text.c_str(), &end);
  if (!text.empty() && *end == '\0' && percent >= 0 && percent <= 100 && (has_sign || percent == 0)) return percent / 100;
  return Error(Errc::invalid, fmt::format("--read takes a share from 0% to 100%, not \"{}\"", given));
}

}  // namespace

task<Result<void>> list(Session& session) {
  if (session.options.bucket.empty()) co_return co_await list_buckets(session);
  const bool is_terminal = admin::standard_terminal().out_is_terminal;
  const auto show = [&](const repository::Reader&, const repository::Entry& entry) -> task<Result<bool>> {
    if (session.options.versions || is_current(entry)) CO_CHECK(print_line(object_line(session.options, entry, is_terminal)));
    co_return true;
  };
  co_return co_await session.walk(session.options.prefix, false, show);
}

task<Result<void>> verify(Session& session) {
  repository::VerifyOptions options;
  CO_TRY(options.read_share, parse_share(session.options.read));
  std::vector<std::string> ids;
  if (!session.options.bucket.empty()) {
    CO_TRY(const repository::SavedBucket bucket, co_await session.choose_bucket());
    ids.push_back(bucket.id);
  } else if (!session.options.tenant.empty()) {
    CO_TRY(const auto buckets, co_await session.repository.buckets());
    for (const repository::SavedBucket& bucket : buckets) {
      if (bucket.info.bucket().owner() == session.options.tenant || !bucket.problem.empty()) ids.push_back(bucket.id);
    }
    if (ids.empty()) co_return Error(Errc::not_found, "the repository has no bucket of the tenant " + session.options.tenant);
  } else {
    ids.emplace_back();
  }
  Result<void> printed;
  options.report = [&](const repository::Damage& damage) {
    const json::object line{{"bucket", json_text(damage.bucket)},
                            {"key", json_text(damage.key)},
                            {"version", damage.sequence},
                            {"problem", json_text(damage.problem)}};
    if (printed) printed = print_line(session.options.json ? json::serialize(line) : printable(describe(damage)));
  };
  repository::Verified sum;
  for (const std::string& id : ids) {
    options.bucket_id = id;
    CO_TRY(const auto verified, co_await repository::verify(session.repository, options, repository::Pace()));
    sum.buckets += verified.buckets;
    sum.versions += verified.versions;
    sum.read_versions += verified.read_versions;
    sum.read_bytes += verified.read_bytes;
    sum.damaged += verified.damaged;
  }
  CO_TRY(const auto saved, co_await session.repository.buckets());
  for (const repository::SavedBucket& bucket : saved) {
    const bool is_chosen = ids.front().empty() || std::ranges::count(ids, bucket.id) != 0;
    const bool is_gone = bucket.purged_us != 0 || bucket.info.deleted_us() != 0;
    if (!is_chosen || is_gone || !bucket.problem.empty() || !bucket.points.empty()) continue;
    repository::Damage damage;
    damage.bucket = bucket.info.bucket().name();
    damage.problem = "the repository has no complete pass of this bucket";
    options.report(damage);
    ++sum.damaged;
  }
  CO_TRY(const auto lost, co_await repository::find_lost_commits(session.repository));
  for (const auto& [id, problem] : lost) {
    if (!ids.front().empty() && std::ranges::count(ids, id) == 0) continue;
    repository::Damage damage;
    damage.problem = problem;
    options.report(damage);
    ++sum.damaged;
  }
  CO_CHECK(printed);
  if (sum.damaged != 0) session.complain("the repository is damaged");
  const json::object summary{{"buckets", sum.buckets},
                             {"versions", sum.versions},
                             {"readVersions", sum.read_versions},
                             {"readBytes", sum.read_bytes},
                             {"damaged", sum.damaged}};
  if (session.options.json) co_return print_line(json::serialize(summary));
  co_return print_line(fmt::format("buckets: {}, versions: {}, read: {} ({}), problems: {}", sum.buckets, sum.versions,
                                   sum.read_versions, format_size(sum.read_bytes), sum.damaged));
}

}  // namespace gabion::offline
