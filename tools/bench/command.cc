// The only file of bench that sees CLI11, which takes seconds to compile.
#include <CLI/CLI.hpp>
#include <cstdlib>
#include <memory>

#include "common/text.h"
#include "common/typed.h"
#include "tools/bench/bench.h"
#include "tools/bench/report.h"

namespace gabion::bench {
namespace {

std::string from_environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Operation operation_named(const std::string& name) {
  for (const Operation operation :
       {Operation::put, Operation::get, Operation::mixed, Operation::warp, Operation::list, Operation::multipart}) {
    if (name == to_string(operation)) return operation;
  }
  throw CLI::ValidationError("--op", "'" + name + "' is not put, get, mixed, warp, list or multipart");
}

// A number of seconds, or one with its unit: 90, 200ms, 90s, 2m, 1h.
std::chrono::milliseconds duration_of(const char* option, const std::string& text) {
  const auto count = parse_milliseconds(text);
  constexpr std::uint64_t kMost = std::uint64_t{365} * 24 * 3600 * 1000;
  if (!count || *count > kMost) {
    throw CLI::ValidationError(option, "'" + text + "' is not a duration such as 30s, 5m or 1h");
  }
  return std::chrono::milliseconds(*count);
}

void add_target_options(CLI::App& command, BenchOptions& options) {
  command.add_option("--endpoint", options.endpoint, "server, http[s]://HOST:PORT; SSL_CERT_FILE names a private CA")
      ->capture_default_str();
  command.add_option("--bucket", options.bucket, "bucket; created if it does not exist")->capture_default_str();
  command.add_option("--prefix", options.prefix, "prefix of all object keys")->capture_default_str();
  command.add_option("--region", options.region, "region for request signatures")
      ->envname("AWS_REGION")
      ->capture_default_str();
  command.add_option(
      "--metrics", options.metrics,
      "the server's metrics URL, e.g. http://127.0.0.1:9001/metrics: reports work per server CPU-second");
}

void add_load_options(CLI::App& command, BenchOptions& options) {
  command
      .add_option_function<std::string>(
          "--op", [&options](const std::string& name) { options.operation = operation_named(name); },
          "put, get, mixed, list, multipart, or warp: 45% GET, 30% HEAD, 15% PUT and 10% DELETE")
      ->required();
  command.add_option("--size", options.size, "object size, e.g. 64MiB, or a range, e.g. 4KiB-8MiB")
      ->capture_default_str();
  command.add_option_function<std::string>(
      "--part-size",
      [&options](const std::string& text) {
        const auto size = parse_size(text);
        if (!size)
          throw CLI::ValidationError("--part-size", "'" + text + "' is not a size such as 8MiB");
        options.part_size = *size;
      },
      "part size of --op multipart [8MiB]");
  const auto as_count = [](const std::string& text) {
    const auto count = parse_count(text);
    return count ? std::to_string(*count) : text;
  };
  command.add_option("--objects", options.objects, "number of different keys [put, multipart: endless; others: 1000]")
      ->transform(as_count);
  command.add_option("--first", options.first, "number of the first key, to continue an earlier run [0]")->transform(as_count);
  command.add_option("--concurrency", options.concurrency, "connections, each with one request at a time")
      ->check(CLI::Range(1u, 65535u))
      ->capture_default_str();
  command.add_option("--threads", options.threads, "threads of the load generator")
      ->check(CLI::Range(1u, 256u))
      ->capture_default_str();
  command.add_option("--put-percent", options.put_percent, "share of PUT in --op mixed, the rest is GET")
      ->check(CLI::Range(0u, 100u))
      ->capture_default_str();
}

void add_run_options(CLI::App& command, BenchOptions& options) {
  auto duration = [&command](const char* name, std::chrono::milliseconds& value, const char* text) {
    command.add_option_function<std::string>(
        name, [name, &value](const std::string& given) { value = duration_of(name, given); }, text);
  };
  duration("--duration", options.duration, "measurement time, e.g. 30s or 5m [10s]");
  duration("--warmup", options.warmup, "warm-up time before measuring [2s]");
  command.add_flag("--verify", options.verify, "verify that GET returns the data that was written");
  command.add_flag("!--no-prefill", options.prefill,
                   "get, mixed, warp, list: reuse the objects of an earlier run");
  command
      .add_flag("--once", options.once,
                "put, get, multipart: one operation on each of the --objects keys, in order; fails if any of them fails")
      ->needs("--objects")
      ->excludes("--duration")
      ->excludes("--warmup");
  command.add_flag("--json", options.json, "print the result as JSON");
  auto* presigned = command.add_flag_callback(
      "--presigned", [&options] { options.signing = Signing::presigned; },
      "sign in the query, as a presigned URL");
  command
      .add_flag_callback(
          "--unsigned-payload", [&options] { options.signing = Signing::unsigned_payload; },
          "sign the headers but not the payload")
      ->excludes(presigned);
}

}  // namespace

void add_bench_command(CLI::App& app, std::function<int()>& run) {
  CLI::App* command = app.add_subcommand("bench", "Load generator for any S3 endpoint");
  command->footer(
      "Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Objects stay in the bucket. Failed requests are "
      "counted in the report; they change the exit code only with --once, if none succeeded, or if --verify finds wrong data.");
  auto options = std::make_shared<BenchOptions>();
  add_target_options(*command, *options);
  add_load_options(*command, *options);
  add_run_options(*command, *options);
  command->callback([options, &run] {
    options->access_key = from_environment("AWS_ACCESS_KEY_ID");
    options->secret_key = from_environment("AWS_SECRET_ACCESS_KEY");
    run = [options] { return run_bench(*options); };
  });
}

}  // namespace gabion::bench
