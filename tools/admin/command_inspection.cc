// The command line of buckets, objects, the trace and contexts, and the readers of typed values.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <memory>
#include <optional>

#include "common/text.h"
#include "common/typed.h"
#include "tools/admin/command_line.h"
#include "tools/admin/contexts.h"
#include "tools/admin/inspection.h"
#include "tools/admin/secret_input.h"
#include "tools/admin/target.h"

namespace gabion::admin {
namespace {

CLI::Validator typed_number(std::optional<std::uint64_t> (*parse)(std::string_view), const char* expected) {
  const auto convert = [parse, expected](std::string& text) {
    const auto number = parse(text);
    if (!number) return fmt::format("'{}' is not {}", text, expected);
    text = std::to_string(*number);
    return std::string();
  };
  return CLI::Validator(convert, "");
}

void add_bucket_nouns(CLI::App& app, const AddVerb& verb) {
  const auto given = std::make_shared<BucketWish>();
  const auto noun = [&](const char* name, const char* help) {
    CLI::App* added = app.add_subcommand(name, help)->require_subcommand(1);
    added->add_option("--tenant", given->tenant, "tenant name")->capture_default_str();
    return added;
  };
  const auto named = [&](CLI::App* parent, const char* name, const char* help, int (*run)(Session&, const BucketWish&)) {
    CLI::App* added = verb(parent, name, help, [given, run](Session& session) { return run(session, *given); });
    added->add_option("BUCKET", given->name, "bucket name, or TENANT:BUCKET")->required();
    return added;
  };
  CLI::App* bucket = noun("bucket", "Manage a tenant's buckets");
  verb(bucket, "ls", "List buckets with their sizes", [given](Session& session) { return bucket_list(session, *given); });
  named(bucket, "show", "Show a bucket", bucket_show);
  CLI::App* create = named(bucket, "create", "Create a bucket", bucket_create);
  create->add_flag("--versioning", given->versioning, "keep old versions");
  create->add_flag("--object-lock", given->object_lock, "allow retention and legal holds; this enables versioning");
  create->add_flag("--key", given->with_key, "also create a key that reaches only this bucket; what exists already is kept");
  named(bucket, "rm", "Delete an empty bucket", bucket_remove)
      ->add_flag("-y,--yes")
      ->description("has no effect, as the command never asks");
  const auto choice = std::make_shared<AbortWish>();
  CLI::App* abort = verb(bucket, "abort-uploads", "List idle unfinished uploads, and abort them to free their space",
                         [given, choice](Session& session) { return bucket_abort_uploads(session, *given, *choice); });
  abort->add_option("BUCKET", given->name, "bucket name, or TENANT:BUCKET; default: all buckets and disks of the tenant");
  abort->add_option("--idle", choice->idle_seconds, "only those without a new part for this long, e.g. 7d; 0: all; default: 1h")
      ->transform(typed_seconds());
  abort->add_flag("--dry-run", choice->dry_run, "only list them")
      ->excludes(abort->add_flag("-y,--yes", choice->yes, "do not ask for confirmation"));
  CLI::App* object = noun("object", "Inspect objects");
  for (CLI::App* command : {named(object, "stat", "Show an object's size, ETag, metadata, tags and lock", object_stat),
                            named(object, "locate", "Show the drive and state of each shard of an object", object_locate)}) {
    command->add_option("KEY", given->key, "object key; BUCKET/KEY as one word works too");
    command->add_option("--version-id", given->version, "version; default: the current one");
  }
}

void add_trace_command(CLI::App& app, const AddVerb& verb) {
  const auto given = std::make_shared<TraceWish>();
  CLI::App* trace = verb(&app, "trace", "Show the requests of all nodes as they end",
                         [given](Session& session) { return trace_requests(session, *given); });
  trace->add_option("--tenant", given->filters.tenant, "only requests by this tenant or to its buckets");
  trace->add_option("--bucket", given->filters.bucket, "only this bucket or disk");
  trace->add_option("--prefix", given->filters.prefix, "only keys that begin with this text");
  trace->add_option("--api", given->filters.api, "only this API, e.g. s3, swift, webdav or disk");
  trace->add_option("--operation", given->filters.operation, "only this operation, e.g. PutObject");
  trace->add_option("--user", given->filters.user, "only this user name or access key");
  trace->add_option("--source", given->filters.source, "only this client address");
  trace->add_option("--node", given->filters.node, "only this node, e.g. n3");
  auto* status = trace->add_option("--status", given->status, "only these HTTP statuses: 404, 5xx, 400-499 or '>=500'");
  trace->add_flag("--errors", given->errors, "only statuses from 400 on")->excludes(status);
  trace->add_option("--slower-than", given->slower_than, "only requests that took this long, e.g. 200ms");
  trace->add_option("--count", given->count, "end after this many requests")->transform(typed_count());
  trace->add_option("--duration", given->seconds, "end after this time, e.g. 5m")->transform(typed_seconds());
}

struct ContextWords {
  std::string name, endpoint, access_key, secret_file;
  bool none = false;
};

Result<NamedContext> new_context(Session& session, const ContextWords& given, const TargetWish& target) {
  NamedContext context{given.name,           given.endpoint.empty() ? target.endpoint : given.endpoint,
                       given.access_key,     "",
                       target.trust.ca_file, target.trust.insecure};
  if (context.endpoint.empty()) return Error(Errc::invalid, "give the URL of the admin port, e.g. https://node1:9001");
  TRY_OK(admin_endpoint(context.endpoint));
  context.endpoint = with_scheme(context.endpoint);
  if (!given.access_key.empty()) {
    TRY(context.secret_key, read_secret_input(session, given.secret_file.empty() ? "-" : given.secret_file, "secret key"));
    return context;
  }
  TRY(const bench::Credentials credentials, credentials_of_variables());
  if (credentials.access_key.empty() || credentials.secret_key.empty() || !credentials.session_token.empty()) {
    return Error(Errc::invalid, "pass --access-key, or set GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY");
  }
  context.access_key = credentials.access_key;
  context.secret_key = credentials.secret_key;
  return context;
}

}  // namespace

CLI::Validator typed_seconds() { return typed_number(parse_seconds, "a time such as 90s, 1h30m or 2w"); }
CLI::Validator typed_days() { return typed_number(parse_days, "a number of days such as 30, 2w or 1y"); }
CLI::Validator typed_size() { return typed_number(parse_size, "a size such as 64MiB or 1.5TB"); }
CLI::Validator typed_count() { return typed_number(parse_count, "a number such as 500, 10k or 1M"); }

CLI::Validator typed_word(std::vector<std::string> words) {
  const auto convert = [words = std::move(words)](std::string& text) {
    const auto on = parse_switch(text);
    for (const std::string& word : words) {
      if (!equals_ignoring_case(strip(text), word) && (!on || parse_switch(word) != on)) continue;
      text = word;
      return std::string();
    }
    return fmt::format("'{}' is not one of {}", text, fmt::join(words, ", "));
  };
  return CLI::Validator(convert, "");
}

void add_inspection_commands(CLI::App& app, const AddVerb& verb) {
  add_bucket_nouns(app, verb);
  add_trace_command(app, verb);
}

void add_context_commands(CLI::App& app, const TargetWish& target, const AddVerb& verb) {
  const auto given = std::make_shared<ContextWords>();
  CLI::App* noun = app.add_subcommand("context", "Keep the endpoints and keys of clusters under names")->require_subcommand(1);
  verb(noun, "ls", "List contexts", context_list);
  CLI::App* add =
      verb(noun, "add", "Add or replace a context; it keeps --ca-file and --insecure too", [given, &target](Session& session) {
        const auto context = new_context(session, *given, target);
        return context ? context_add(session, *context) : session.fail(Exit::usage, context.error().message);
      });
  add->add_option("NAME", given->name)->required();
  add->add_option("URL", given->endpoint, "admin port of any node; default: --endpoint");
  auto* key = add->add_option("--access-key", given->access_key, "default: the keys in the GABION_ROOT_* or AWS_* variables");
  add->add_option("--secret-key-file", given->secret_file, "file with the secret key; default: prompt for it")->needs(key);
  CLI::App* use = verb(noun, "use", "Choose the context that commands use by default",
                       [given](Session& session) { return context_use(session, given->name); });
  CLI::Option_group* const which = use->add_option_group("which");
  which->add_option("NAME", given->name);
  which->add_flag("--none", given->none, "use no context by default");
  which->require_option(1);
  verb(noun, "rm", "Remove a context", [given](Session& session) { return context_remove(session, given->name); })
      ->add_option("NAME", given->name)
      ->required();
}

}  // namespace gabion::admin
