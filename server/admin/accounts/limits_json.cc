#include "server/admin/accounts/limits_json.h"

#include <algorithm>
#include <array>

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace limits = gateway::limits;
using iam::Limits;

struct Member {
  std::optional<doc::Nullable<std::uint64_t>> doc::LimitsRequest::*wanted;
  std::optional<std::uint64_t> doc::Limits::*shown;
  bool (Limits::*has)() const;  // nullptr: 0 is none
  std::uint64_t (Limits::*get)() const;
  void (Limits::*set)(std::uint64_t);
  void (Limits::*clear)();
  bool is_set(const Limits& in) const { return has != nullptr ? (in.*has)() : (in.*get)() != 0; }
};

constexpr std::array kMembers = {
    Member{&doc::LimitsRequest::bytes, &doc::Limits::bytes, &Limits::has_bytes,
           &Limits::bytes, &Limits::set_bytes, &Limits::clear_bytes},
    Member{&doc::LimitsRequest::soft_bytes, &doc::Limits::soft_bytes, &Limits::has_soft_bytes,
           &Limits::soft_bytes, &Limits::set_soft_bytes, &Limits::clear_soft_bytes},
    Member{&doc::LimitsRequest::objects, &doc::Limits::objects, &Limits::has_objects,
           &Limits::objects, &Limits::set_objects, &Limits::clear_objects},
    Member{&doc::LimitsRequest::soft_objects, &doc::Limits::soft_objects, &Limits::has_soft_objects,
           &Limits::soft_objects, &Limits::set_soft_objects, &Limits::clear_soft_objects},
    Member{&doc::LimitsRequest::buckets, &doc::Limits::buckets, &Limits::has_buckets,
           &Limits::buckets, &Limits::set_buckets, &Limits::clear_buckets},
    Member{&doc::LimitsRequest::soft_buckets, &doc::Limits::soft_buckets, &Limits::has_soft_buckets,
           &Limits::soft_buckets, &Limits::set_soft_buckets, &Limits::clear_soft_buckets},
    Member{&doc::LimitsRequest::requests_per_second, &doc::Limits::requests_per_second, nullptr,
           &Limits::requests_per_second, &Limits::set_requests_per_second, &Limits::clear_requests_per_second},
    Member{&doc::LimitsRequest::bytes_in_per_second, &doc::Limits::bytes_in_per_second, nullptr,
           &Limits::bytes_in_per_second, &Limits::set_bytes_in_per_second, &Limits::clear_bytes_in_per_second},
    Member{&doc::LimitsRequest::bytes_out_per_second, &doc::Limits::bytes_out_per_second, nullptr,
           &Limits::bytes_out_per_second, &Limits::set_bytes_out_per_second, &Limits::clear_bytes_out_per_second},
};

doc::Limited name_of(limits::Subject::Kind kind) {
  switch (kind) {
    case limits::Subject::Kind::user: return doc::Limited::user;
    case limits::Subject::Kind::bucket: return doc::Limited::bucket;
    default: return doc::Limited::tenant;
  }
}

doc::Limits values_json(doc::Limited of, std::string_view name, const Limits& limits) {
  doc::Limits out;
  out.of = of;
  out.name = name;
  for (const Member& member : kMembers) {
    if (member.is_set(limits)) out.*member.shown = (limits.*member.get)();
  }
  if (limits.has_deduplicate()) out.deduplicate = limits.deduplicate();
  if (limits.has_compress()) out.compress = limits.compress();
  return out;
}

doc::Limits subject_json(const limits::Subject& subject, std::string_view name) {
  doc::Limits out = values_json(name_of(subject.kind), name, subject.limits);
  const auto stored = subject.has_any_quota() ? subject.counters->stored.told() : std::nullopt;
  if (stored) {
    out.stored_bytes = stored->bytes;
    out.upload_bytes = stored->upload_bytes;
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
  const iam::Tenant& record = tenant.data().tenant;
  if (record.has_new_users()) out.push_back(values_json(doc::Limited::new_users, tenant.name(), record.new_users()));
  if (record.has_new_tenants()) out.push_back(values_json(doc::Limited::new_tenants, tenant.name(), record.new_tenants()));
  return out;
}

Result<LimitsChange> read_limits_change(const doc::LimitsRequest& given) {
  if (given.user == "" || given.bucket == "" || (given.user && given.bucket)) {
    return Error(Errc::invalid, "specify either \"user\" or \"bucket\", or neither for the tenant");
  }
  if (given.default_for && (given.user || given.bucket)) return Error(Errc::invalid, "a default has no \"user\" or \"bucket\"");
  const auto is_given = [&given](const Member& member) { return (given.*member.wanted).has_value(); };
  if (std::ranges::none_of(kMembers, is_given) && !given.deduplicate && !given.compress) {
    return Error(Errc::invalid, "no limit is specified");
  }
  LimitsChange out;
  if (given.user) out.what = {iam::Limited::Kind::user, *given.user};
  if (given.bucket) out.what = {iam::Limited::Kind::bucket, *given.bucket};
  if (given.default_for == doc::Newcomers::users) out.what.kind = iam::Limited::Kind::new_users;
  if (given.default_for == doc::Newcomers::tenants) out.what.kind = iam::Limited::Kind::new_tenants;
  out.edit = [given](Limits& edited) {
    if (given.deduplicate) edited.clear_deduplicate();
    if (given.deduplicate && given.deduplicate->value) edited.set_deduplicate(*given.deduplicate->value);
    if (given.compress) edited.clear_compress();
    if (given.compress && given.compress->value) edited.set_compress(*given.compress->value);
    for (const Member& member : kMembers) {
      const auto& wanted = given.*member.wanted;
      if (wanted) (edited.*member.clear)();
      if (wanted && wanted->value) (edited.*member.set)(*wanted->value);
    }
  };
  return out;
}

}  // namespace gabion::serve
