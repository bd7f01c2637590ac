#include "client/sync/mount/on_demand.h"

#include <fmt/format.h>

#include <tuple>

#include "client/sync/mount/confirmation.h"
#include "client/sync/mount/conversion_steps.h"
#include "client/sync/mount/file_system.h"
#include "client/sync/mount/fuse_mount.h"
#include "client/sync/mount/pin_fetcher.h"
#include "client/sync/mount/placeholder_jobs.h"
#include "client/sync/mount/tracking_store.h"
#include "client/sync/names.h"
#include "client/sync/remote/content_fetcher.h"
#include "common/text.h"

namespace gabion::sync::mount {
namespace {

constexpr std::size_t kFetchThreadsMax = 32;
constexpr std::size_t kPinThreads = 12;
constexpr std::size_t kProgramsShown = 3;
constexpr std::chrono::seconds kUpkeepInterval(1);

constexpr std::pair<std::string_view, std::string_view> kNotices[] = {
    {kRecoveredFolder, "These files are damaged or have no record, and may not be on the server. Move them out, or delete them."},
    {kLostFolder, "These files are neither here nor in this disk, but may be in another. Note them, and delete the folder."}};

std::string describe_row(const Row& row) {
  if (row.is_folder()) return row.is_pinned ? "It is pinned." : "";
  if (row.shelf() == Shelf::wanted) return "It is to stay on this computer, but is not downloaded yet.";
  if (row.shelf() == Shelf::none) return "It is fetched when it is read.";
  if (row.is_pinned) return "It is pinned, and on this computer.";
  if (row.is_local || row.block_bytes >= row.size) return "It is on this computer.";
  return fmt::format("{} of it is on this computer.", format_size(row.block_bytes));
}

class OnDemandFolder final : public OnDemand {
 public:
  OnDemandFolder(Options options, remote::Traffic& traffic, const Clock& clock)
      : options_(std::move(options)), fetcher_(options_.disk, traffic, clock) {}

  Result<> open(const Clock& clock, Rng& rng) {
    const Spawn spawn = [this](std::function<void()> task) { fetches_.run(std::move(task)); };
    const VolumeOptions options{.directory = options_.directory, .cache_bytes = options_.cache_bytes, .may_evict = false};
    TRY(volume_, Volume::open(options, {fetcher_, spawn, clock, rng}));
    pins_.emplace(*volume_, kPinThreads);
    repeat([this](Volume::Lock& lock) { pins_->run_if_due(lock); });
    repeat([this, told = std::uint64_t{0}](Volume::Lock&) mutable {
      fetcher_.watch_for_suspend();
      if (!volume_->clean_up() || std::exchange(told, version()) != version()) volume_->signal();
    });
    return {};
  }

  ~OnDemandFolder() override {
    if (!volume_) return;
    Volume::Lock lock = volume_->lock();
    is_closing_ = true;
    pins_->set_enabled(false);
    lock.unlock();
    has_work_.notify_all();
    fetcher_.stop();
    mount_.reset();
    threads_.clear();
    lock.lock();
    std::ignore = volume_->flush();  // the next start recovers
  }

  void configure(const Result<remote::Server>& server, const std::string& subfolder, std::uint64_t cache_bytes,
                 bool syncs) override {
    server_ = server;
    fetcher_.set_server(server, subfolder);
    const Volume::Lock lock = volume_->lock();
    volume_->set_cache_limit(cache_bytes);
    pins_->set_enabled(syncs);
    pins_->retry();
    has_work_.notify_all();
  }

  Result<Ports> attach(Store& store) override {
    TRY_OK(check_volume_stays(store));
    store_ = &store;
    set_read_only(store.flag(Setting::is_mount_read_only));
    Ports ports;
    ports.store = make_tracking_store(store, *volume_);
    if (!mount_ && !options_.mount_point.empty()) {
      // For the user's own ignore rules. It may exist, and a full drive must not prevent the mount.
      std::ignore = FileSystem(*volume_).create({kRootInode, std::string(kPrivateFolder)}, S_IFDIR | S_IRWXU);
      TRY(mount_, FuseMount::start(*volume_, options_.mount_point));
    }
    auto files = std::make_unique<VirtualFiles>(*volume_);
    ports.make_jobs = [&view = *files](Jobs& real, std::function<void()> wake) {
      return std::make_unique<PlaceholderJobs>(real, view, std::move(wake));
    };
    ports.files = std::move(files);
    return ports;
  }

  void set_engine_phase(Phase phase) override {
    const Volume::Lock lock = volume_->lock();
    volume_->allow_eviction(phase == Phase::idle || phase == Phase::syncing);
    volume_->set_engine_busy(phase == Phase::syncing);
  }

  void set_read_only(bool is_read_only) override {
    const Volume::Lock lock = volume_->lock();
    if (is_read_only != volume_->is_read_only()) store_->set_flag(Setting::is_mount_read_only, is_read_only);
    volume_->set_read_only(is_read_only);
  }

  Result<> check() override {
    if (mount_ && !mount_->is_mounted()) return Error(Errc::unavailable, "The folder was unmounted, and is being mounted again.");
    const Volume::Lock lock = volume_->lock();
    return volume_->catalog().state();
  }

