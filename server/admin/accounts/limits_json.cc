#include "server/admin/accounts/limits_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace limits = gateway::limits;
using boost::json::object;
using iam::Limits;

struct Member {
  std::string_view name;
  std::optional<std::uint64_t> doc::Limits::*shown;
  bool (Limits::*has)() const;  // nullptr: 0 is none
  std::uint64_t (Limits::*get)() const;
  void (Limits::*set)(std::uint64_t);
  void (Limits::*clear)();
  bool is_set(const Limits& in) const { return has != nullptr ? (in.*has)() : (in.*get)() != 0; }
};

constexpr std::array kMembers = {
    Member{"bytes", &doc::Limits::bytes, &Limits::has_bytes, &Limits::bytes,
           &Limits::set_bytes, &Limits::clear_bytes},
    Member{"softBytes", &doc::Limits::soft_bytes, &Limits::has_soft_bytes, &Limits::soft_bytes,
           &Limits::set_soft_bytes, &Limits::clear_soft_bytes},
    Member{"objects", &doc::Limits::objects, &Limits::has_objects, &Limits::objects,
           &Limits::set_objects, &Limits::clear_objects},
    Member{"softObjects", &doc::Limits::soft_objects, &Limits::has_soft_objects, &Limits::soft_objects,
           &Limits::set_soft_objects, &Limits::clear_soft_objects},
    Member{"buckets", &doc::Limits::buckets, &Limits::has_buckets, &Limits::buckets,
           &Limits::set_buckets, &Limits::clear_buckets},
    Member{"softBuckets", &doc::Limits::soft_buckets, &Limits::has_soft_buckets, &Limits::soft_buckets,
           &Limits::set_soft_buckets, &Limits::clear_soft_buckets},
    Member{"requestsPerSecond", &doc::Limits::requests_per_second, nullptr, &Limits::requests_per_second,
           &Limits::set_requests_per_second, &Limits::clear_requests_per_second},
    Member{"bytesInPerSecond", &doc::Limits::bytes_in_per_second, nullptr, &Limits::bytes_in_per_second,
           &Limits::set_bytes_in_per_second, &Limits::clear_bytes_in_per_second},
    Member{"bytesOutPerSecond", &doc::Limits::bytes_out_per_second, nullptr, &Limits::bytes_out_per_second,
           &Limits::set_bytes_out_per_second, &Limits::clear_bytes_out_per_second},
};

doc::Limited name_of(limits::Subject::Kind kind) {
  switch (kind) {
    case limits::Subject::Kind::user: return doc::Limited::user;
    case limits::Subject::Kind::bucket: return doc::Limited::bucket;
    default: return doc::Limited::tenant;
  }
}

doc::Limits subject_json(const limits::Subject& subject, std::string_view name) {
  doc::Limits out;
  out.of = name_of(subject.kind);
  out.name = name;
  for (const Member& member : kMembers) {
    if (member.is_set(subject.limits)) out.*member.shown = (subject.limits.*member.get)();
  }
  if (subject.limits.has_deduplicate()) out.deduplicate = subject.limits.deduplicate();
  if (subject.limits.has_compress()) out.compress = subject.limits.compress();
  const auto stored = subject.has_any_quota() ? subject.counters->stored.told() : std::nullopt;
  if (stored) {
    out.stored_bytes = stored->bytes;
    out.stored_objects = stored->objects;
    if (subject.kind != limits::Subject::Kind::bucket) out.stored_buckets = stored->buckets;
  }
  return out;
}

}  // namespace

std::vector<doc::Limits> limits_json(const iam::TenantView& tenant, const limits::Subjects& subjects) {
  std::vector<doc::Limits> out;
  const auto add = [&](const limits::SubjectPtr& subject, std::string_view name) {
    if (subject) out.push_back(subject_json(*subject, name));
  };
  add(limits::find(subjects.tenants, tenant.name()), tenant.name());
  for (const auto& [name, user] : tenant.data().users.all()) add(limits::find(subjects.users, user->id()), user->name());
  for (const auto& [name, bucket] : tenant.data().buckets.all()) {
    add(limits::find(subjects.buckets, limits::bucket_name(tenant.name(), name)), name);
  }
  return out;
}

Result<LimitsChange> read_limits_change(const object& body) {
  LimitsChange out;
  std::vector<std::pair<Member, std::optional<std::uint64_t>>> changes;
  std::optional<boost::json::value> deduplicate, compress;  // a boolean or null
  for (const auto& given : body) {
    const bool is_user = given.key() == "user";
    if (is_user || given.key() == "bucket") {
      if (!given.value().is_string() || given.value().get_string().empty() || !out.what.name.empty()) {
        return Error(Errc::invalid, "specify either \"user\" or \"bucket\", or neither for the tenant");
      }
      out.what = {is_user ? iam::Limited::Kind::user : iam::Limited::Kind::bucket, std::string(given.value().get_string())};
      continue;
    }
    const std::string_view name = given.key();
    if (name == "deduplicate" || name == "compress") {
      (name == "compress" ? compress : deduplicate) = given.value();
      if (given.value().is_null() || given.value().is_bool()) continue;
      return Error(Errc::invalid, fmt::format("\"{}\" must be true, false or null", name));
    }
    const auto member = std::find_if(kMembers.begin(), kMembers.end(), [&](const Member& m) { return m.name == name; });
    if (member == kMembers.end()) return Error(Errc::invalid, fmt::format("there is no limit \"{}\"", name));
    boost::system::error_code code;
    const auto number = given.value().is_null() ? 0 : given.value().to_number<std::uint64_t>(code);
    if (code) return Error(Errc::invalid, fmt::format("\"{}\" must be a whole number or null", member->name));
    changes.emplace_back(*member, given.value().is_null() ? std::nullopt : std::optional(number));
  }
  if (changes.empty() && !deduplicate && !compress) return Error(Errc::invalid, "no limit is specified");
  out.edit = [changes = std::move(changes), deduplicate, compress](Limits& edited) {
    if (deduplicate && deduplicate->is_null()) edited.clear_deduplicate();
    if (deduplicate && deduplicate->is_bool()) edited.set_deduplicate(deduplicate->get_bool());
    if (compress && compress->is_null()) edited.clear_compress();
    if (compress && compress->is_bool()) edited.set_compress(compress->get_bool());
    for (const auto& [member, value] : changes) {
      if (value) (edited.*member.set)(*value);
      else (edited.*member.clear)();
    }
  };
  return out;
}

}  // namespace gabion::serve
