// One computer with an on-demand folder: the real engine and volume, with a simulated store, server and network. A file's size is
// its token, and its bytes follow from that.
#pragma once

#include <fmt/format.h>

#include <filesystem>

#include "client/sync/engine/engine.h"
#include "client/sync/mount/file_system.h"
#include "client/sync/mount/pin_fetcher.h"
#include "client/sync/mount/placeholder_jobs.h"
#include "client/sync/mount/tracking_store.h"
#include "tests/sim/sync/memory_store.h"
#include "tests/sim/sync/sim_server.h"

namespace gabion::sync::sim {

inline std::string bytes_of(Token token) {
  std::string bytes;
  for (int i = 0; i < token; ++i) bytes.push_back(static_cast<char>(1 + (token * 31 + i) % 255));
  return bytes;
}

// The server's contents by id, with those of earlier versions.
class SimContents final : public Fetcher {
 public:
  SimContents(Environment& environment, SimServer& server) : environment_(environment), server_(server) {}

  void record() {
    for (const Node& node : server_.nodes.all) tokens_[std::to_string(node.content)] = node.token;
  }
  void erase_history() {
    tokens_.clear();
    record();
  }
  Result<> fetch(const Source& source, Range range, const Receiver& receive) override {
    ++fetches;
    if (environment_.chance(environment_.faults.network)) return Error(Errc::unavailable, "no connection");
    if (!tokens_.contains(source.content)) return Error(Errc::not_found, "erased");
    return receive("", as_bytes(bytes_of(tokens_.at(source.content))).subspan(range.offset, range.length));
  }

  int fetches = 0;

 private:
  Environment& environment_;
  SimServer& server_;
  std::map<std::string, Token> tokens_;
};

class MountClient final : public Feed, public Jobs {
 public:
  // All that ends with the process.
  struct Process {
    explicit Process(MountClient& client)
        : volume(mount::Volume::open({client.directory, client.cache_bytes_, 0},
                                     {client.contents_, [](const auto& task) { task(); }, client.environment_, client.rng_})
                     .value()),
          store(mount::make_tracking_store(client.store, *volume)),
          jobs(client, files, [this] { is_woken = true; }),
          engine({*store, files, client, jobs, client.filter_, client.environment_}, {.device = client.directory.filename()}) {
      pins.set_enabled(true);
    }

    std::unique_ptr<mount::Volume> volume;
    mount::FileSystem user{*volume};
    mount::VirtualFiles files{*volume};
    mount::PinFetcher pins{*volume, 1};
    std::unique_ptr<Store> store;
    mount::PlaceholderJobs jobs;
    Engine engine;
    bool is_woken = false;
    std::map<mount::Inode, Token> open_files;  // with what each must read
  };

  MountClient(Environment& environment, SimServer& server, SimContents& contents, std::filesystem::path state)
      : directory(std::move(state)), store(environment), environment_(environment), server_(server), contents_(contents) {
    filter_.load({.shared = "ignored\n", .local = ""}).value();
  }

  Process& process() { return process_ ? *process_ : process_.emplace(*this); }

  void kill() {
    if (environment_.trace) environment_.trace(directory.filename().native() + " ends");
    process_.reset();
    queued_.clear();
    store.roll_back();
  }

  void step() {
    try {
      process().is_woken = false;
      process().engine.step().value();
    } catch (const Crash&) {
      return kill();
    }
    mount::Volume::Lock lock = process().volume->lock();
    if (environment_.chance(40)) process().pins.run_if_due(lock);
    if (environment_.chance(40)) process().volume->clean_up().value();
  }

  bool is_at_rest() {
    return process().engine.phase() == Phase::idle && cursor_ == server_.head() && !process().is_woken &&
           !process().pins.is_behind();
  }
  bool agrees() { return is_at_rest() && process().engine.status().agrees(); }