  Result<QueueSize> keep(const std::string& path, Keep how) override {
    if (how == Keep::free) {
      if (const Result<> confirmed = confirm_disk(server_, options_.disk, *store_, volume_->clock()); !confirmed) {
        return Error(Errc::unavailable, "Nothing is freed, as the server may lack the files. " + confirmed.error().message);
      }
    }
    const Volume::Lock lock = volume_->lock();
    const std::optional<Row> row = volume_->catalog().resolve(path);
    TRY_OK(volume_->catalog().state());
    if (!row) return Error(Errc::not_found, fmt::format("The folder has no \"{}\".", path));
    volume_->set_pinned(*row, how == Keep::pin);
    pins_->retry();
    has_work_.notify_all();
    if (how == Keep::free) return volume_->evict_below(*row);
    TRY_OK(volume_->flush());
    return QueueSize();
  }

  void retry_pins() override {
    const Volume::Lock lock = volume_->lock();
    const Result<> checked = volume_->catalog().for_shelf(Shelf::pinned, [&](Row row) { return volume_->check_presence(row); });
    if (!checked) volume_->catalog().fail(checked.error().message);
    pins_->retry();
    has_work_.notify_all();
  }

  bool has(const std::string& path) override {
    const Volume::Lock lock = volume_->lock();
    return volume_->catalog().resolve(path).has_value();
  }

  std::string describe(const std::string& path) override {
    const Volume::Lock lock = volume_->lock();
    if (std::optional<Row> row = volume_->catalog().resolve(path)) {
      const Result<> checked = volume_->check_presence(*row);
      return checked ? describe_row(*row) : checked.error().message;
    }
    for (const std::string_view folder : {kTrashFolder, kLostFolder, kLeftOutFolder}) {
      const std::string aside = join_path(folder, path);
      if (volume_->catalog().resolve(aside)) return fmt::format("It was moved to \"{}\".", aside);
    }
    return {};
  }

  Phase amend(Phase phase) override {
    const Volume::Lock lock = volume_->lock();
    return phase == Phase::idle && (pins_->is_behind() || volume_->has_stale_names()) ? Phase::syncing : phase;
  }

  void amend(Status& status) override {
    status.phase = amend(status.phase);
    const Volume::Lock lock = volume_->lock();
    Catalog& catalog = volume_->catalog();
    if (pins_->is_behind()) {
      status.remaining.items += catalog.total(Shelf::wanted).items;
      status.remaining.bytes += catalog.total(Shelf::wanted).bytes;
    }
    const Problems missing = pins_->failures();
    status.failures.count += missing.count;
    status.lacking_room.items += pins_->lacking_room().items;
    status.lacking_room.bytes += pins_->lacking_room().bytes;
    if (status.failures.first.empty()) status.failures.first = missing.first;
    for (const auto& [path, reason] : kNotices) {
      if (!has_entries(path)) continue;
      ++status.failures.count;
      status.failures.first.insert(status.failures.first.begin(), {std::string(path), std::string(reason)});
    }
  }

  Usage usage() override {
    const Volume::Lock lock = volume_->lock();
    const auto bytes = [&](Shelf shelf) { return volume_->catalog().total(shelf).bytes; };
    const auto& fetched = volume_->fetched_by_program();
    Usage usage{bytes(Shelf::cached),
                bytes(Shelf::pinned),
                bytes(Shelf::unsynced),
                has_entries(kTrashFolder),
                {fetched.begin(), fetched.end()}};
    usage.has_left_out = has_entries(kLeftOutFolder);
    std::ranges::sort(usage.programs, std::greater(), [](const auto& program) { return program.second; });
    usage.programs.resize(std::min(usage.programs.size(), kProgramsShown));
    return usage;
  }

  std::uint64_t generation() override {
    const Volume::Lock lock = volume_->lock();
    return version();
  }

 private:
  bool has_entries(std::string_view path) const {
    const std::optional<Row> folder = volume_->catalog().resolve(path);
    return folder && volume_->catalog().has_children(folder->inode);
  }

  std::uint64_t version() const {
    std::uint64_t sum = volume_->catalog().version();
    for (const auto& [program, bytes] : volume_->fetched_by_program()) sum += bytes;
    return sum;
  }

  void repeat(std::function<void(Volume::Lock&)> work) {
    threads_.emplace_back([this, work = std::move(work)] {
      for (Volume::Lock lock = volume_->lock(); !is_closing_;) {
        work(lock);
        if (!is_closing_) has_work_.wait_for(lock, kUpkeepInterval);
      }
    });
  }

  const Options options_;
  Result<remote::Server> server_;
  Store* store_ = nullptr;
  remote::ContentFetcher fetcher_;
  std::unique_ptr<Volume> volume_;
  TaskPool fetches_{kFetchThreadsMax};
  std::optional<PinFetcher> pins_;
  std::condition_variable has_work_;
  bool is_closing_ = false;  // under the volume's lock
  std::vector<std::jthread> threads_;
  std::unique_ptr<FuseMount> mount_;
};

}  // namespace

Result<std::unique_ptr<OnDemand>> open_on_demand(OnDemand::Options options, remote::Traffic& traffic, const Clock& clock,
                                                 Rng& rng) {
  auto folder = std::make_unique<OnDemandFolder>(std::move(options), traffic, clock);
  TRY_OK(folder->open(clock, rng));
  return std::unique_ptr<OnDemand>(std::move(folder));
}

}  // namespace gabion::sync::mount
