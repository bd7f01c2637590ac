// The operations of Disks that open, list and create disks.
#include "gateway/objects/disks/directory.h"

#include <algorithm>
#include <map>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/record_names.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/disk_restore.h"
#include "gateway/objects/disks/retention.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/disks/rules.h"
#include "gateway/objects/disks/shares.h"
#include "gateway/objects/rules/access.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/new_version.h"
#include "gateway/objects/rules/renewal.h"

namespace gabion::gateway::objects {
namespace {

Role role_in(const Backend& backend, const Call& call, const KnownBucket& disk) {
  const StatedFact prefix(call, "s3:prefix", std::nullopt);
  if (!authorize(backend, call, disk, "s3:ListBucket", {})) return ROLE_NONE;
  if (!authorize(backend, call, disk, "s3:PutObject", disk.share && disk.share->is_file ? disk.share->title : "x"))
    return ROLE_READER;
  return authorize(backend, call, disk, "s3:PutBucketAcl", {}) ? ROLE_MANAGER : ROLE_EDITOR;
}

task<Outcome<>> add_shares(const Backend& backend, const Call& call, const KnownBucket& disk, std::size_t most,
                           TenantDisks& out) {
  for (const Share& share : disk.members->shares()) {
    if (out.visible.size() >= most || share_membership(share, *call.identity).role == ROLE_NONE) continue;
    KnownBucket view = disk;
    CO_TRY(view.share,
           answered(call, co_await locate_share(backend, call, disk.record, share_name(disk.record, share), share.node())));
    out.may_lack_share |= !view.share && !check_open(disk);
    if (view.share && role_in(backend, call, view) != ROLE_NONE) out.visible.push_back(std::move(view));
  }
  co_return Outcome<>();
}

// At most `most` disks, from at most `pages` pages of the tenant's buckets.
task<Outcome<TenantDisks>> find_disks(const Backend& backend, const Call& call, std::size_t most, std::size_t pages) {
  const iam::Identity& who = *call.identity;
  const iam::TenantTraits traits = backend.credentials.traits(who.tenant);
  TenantDisks out;
  metadata::OwnedBucketsRequest request;
  request.owner = who.tenant;
  for (bool more = true; more && out.visible.size() < most && pages != 0; --pages) {
    CO_TRY(auto page, answered(call, co_await backend.metadata.owned_buckets(call.context, request)));
    more = page.size() == request.limit;
    if (more) request.after = page.back().name();
    for (metadata::Bucket& record : page) {
      if (!is_disk(record) || !is_in_scope(call, who.tenant, name_in_tenant(record.name()))) continue;
      out.has_home |= record.home_of() == who.id;
      KnownBucket disk;
      disk.record = std::move(record);
      CO_CHECK(co_await read_settings(backend, call, disk, traits));
      if (out.visible.size() < most && role_in(backend, call, disk) != ROLE_NONE) out.visible.push_back(disk);
      if (disk.members && !call.scope) CO_CHECK(co_await add_shares(backend, call, disk, most, out));
    }
  }
  co_return out;
}

task<Outcome<TenantDisks>> admit_and_find(const Backend& backend, Call& call) {
  if (!call.identity) co_return Failure(s3::kAccessDenied);
  CO_CHECK(co_await begin_within_limits(backend, call));
  co_return co_await find_disks(backend, call, SIZE_MAX, SIZE_MAX);
}

// Adds what `writer` has stored in these buckets, as one group counts it.
task<Result<void>> add_written(const Backend& backend, Context ctx, metadata::GroupId group, std::string writer,
                               std::map<metadata::BucketId, Holding>& buckets) {
  constexpr std::size_t kRowsAtOnce = 1000;
  metadata::Metadata::UsagePosition after;
  for (auto next = buckets.begin(); next != buckets.end(); next = buckets.lower_bound(after.bucket)) {
    if (next->first != after.bucket) after = {next->first, std::string()};  // skips the buckets of other tenants
    CO_TRY(const auto rows, co_await backend.metadata.usage(ctx, group, after, kRowsAtOnce));
    for (const metadata::BucketUsage& row : rows) {
      const auto found = buckets.find(row.bucket());
      if (found == buckets.end() || row.writer() != writer) continue;
      for (const metadata::ClassUsage& stored : row.classes()) found->second.bytes += stored.bytes();
    }
    if (rows.size() < kRowsAtOnce) break;
    after = {rows.back().bucket(), rows.back().writer()};
  }
  co_return Result<void>();
}

// `manager`: the id of the disk's first member, or empty.
metadata::Command creation(const Backend& backend, const Call& call, const std::string& name, std::uint32_t history_days,
                           const std::string& manager, const std::string& title = {}) {
  const iam::Identity& who = *call.identity;
  metadata::Command command;
  metadata::CreateBucket& create = *command.mutable_create_bucket();
  create.set_name(bucket_record(backend.credentials, BucketName{who.tenant, name}));
  create.set_owner(who.tenant);
  create.set_account(iam::owner_record(who.account));
  create.set_disk(true);
  metadata::Document& lifecycle = *create.add_documents();
  lifecycle.set_kind(metadata::DOCUMENT_LIFECYCLE);
  constexpr std::uint32_t kMinHistoryDays = 7;
  upkeep::Rules rules = with_history_days(upkeep::Rules(), history_days);
  rules.set_min_history_days(kMinHistoryDays);
  lifecycle.set_content(rules.SerializeAsString());
  Members members;
  members.set_title(title);
  members.mutable_link_rules()->set_least_role(ROLE_EDITOR);
  if (!manager.empty()) {
    Member& first = *members.add_members();
    first.set_id(manager);
    first.set_role(ROLE_MANAGER);
  }
  metadata::Document& document = *create.add_documents();
  document.set_kind(metadata::DOCUMENT_MEMBERS);
  document.set_content(members.SerializeAsString());
  return command;
}

// "home-" and the user's name, as far as a bucket's name can have it.
std::string home_name(const iam::Identity& who) {
  constexpr std::size_t kStemMax = 48;
  const std::string& arn = who.principals.empty() ? who.arn : who.principals.front();
  std::string name = "home-" + to_lower(arn.substr(arn.rfind('/') + 1, kStemMax));
  std::ranges::replace_if(name, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); }, '-');
  return name.substr(0, name.find_last_not_of('-') + 1);
}

