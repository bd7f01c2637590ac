#include "maintenance/import/bucket_setup.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/iam/directory.h"
#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/names.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/s3/encryption.h"
#include "maintenance/import/local_s3.h"

namespace gabion::importer {
namespace {

struct Setting {
  std::string_view query;
  metadata::DocumentKind kind;
  std::string_view root;  // empty: it is JSON
};
constexpr Setting kEncryptionSetting{"encryption", metadata::DOCUMENT_ENCRYPTION, "ServerSideEncryptionConfiguration"};
constexpr Setting kLifecycleSetting{"lifecycle", metadata::DOCUMENT_LIFECYCLE, "LifecycleConfiguration"};
constexpr Setting kLockSetting{"object-lock", metadata::DOCUMENT_OBJECT_LOCK, "ObjectLockConfiguration"};
constexpr Setting kCopiedSettings[] = {{"policy", metadata::DOCUMENT_POLICY, ""},
                                       {"publicAccessBlock", metadata::DOCUMENT_PUBLIC_ACCESS, "PublicAccessBlockConfiguration"},
                                       {"cors", metadata::DOCUMENT_CORS, "CORSConfiguration"},
                                       {"tagging", metadata::DOCUMENT_TAGGING, "Tagging"},
                                       {"website", metadata::DOCUMENT_WEBSITE, "WebsiteConfiguration"}};

bool publishes_or_deletes(const Setting& setting) {
  return setting.kind == metadata::DOCUMENT_POLICY || setting.kind == metadata::DOCUMENT_LIFECYCLE ||
         setting.kind == metadata::DOCUMENT_CORS || setting.kind == metadata::DOCUMENT_WEBSITE;
}

// They name targets or accounts of the source. `sign` is in the answer if the setting is in use.
struct UncopiedSetting {
  std::string_view query, root, sign;
};
constexpr UncopiedSetting kUncopiedSettings[] = {{"notification", "NotificationConfiguration", "<Event>"},
                                                 {"replication", "ReplicationConfiguration", "<Rule>"},
                                                 {"logging", "BucketLoggingStatus", "<LoggingEnabled>"},
                                                 {"acl", "AccessControlPolicy", "<URI>"}};

// Comments do not count: MinIO has its unused elements in one.
bool is_in_use(const UncopiedSetting& setting, std::string answer) {
  const auto document = gateway::s3::XmlDocument::parse(std::move(answer), setting.root);
  return !document || document->canonical().find(setting.sign) != std::string::npos;
}

// What replaces each of MinIO's targets (arn:minio:sqs:REGION:NAME:KIND), if the answer is a notification configuration.
std::string target_advice(std::string answer) {
  constexpr std::size_t kTargetsMax = 8, kArnBytesMax = 128;
  const auto document = gateway::s3::XmlDocument::parse(std::move(answer), "NotificationConfiguration");
  if (!document) return {};
  std::set<std::string> seen;
  std::string out;
  for (const auto& configuration : document->root().children()) {
    const auto queue = configuration.child("Queue");
    const std::string arn = queue.exists() ? queue.text() : "";
    const auto parts = split(arn, ':');
    if (arn.size() > kArnBytesMax || parts.size() != 6 || parts[1] != "minio" || !seen.insert(arn).second) continue;
    if (seen.size() > kTargetsMax) return out + "; and more targets";
    const std::string_view name = parts[4], kind = parts[5];
    if (kind == "kafka" || kind == "nats" || kind == "amqp" || kind == "webhook") {
      out += fmt::format("; add {} to events.{} and use {}", name, kind == "webhook" ? "webhooks" : "targets", arn);
    } else {
      out += fmt::format("; {} is a {} target, which Gabion lacks: use a webhook, Kafka, NATS or AMQP", name, kind);
    }
  }
  return out;
}

class BucketSetup {
 public:
  BucketSetup(Job& job, std::string name) : job_(job) { pair_.name = std::move(name); }

  task<Result<BucketPair>> run();
  task<Result<void>> enable_lifecycle();

 private:
  using Text = std::optional<std::string>;

  bool copies_settings() const { return job_.step() != STEP_VERIFY && !job_.progress.done(); }
  // Otherwise the bucket was here before, and keeps the settings that it has.
  bool was_created() const { return pair_.record.created_us() >= job_.order.started_us(); }
  bool has(metadata::DocumentKind kind) const { return gateway::objects::document_revision(pair_.record, kind) != 0; }
  void note(std::string_view query, std::string_view why) const {
    job_.note_difference(pair_.name, {}, fmt::format("its {} configuration is not copied: {}", query, why));
  }