  Result<ListingPage> list(const std::string& page) override {
    TRY_OK(connect());
    return server_.list(page);
  }
  Result<FeedPage> changes(const std::string& cursor) override {
    TRY_OK(connect());
    FeedPage page = server_.changes(cursor);
    cursor_ = page.cursor;
    return page;
  }
  bool has_news(const std::string& cursor) override { return cursor != server_.head(); }
  Result<std::string> read_version(const std::string&, const std::string&) override { throw Violation("no ignore files"); }
  Result<std::vector<std::string>> approvals() override { return std::vector<std::string>(); }
  Result<> send_approval(const std::string&) override { return {}; }
  Result<> keep_folder(const std::string&) override { return {}; }
  bool is_read_only() const override { return false; }
  std::string new_id() override { return server_.new_id(); }

  void start(std::vector<Job> jobs) override { queued_.insert(queued_.end(), jobs.begin(), jobs.end()); }
  void cancel(Key) override {}
  std::vector<FinishedJob> take_finished() override {
    std::vector<FinishedJob> finished;
    while (!queued_.empty() && !environment_.chance(10)) {
      environment_.interrupt();
      std::swap(queued_.back(), queued_[environment_.below(queued_.size())]);
      const Job job = std::move(queued_.back());
      queued_.pop_back();
      const auto& result = finished.emplace_back(FinishedJob{job.key, run(job)}).result;
      contents_.record();
      if (!environment_.trace) continue;
      environment_.trace(fmt::format("{} job {} {} [{}] {} {}: {}", directory.filename().native(), static_cast<int>(job.action),
                                     job.file.path, job.node, job.path, job.digest, result ? "done" : result.error().message));
    }
    return finished;
  }

  const std::filesystem::path directory;
  MemoryStore store;

 private:
  Result<> connect() {
    environment_.interrupt();
    if (environment_.chance(environment_.faults.network / 2)) return Error(Errc::unavailable, "no connection");
    return {};
  }

  Result<Token> read(const Seen& file) {
    TRY(const auto reader, process().files.open(file));
    environment_.interrupt();
    std::string bytes(file.stamp.size, '\0');
    TRY_OK(reader->read(0, std::as_writable_bytes(std::span(bytes))));
    TRY_OK(reader->check_unchanged());
    const auto token = static_cast<Token>(bytes.size());
    require(token != 0 && bytes == bytes_of(token), "M1: no uploaded byte differs from what a user wrote");
    return token;
  }

  Result<JobOutput> download(const Job& job) {
    const Node* const node = server_.download(job);
    if (node == nullptr) return Error(Errc::conflict, "gone");
    TRY(const auto writer, process().files.stage(job.node + "-" + job.content, job.size));
    TRY_OK(writer->clear());
    TRY_OK(writer->append(as_bytes(bytes_of(node->token))));
    TRY(Staged staged, writer->finish());
    return JobOutput{std::to_string(node->token), std::move(staged)};
  }

  Result<JobOutput> copy_onto_itself(const Job& job) {
    const auto node = std::ranges::find(server_.nodes.all, job.node, &Node::id);
    if (node == server_.nodes.all.end() || std::to_string(node->revision) != job.revision) return Error(Errc::conflict, "stale");
    require(node->stamp.size == job.file.stamp.size, "M1: a stand-in is uploaded only over its own content");
    server_.set_attributes(node->number, job.file.stamp.attributes);
    return JobOutput();
  }

  Result<JobOutput> run(const Job& job) {
    Token token = 0;
    const bool is_upload = job.action == Job::Action::upload;
    if (job.action == Job::Action::hash || (is_upload && !is_stand_in(job.digest))) {
      TRY(token, read(job.file));
      if (!is_upload) return JobOutput{std::to_string(token), {}};
      require(job.digest == std::to_string(token), "M1: an upload has the digest of its bytes");
    }
    TRY_OK(connect());
    if (job.action == Job::Action::download) return download(job);
    Result<JobOutput> result = is_upload && token == 0 ? copy_onto_itself(job) : server_.apply(job, token);
    if (environment_.chance(environment_.faults.network)) return Error(Errc::unknown_outcome, "no response");
    return result;
  }

  Environment& environment_;
  SimServer& server_;
  SimContents& contents_;
  SeededRng rng_{environment_.below(1'000'000)};
  const std::uint64_t cache_bytes_ = environment_.below(4) * 8 * KiB;
  RuleFilter filter_;
  std::vector<Job> queued_;
  std::string cursor_;
  std::optional<Process> process_;
};

}  // namespace gabion::sync::sim