// False if the user may have none: a policy forbids it, or the tenant has as many buckets as it may.
task<Outcome<bool>> create_home(const Backend& backend, const Call& call) {
  const iam::Identity& who = *call.identity;
  const std::string plain = home_name(who);
  // For a name that is taken, as by an earlier user of the same name.
  const std::string unique = plain + "-" + hex_encode(as_bytes(sha256(as_bytes(who.id)))).substr(0, 8);
  for (const std::string* name : {&plain, &unique}) {
    if (!is_valid_bucket_name(*name)) continue;
    metadata::Command command = creation(backend, call, *name, backend.options.disk_history_days, {});
    command.mutable_create_bucket()->set_home_of(who.id);
    KnownBucket planned;
    planned.record.set_id(metadata::kDiskBit);
    planned.record.set_name(command.create_bucket().name());
    planned.record.set_owner(who.tenant);
    planned.record.set_home_of(who.id);
    if (role_in(backend, call, planned) < ROLE_EDITOR) co_return false;
    if (call.state.permit) call.state.permit->add_quotas(*command.mutable_create_bucket());
    command.mutable_create_bucket()->clear_maker_quota();
    CO_TRY(const auto result, co_await try_commit(backend, call, std::move(command)));
    if (result.bucket().home_of() == who.id) co_return true;
    if (result.outcome() != metadata::BUCKET_EXISTS) break;
  }
  co_return false;
}

task<Outcome<std::optional<Entry>>> find_readable(const Backend& backend, const Call& call, const KnownBucket& disk,
                                                  const std::string& digest, std::uint64_t size) {
  constexpr std::uint32_t kCandidatesMax = 100;
  metadata::TreeRequest request = tree_request(disk, metadata::TREE_DIGEST);
  request.set_text(digest);
  request.set_limit(kCandidatesMax);
  CO_TRY(auto page, answered(call, co_await backend.metadata.tree(call.context, std::move(request))));
  for (Entry& entry : *page.mutable_entries()) {
    if (entry.state().size() != size) continue;
    if (authorize_tagged(backend, call, disk, "s3:GetObject", entry.path(), entry.version().tags())) {
      co_return std::optional(std::move(entry));
    }
  }
  co_return std::optional<Entry>();
}

}  // namespace