  task<Result<Text>> read(std::string_view query, std::string* server = nullptr) const;
  task<Result<Text>> read_carried(Setting setting) const;
  task<Result<Text>> read_versioning();
  task<Result<std::string>> ask_here(std::string method, std::string_view query, std::string body) const;
  task<Result<std::string>> read_here(std::string_view query) const;  // empty: there is none
  task<Result<void>> send(std::string method, std::string_view query, std::string body) const;
  task<Result<void>> look_up();
  task<Result<void>> copy_versioning(std::string status);
  task<Result<void>> copy_lock();
  task<Result<void>> check_key_exists(std::string configuration) const;
  task<Result<bool>> protects_more(Setting setting, std::string theirs) const;
  task<Result<void>> name_kept(Setting setting, std::string theirs) const;
  task<Result<void>> copy(Setting setting) const;
  task<Result<void>> check_lifecycle() const;
  task<void> name_quota() const;
  task<Result<void>> name_uncopied() const;
  task<Result<void>> choose_encryption();
  task<Result<void>> learn_about_acls();
  task<Result<void>> compare(Setting setting) const;
  task<Result<void>> compare_settings(std::string versioning) const;

  Job& job_;
  BucketPair pair_;
};

// Absent: the bucket has none, or the server knows no such setting.
task<Result<BucketSetup::Text>> BucketSetup::read(std::string_view query, std::string* server) const {
  s3client::Request request("GET", s3client::ObjectName(pair_.name, {}));
  request.query.emplace(query, "");
  auto answer = co_await job_.source->call(std::move(request));
  if (answer && server != nullptr) *server = answer->header("server");
  if (answer) co_return answer->body.empty() ? Text() : Text(std::move(answer->body));
  const Errc code = answer.error().code;
  if (code == Errc::invalid || (code == Errc::not_found && s3client::error_code(answer.error()) != "NoSuchBucket"))
    co_return Text();
  co_return answer.error();
}

// The part of the setting that can be copied. The rest gets notes.
task<Result<BucketSetup::Text>> BucketSetup::read_carried(Setting setting) const {
  CO_TRY(Text text, co_await read(setting.query));
  const bool is_minio_policy = setting.kind == metadata::DOCUMENT_POLICY && job_.progress.from_minio();
  if (!text || (!is_minio_policy && setting.kind != metadata::DOCUMENT_LIFECYCLE)) co_return text;
  const Result<Carried> carried =
      is_minio_policy ? carry_minio_policy(*text) : job_.services.local.carry_lifecycle(*text, job_.progress.from_minio());
  if (!carried) {
    note(setting.query, carried.error().message);
    co_return text;
  }
  for (const std::string& each : carried->notes) job_.note_difference(pair_.name, {}, each);
  co_return carried->text.empty() ? Text() : Text(carried->text);
}

task<Result<BucketSetup::Text>> BucketSetup::read_versioning() {
  std::string server;
  auto text = co_await read("versioning", &server);
  if (server.starts_with("MinIO")) job_.progress.set_from_minio(true);
  if (text || text.error().code != Errc::denied) co_return text;
  // If the credentials work, waiting does not help. Going on could miss versions.
  s3client::ListOptions options;
  options.limit = 1;
  CO_CHECK(co_await job_.source->list_objects(pair_.name, std::move(options)));
  co_return text.error().within("the remote's key needs the right s3:GetBucketVersioning").as(Errc::invalid);
}

task<Result<void>> BucketSetup::send(std::string method, std::string_view query, std::string body) const {
  CO_CHECK(co_await ask_here(std::move(method), query, std::move(body)));
  co_return Result<void>();
}

task<Result<std::string>> BucketSetup::read_here(std::string_view query) const {
  auto text = co_await ask_here("GET", query, {});
  if (!text && text.error().code == Errc::invalid) co_return std::string();
  co_return text;
}

task<Result<std::string>> BucketSetup::ask_here(std::string method, std::string_view query, std::string body) const {
  const gateway::iam::TenantPtr tenant = job_.services.accounts.tenant(job_.order.tenant());
  if (!tenant) co_return Error(Errc::denied, fmt::format("there is no tenant '{}'", job_.order.tenant()));
  auto root = gateway::iam::root_of(tenant->name(), tenant->data().tenant.id());
  std::string target = fmt::format("/{}{}{}", pair_.name, query.empty() ? "" : "?", query);
  co_return co_await job_.services.local.send(job_.soon(), std::move(root), std::move(method), std::move(target),
                                              std::move(body));
}

task<Result<void>> BucketSetup::look_up() {
  const std::string& tenant = job_.order.tenant();
  const std::string record =
      gateway::objects::bucket_record(job_.services.accounts, gateway::objects::BucketName{tenant, pair_.name});
  auto found = co_await job_.services.metadata.bucket(job_.soon(), record);
  if (!found && found.error().code == Errc::not_found) co_return Error(Errc::not_found, "the bucket is missing here");
  CO_TRY(pair_.record, std::move(found));
  if (pair_.record.owner() != tenant) co_return Error(Errc::invalid, "another tenant has a bucket of this name");
  if (metadata::is_disk(pair_.record.id())) co_return Error(Errc::invalid, "a disk has this name here");
  co_return Result<void>();
}

task<Result<void>> BucketSetup::copy_versioning(std::string status) {
  const metadata::Versioning wanted = status == "Enabled" ? metadata::VERSIONING_ENABLED : metadata::VERSIONING_SUSPENDED;
  const bool is_set = pair_.record.versioning() != metadata::VERSIONING_NEVER;
  if (status.empty() || pair_.record.versioning() == wanted || (is_set && !was_created())) co_return Result<void>();
  std::string body = fmt::format("<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>",
                                 wanted == metadata::VERSIONING_ENABLED ? "Enabled" : "Suspended");
  CO_CHECK(co_await send("PUT", "versioning", std::move(body)));
  co_return co_await look_up();
}

// Without it nothing is imported, as the locks of the versions could be neither read nor changed.
task<Result<void>> BucketSetup::copy_lock() {
  if (pair_.record.object_lock() && !copies_settings()) co_return Result<void>();
  if (pair_.record.object_lock() && !was_created()) {
    const auto theirs = co_await read("object-lock");
    if (!theirs) co_return theirs.error().code == Errc::denied ? Result<void>() : theirs.error();
    CO_TRY(const std::string ours, co_await read_here("object-lock"));
    if (!is_same_setting(theirs->value_or(""), ours, kLockSetting.root))
      note("object-lock", "the bucket here keeps a different one");
    co_return Result<void>();
  }
  CO_TRY(Text configuration, co_await read("object-lock"));
  if (!configuration) co_return Result<void>();
  const auto document = gateway::s3::XmlDocument::parse(*configuration, "ObjectLockConfiguration");
  if (!document) co_return Error(Errc::invalid, "its object lock configuration cannot be read");
  if (document->root().child("ObjectLockEnabled").text().empty()) co_return Result<void>();
  CO_CHECK(co_await send("PUT", "object-lock", *std::move(configuration)));
  co_return co_await look_up();
}

// With a default key that does not exist, every write would fail.
task<Result<void>> BucketSetup::check_key_exists(std::string configuration) const {
  auto parsed = gateway::s3::parse_bucket_encryption(std::move(configuration), job_.order.tenant());
  if (!parsed) co_return Error(Errc::invalid, parsed.error().message);
  gateway::objects::Encryption encryption;
  encryption.stored = *std::move(parsed);
  const auto writer = co_await job_.services.data.write(job_.soon(), gateway::objects::key_name(pair_.record, encryption), 0);
  if (writer) co_return Result<void>();
  if (writer.error().code != Errc::not_found) co_return writer.error();
  co_return Error(Errc::invalid, fmt::format("the tenant has no key '{}', so its own key is used", encryption.stored.key()));
}

// It may have been set here.
task<Result<bool>> BucketSetup::protects_more(Setting setting, std::string theirs) const {
  const bool is_policy = setting.kind == metadata::DOCUMENT_POLICY;
  if (!has(setting.kind) || (!is_policy && setting.kind != metadata::DOCUMENT_PUBLIC_ACCESS)) co_return false;
  CO_TRY(const std::string ours, co_await read_here(setting.query));
  co_return ours.find(is_policy ? "\"Deny\"" : ">true<") != std::string::npos && !is_same_setting(theirs, ours, setting.root);
}

// What a bucket keeps may come from an earlier pass or import, and publish or delete what the source has since protected.
task<Result<void>> BucketSetup::name_kept(Setting setting, std::string theirs) const {
  if (was_created() || !has(setting.kind) || (theirs.empty() && !publishes_or_deletes(setting))) co_return Result<void>();
  CO_TRY(const std::string ours, co_await read_here(setting.query));
  if (is_same_setting(theirs, ours, setting.root)) co_return Result<void>();
  note(setting.query, fmt::format("the bucket was here before, and keeps {}; remove it here to follow the source",
                                  theirs.empty() ? "one although the source has none" : "a different one"));
  co_return Result<void>();
}

task<Result<void>> BucketSetup::copy(Setting setting) const {
  auto text = co_await read_carried(setting);
  CO_TRY(const bool stays, co_await protects_more(setting, text ? text->value_or("") : ""));
  Result<void> copied;
  if (!text) {
    if (text.error().code != Errc::denied) co_return text.error();
    copied = text.error().within("the source refuses to show it").as(Errc::invalid);
  } else if (has(setting.kind) && !was_created()) {
    co_return co_await name_kept(setting, text->value_or(""));
  } else if (stays) {
    copied = Error(Errc::invalid, "the one here denies access, and is kept; remove it to take the source's");
  } else if (!*text) {
    if (has(setting.kind)) copied = co_await send("DELETE", setting.query, {});
  } else {
    if (setting.kind == metadata::DOCUMENT_ENCRYPTION) copied = co_await check_key_exists(**text);
    if (copied) copied = co_await send("PUT", setting.query, **std::move(text));
  }
  if (!copied && copied.error().code != Errc::invalid) co_return copied;
  if (!copied) note(setting.query, copied.error().message);
  co_return Result<void>();
}

// Notes early what enable_lifecycle() will leave out.
task<Result<void>> BucketSetup::check_lifecycle() const {
  const auto text = co_await read_carried(kLifecycleSetting);
  if (!text) co_return text.error().code == Errc::denied ? Result<void>() : text.error();
  co_return co_await name_kept(kLifecycleSetting, text->value_or(""));
}

// Only a key with MinIO's admin rights can see a quota.
task<void> BucketSetup::name_quota() const {
  s3client::Request request("GET", s3client::ObjectName("minio", "admin/v3/get-bucket-quota"));
  request.query.emplace("bucket", pair_.name);
  const auto answer = co_await job_.source->call(std::move(request));
  if (answer && has_minio_quota(answer->body)) note("quota", "set it again here, with `gabion admin quota set`");
}

task<Result<void>> BucketSetup::name_uncopied() const {
  for (const UncopiedSetting& setting : kUncopiedSettings) {
    const auto text = co_await read(setting.query);
    if (!text && text.error().code != Errc::denied) co_return text.error();
    if (!text) note(setting.query, "the source refuses to show it");
    if (text && *text && is_in_use(setting, **text)) note(setting.query, "set it up again here" + target_advice(**text));
  }
  co_return Result<void>();
}

task<Result<void>> BucketSetup::choose_encryption() {
  const auto document = co_await job_.services.metadata.document(job_.soon(), pair_.record.id(), metadata::DOCUMENT_ENCRYPTION);
  if (!document) co_return document.error().code == Errc::not_found ? Result<void>() : document.error();
  gateway::objects::Encryption encryption;
  encryption.stored = *gateway::objects::decode_default_encryption(document->content());
  encryption.stored.clear_key_id();
  metadata::Version version;
  gateway::objects::keep_encryption(encryption, version);
  pair_.encryption = version.encryption();
  co_return Result<void>();
}

// MinIO answers with the same ACL for everything. A refusal to show the bucket's ACL is noted with its other settings.
task<Result<void>> BucketSetup::learn_about_acls() {
  if (job_.progress.from_minio()) co_return Result<void>();
  const auto acl = co_await read("acl");
  if (!acl) co_return acl.error().code == Errc::denied ? Result<void>() : acl.error();
  const auto ownership = co_await read("ownershipControls");
  if (!ownership && ownership.error().code != Errc::denied) co_return ownership.error();
  const auto enforces = [](const std::string& text) { return text.find("BucketOwnerEnforced") != std::string::npos; };
  pair_.has_acls = acl->has_value() && !(ownership && enforces(ownership->value_or("")));
  CO_TRY(const std::string here, co_await read_here("ownershipControls"));
  pair_.takes_acls = !enforces(here);
  co_return Result<void>();
}

// What could not be read has a note.
task<Result<void>> BucketSetup::compare(Setting setting) const {
  const auto theirs = co_await read_carried(setting);
  if (!theirs) co_return theirs.error().code == Errc::denied ? Result<void>() : theirs.error();
  if (!*theirs && setting.kind == metadata::DOCUMENT_ENCRYPTION) co_return Result<void>();  // every bucket here has one
  if (!*theirs && !was_created()) co_return co_await name_kept(setting, {});
  CO_TRY(const std::string ours, co_await read_here(setting.query));
  if (is_same_setting(theirs->value_or(""), ours, setting.root)) co_return Result<void>();
  const bool is_noted = std::ranges::any_of(job_.progress.notes().named(), [&](const Finding& one) {
    return one.bucket() == pair_.name && one.reason().starts_with(fmt::format("its {} configuration", setting.query));
  });
  if (is_noted) co_return Result<void>();
  job_.report(*job_.progress.mutable_pass(),
              finding_of(pair_.name, {}, {}, fmt::format("its {} configuration differs", setting.query)));
  co_return Result<void>();
}

task<Result<void>> BucketSetup::compare_settings(std::string versioning) const {
  if (!job_.progress.after().empty()) co_return Result<void>();
  if (versioning == "Enabled" && pair_.record.versioning() != metadata::VERSIONING_ENABLED) {
    job_.report(*job_.progress.mutable_pass(), finding_of(pair_.name, {}, {}, "its versioning is not enabled here"));
  }
  for (const Setting& setting : kCopiedSettings) CO_CHECK(co_await compare(setting));
  CO_CHECK(co_await compare(kEncryptionSetting));
  if (pair_.lists_versions) CO_CHECK(co_await compare(kLockSetting));
  if (job_.order.was_finished()) co_return co_await compare(kLifecycleSetting);  // `finish` copies it
  co_return co_await check_lifecycle();
}

task<Result<BucketPair>> BucketSetup::run() {
  if (!gateway::objects::is_valid_bucket_name(pair_.name)) co_return Error(Errc::invalid, "a bucket cannot have this name here");
  pair_.origin = origin_of(job_, pair_.name);
  CO_TRY(Text versioning, co_await read_versioning());
  std::string status;
  if (versioning) {
    const auto document = gateway::s3::XmlDocument::parse(*std::move(versioning), "VersioningConfiguration");
    if (!document) co_return Error(Errc::unavailable, "the source's answer to GetBucketVersioning cannot be read");
    status = document->root().child("Status").text();
    if (document->root().child("ExcludedPrefixes").exists() || document->root().child("ExcludeFolders").text() == "true") {
      job_.note_difference(pair_.name, {},
                           "what its versioning excludes is versioned here: let a lifecycle rule expire those versions");
    }
    if (document->root().child("MfaDelete").text() == "Enabled") note("MFA delete", "set it up again here");
  }
  pair_.lists_versions = status == "Enabled" || status == "Suspended";
  if (!pair_.lists_versions) status.clear();
  auto found = co_await look_up();
  const bool is_new = job_.step() != STEP_VERIFY && !found && found.error().code == Errc::not_found;
  if (is_new) {
    CO_CHECK(co_await send("PUT", {}, {}));
    found = co_await look_up();
  }
  CO_CHECK(found);
  CO_CHECK(co_await learn_about_acls());
  if (job_.step() == STEP_VERIFY) {
    CO_CHECK(co_await compare_settings(std::move(status)));
    co_return pair_;
  }
  CO_CHECK(co_await copy_versioning(std::move(status)));
  if (pair_.lists_versions) CO_CHECK(co_await copy_lock());
  // A bucket that appears while the import follows gets its settings, too.
  if (copies_settings() || is_new) {
    for (const Setting& setting : kCopiedSettings) CO_CHECK(co_await copy(setting));
    CO_CHECK(co_await copy(kEncryptionSetting));
    CO_CHECK(co_await check_lifecycle());
    CO_CHECK(co_await name_uncopied());
    if (job_.progress.from_minio()) co_await name_quota();
  }
  CO_CHECK(co_await choose_encryption());
  co_return pair_;
}

task<Result<void>> BucketSetup::enable_lifecycle() {
  CO_CHECK(co_await look_up());
  co_return co_await copy(kLifecycleSetting);
}

}  // namespace

task<Result<BucketPair>> set_up_bucket(Job& job, std::string name) {
  BucketSetup setup(job, std::move(name));
  co_return co_await setup.run();
}

task<Result<void>> enable_lifecycle(Job& job, std::string name) {
  BucketSetup setup(job, std::move(name));
  co_return co_await setup.enable_lifecycle();
}

}  // namespace gabion::importer
