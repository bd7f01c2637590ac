#include <CLI/CLI.hpp>
#include <boost/asio/thread_pool.hpp>

#include <cerrno>
#include <cstdio>
#include <memory>

#include "common/async.h"
#include "common/exact_date.h"
#include "common/text_file.h"
#include "tools/admin/terminal.h"
#include "tools/admin/when.h"
#include "tools/backup/backup.h"
#include "tools/backup/commands.h"

namespace gabion::offline {
namespace {

constexpr int kExitIncomplete = 1;
constexpr int kExitFailed = 2;
constexpr std::size_t kWorkerThreads = 4;

using Command = task<Result<void>> (*)(Session&);

// True: nothing was damaged or left out.
task<Result<bool>> open_and_run(const Options& options, Command command, repository::Environment environment) {
  CO_TRY(repository::Location location, repository::parse_location(options.from));
  CO_TRY(const std::string as_of, admin::time_of(options.as_of, environment.clock->wall()));
  location.as_of = parse_exact_date(as_of).value_or(0);
  CO_TRY(std::string passphrase, read_secret_file(options.passphrase_file));
  CO_TRY(auto target, repository::open_target(location, *environment.clock, environment.blocking));
  auto opened = co_await repository::Repository::open(environment, std::move(target), std::move(passphrase));
  if (!opened) co_return opened.error().within(options.from);
  Session session(options, *std::move(opened));
  CO_CHECK(co_await command(session));
  if (std::fflush(stdout) != 0) co_return errno_error(errno, "write to", "standard output");
  co_return !session.has_complained();
}

int run_offline(const Options& options, Command command) {
  RealClock clock;
  SystemRng rng;
  asio::thread_pool main_thread(1), workers(kWorkerThreads);
  const repository::Environment environment(clock, rng, workers.get_executor());
  const Result<bool> whole = block_on(main_thread.get_executor(), open_and_run(options, command, environment));
  workers.join();
  main_thread.join();
  if (whole) return *whole ? 0 : kExitIncomplete;
  tell(whole.error().message);
  return whole.error().code == Errc::corrupt ? kExitIncomplete : kExitFailed;
}

}  // namespace

void add_backup_command(CLI::App& app, std::function<int()>& run) {
  const auto options = std::make_shared<Options>();
  CLI::App* backup = app.add_subcommand("backup", "Read a backup repository without a cluster");
  backup->require_subcommand(1);
  backup->footer(
      "A URL is https://HOST/BUCKET[/PREFIX] or s3://BUCKET[/PREFIX]. Credentials come from AWS_ACCESS_KEY_ID and\n"
      "AWS_SECRET_ACCESS_KEY. Exit codes: 0 success, 1 something is damaged or was left out, 2 the command failed.\n"
      "To make backups or restore them into a cluster, see `gabion admin backup`.");
  const auto add = [&](const char* name, const char* help, Command command) {
    CLI::App* verb = backup->add_subcommand(name, help);
    verb->add_option("--from", options->from, "the repository")->type_name("DIR|URL")->required();
    verb->add_option("--passphrase-file", options->passphrase_file, "a file with its passphrase")->type_name("FILE")->required();
    verb->add_option("--as-of", options->as_of, "read a versioned bucket as it was at this time")->type_name("TIME");
    CLI::Option* bucket =
        verb->add_option("--bucket", options->bucket, "a bucket or disk, by its name or by the id that `ls` shows");
    verb->add_option("--tenant", options->tenant, "only the buckets of this tenant");
    verb->callback([&run, options, command] { run = [options, command] { return run_offline(*options, command); }; });
    return std::pair(verb, bucket);
  };
  const auto add_selection = [&](CLI::App& verb, CLI::Option* bucket) {
    verb.add_option("--at", options->at, "as of this time, such as \"2026-12-18 21:15\" (UTC) or 2h; default: the last point")
        ->type_name("TIME")
        ->needs(bucket);
    return verb.add_option("--prefix", options->prefix, "only keys that begin with this")->needs(bucket);
  };

  const auto [ls, ls_bucket] = add("ls", "List the buckets and their points, or the objects of one bucket", list);
  add_selection(*ls, ls_bucket);
  ls->add_flag("--versions", options->versions, "older versions and delete markers too")->needs(ls_bucket);
  ls->add_flag("--json", options->json, "one JSON object per line");
  ls->add_flag("--wide", options->wide, admin::kWideHelp);

  const auto [extract, get_bucket] = add("get", "Write one object to a file, or many to a folder", get);
  get_bucket->required();
  CLI::Option* prefix = add_selection(*extract, get_bucket);
  CLI::Option* key = extract->add_option("--key", options->key, "this object alone")->excludes(prefix);
  extract->add_option("--version", options->version, "the number that `ls --versions` shows; default: the current one")
      ->needs(key);
  extract->add_option("-o,--output", options->output, "a folder; with --key also a file, or - for standard output")
      ->type_name("PATH")
      ->required();

  CLI::App* check = add("verify", "Check that the repository is complete and readable", verify).first;
  check->add_option("--read", options->read, "the share of the contents to read, such as 5%")->capture_default_str();
  check->add_flag("--json", options->json, "one JSON object per line");
}

}  // namespace gabion::offline