std::vector<VisibleDisk> describe_disks(const Backend& backend, const Call& call, const TenantDisks& disks) {
  std::vector<VisibleDisk> out;
  for (const KnownBucket& disk : disks.visible) {
    VisibleDisk& visible = out.emplace_back();
    visible.record = disk.record;
    visible.name = disk.name();
    visible.share = disk.share;
    if (disk.members) visible.title = disk.share ? disk.share->title : disk.members->title();
    if (disk.members) visible.whole_title = disk.members->title();
    visible.role = role_in(backend, call, disk);
    visible.is_home = !disk.share && disk.record.home_of() == call.identity->id;
    const bool is_roots = disk.record.maker().empty() && disk.record.home_of().empty();
    visible.is_member =
        call.identity->kind == iam::Identity::Kind::root ? is_roots : member_role(disk, *call.identity) != ROLE_NONE;
    visible.invited = invited_at(disk, *call.identity);
  }
  return out;
}

task<Outcome<TenantDisks>> find_disks_with_home(const Backend& backend, Call& call) {
  CO_TRY(TenantDisks disks, co_await admit_and_find(backend, call));
  if (disks.has_home || !backend.options.home_disks || writer_of(call).empty() || call.scope) co_return disks;
  CO_TRY(const bool created, co_await create_home(backend, call));
  if (!created) co_return disks;
  co_return co_await admit_and_find(backend, call);
}

bool is_disk(const metadata::Bucket& bucket) { return metadata::is_disk(bucket.id()); }

task<Outcome<>> Disks::open(Call& call, const BucketRef& disk) const {
  call.state.granted_action = {};
  const auto found = co_await open_own_bucket(backend_, call, disk);
  if (!found) co_return found.error().code == &s3::kNoSuchBucket ? Failure(kNoSuchDisk) : found.error();
  if (!is_own(call, call.bucket.record)) {
    const auto is_hoped = [&](std::string_view action) { return may_hope(backend_, call, action); };
    if (!is_hoped("s3:ListBucket") && !is_hoped("s3:GetObject") && !is_hoped("s3:PutObject"))
      co_return Failure(s3::kAccessDenied);
  }
  if (!is_disk(call.bucket.record)) co_return Failure(kNoSuchDisk, "This is a bucket, not a disk.");
  co_return co_await begin_within_limits(backend_, call);
}

task<Outcome<std::vector<VisibleDisk>>> Disks::list(Call& call) const {
  CO_TRY(TenantDisks disks, co_await admit_and_find(backend_, call));
  std::erase_if(disks.visible, [](const KnownBucket& disk) { return disk.share != nullptr; });
  co_return describe_disks(backend_, call, disks);
}

task<Outcome<std::vector<VisibleDisk>>> Disks::sign_in(Call& call) const {
  CO_TRY(const TenantDisks disks, co_await find_disks_with_home(backend_, call));
  co_return describe_disks(backend_, call, disks);
}

task<Outcome<std::optional<Disks::FoundFile>>> Disks::find_digest(const Call& call, const std::string& digest,
                                                                  std::uint64_t size) const {
  std::optional<FoundFile> out;
  if (role(call) != ROLE_NONE) {
    CO_TRY(auto entry, co_await find_readable(backend_, call, call.bucket, digest, size));
    if (entry) out = FoundFile{std::string(call.bucket.name()), *std::move(entry)};
  }
  if (out || !is_own(call, call.bucket.record)) co_return out;
  constexpr std::size_t kPagesSearchedMax = 2;  // a miss, the usual answer, must stay cheap among very many home disks
  CO_TRY(const TenantDisks disks, co_await find_disks(backend_, call, kDisksSearchedMax, kPagesSearchedMax));
  for (const KnownBucket& disk : disks.visible) {
    if (out || disk.name() == call.bucket.name()) continue;
    CO_TRY(auto entry, co_await find_readable(backend_, call, disk, digest, size));
    if (entry) out = FoundFile{std::string(disk.name()), *std::move(entry)};
  }
  co_return out;
}

task<Outcome<>> Disks::create(Call& call, const NewDisk& disk) const {
  if (!call.identity) co_return Failure(s3::kAccessDenied);
  CO_CHECK(co_await begin_within_limits(backend_, call));
  CO_CHECK(authorize_in_tenant(backend_, call, call.identity->tenant, "s3:CreateBucket", disk.name));
  CO_CHECK(check_may_store(backend_, call, call.identity->tenant));
  if (!is_valid_bucket_name(disk.name)) {
    co_return Failure(s3::kInvalidBucketName,
                      "A disk's name has 3 to 63 lower-case letters, digits, dots and hyphens, as that of an S3 bucket.");
  }
  const std::uint32_t days = disk.history_days.value_or(backend_.options.disk_history_days);
  CO_CHECK(check_history_days(days));
  CO_TRY(const std::string title, checked_title(disk.title));
  const BucketName name{call.identity->tenant, disk.name};
  CO_CHECK(co_await refuse_name_of_share(backend_, call, name));
  metadata::Command command = creation(backend_, call, disk.name, days, writer_of(call), title);
  metadata::CreateBucket& create = *command.mutable_create_bucket();
  create.set_maker(writer_of(call));
  if (call.state.permit) call.state.permit->add_quotas(create);
  CO_TRY(auto result, co_await try_commit(backend_, call, std::move(command)));
  call.bucket.shown = disk.name;
  if (result.outcome() == metadata::TOO_MANY_BUCKETS) co_return Failure(kTooManyBuckets);
  if (result.outcome() == metadata::BUCKET_EXISTS) {
    co_return Failure(s3::kBucketAlreadyExists, "A disk or bucket has this name already.");
  }
  if (result.outcome() != metadata::APPLIED) co_return refusal(call, result);
  call.bucket.record = std::move(*result.mutable_bucket());
  co_return co_await read_settings(backend_, call, call.bucket, backend_.credentials.traits(call.identity->tenant));
}

task<Outcome<std::vector<Holding>>> Disks::holdings(const Call& call) const {
  std::vector<Holding> out;
  const std::string writer = writer_of(call);
  // A narrowed key must not learn what its user has written with other keys.
  if (writer.empty() || !call.identity->session.empty()) co_return out;
  std::map<metadata::BucketId, Holding> buckets;
  std::vector<metadata::BucketId> ids;
  metadata::OwnedBucketsRequest request;
  request.owner = call.identity->tenant;
  for (bool more = true; more;) {
    CO_TRY(auto page, answered(call, co_await backend_.metadata.owned_buckets(call.context, request)));
    more = page.size() == request.limit;
    if (more) request.after = page.back().name();
    for (metadata::Bucket& record : page) {
      ids.push_back(record.id());
      buckets[ids.back()].record = std::move(record);
    }
  }
  std::ranges::sort(ids);
  CO_TRY(const auto groups, answered(call, co_await backend_.metadata.groups_of(call.context, std::move(ids))));
  for (const metadata::GroupId group : groups) {
    const auto added = co_await add_written(backend_, call.context, group, writer, buckets);
    if (!added) co_return failure(call, added.error());
  }
  for (auto& [id, holding] : buckets) {
    if (holding.bytes == 0) continue;
    KnownBucket known;
    known.record = holding.record;
    CO_CHECK(co_await read_settings(backend_, call, known, backend_.credentials.traits(request.owner)));
    holding.role = role_in(backend_, call, known);
    if (known.members && holding.role != ROLE_NONE) holding.title = known.members->title();
    out.push_back(std::move(holding));
  }
  std::ranges::stable_sort(out, std::greater(), &Holding::bytes);
  co_return out;
}

std::uint64_t Disks::invited(const Call& call) const { return invited_at(call.bucket, *call.identity); }

bool Disks::is_read_only(const Call& call) const {
  return role(call) == ROLE_READER && !may_be_granted(call, "s3:PutObject") && !may_be_granted(call, "s3:DeleteObject");
}

Role Disks::role(const Call& call) const { return role_in(backend_, call, call.bucket); }

}  // namespace gabion::gateway::objects
