#include "gateway/audit/shipper.h"

#include <algorithm>

#include "common/backoff.h"
#include "common/log.h"

namespace gabion::gateway::audit {
namespace {

constexpr std::size_t kPositionMax = 100;
constexpr Duration kSizeRefusalLasts = std::chrono::minutes(10);

}  // namespace

Shipper::Shipper(ShipperOptions options, const Log& log, std::vector<Disk*> disks, Receiver& receiver, Executor readers,
                 Clock& clock)
    : options_(std::move(options)), log_(log), disks_(std::move(disks)), receiver_(receiver), readers_(std::move(readers)),
      clock_(clock) {}

void Shipper::start(const Executor& executor) { spawn(executor, gate_, "audit shipper", run()); }

task<void> Shipper::stop() {
  stopping_.set();
  co_await gate_.close();
}

Cursor Shipper::position() const {
  const std::lock_guard lock(mutex_);
  return position_;
}

void Shipper::set_position(const Cursor& cursor) {
  const std::lock_guard lock(mutex_);
  position_ = cursor;
}

task<void> Shipper::run() {
  auto begin = [this] { return load(); };
  Cursor cursor = co_await offload(readers_, std::move(begin));
  set_position(cursor);
  std::size_t batch_bytes = options_.batch_bytes;
  TimePoint halved = TimePoint::min();
  while (!stopping_) {
    if (clock_.now() >= halved + kSizeRefusalLasts) batch_bytes = options_.batch_bytes;
    auto read = [this, cursor, batch_bytes] { return log_.read(cursor, batch_bytes); };
    auto page = co_await offload(readers_, std::move(read));
    if (!page) LOG(warn, "audit", "cannot read the audit log for delivery", field("error", page.error().message));
    if (!page || page->lines.empty()) {
      co_await stopping_.sleep(clock_, options_.idle);
      continue;
    }
    const std::size_t size = page->lines.size();
    const auto sent = co_await send(std::move(page->lines));
    if (!sent && sent.error().code == Errc::too_large) {
      batch_bytes = std::max<std::size_t>(std::min(batch_bytes, size) / 2, 1);
      halved = clock_.now();
      continue;
    }
    if (!sent) break;
    cursor = page->next;
    set_position(cursor);
    auto keep = [this, cursor] { save(cursor); };
    co_await offload(readers_, std::move(keep));
  }
}

// Until the receiver has them; fails when there is no time left for that, or with too_large when fewer lines may do.
task<Result<void>> Shipper::send(std::string lines) {
  for (Backoff backoff(options_.first_pause, options_.longest_pause); !stopping_;) {
    const auto sent = co_await receiver_.send(lines);
    if (sent) {
      if (!works_.exchange(true)) LOG(info, "audit", "an audit receiver is accepting records again",
                                      field("receiver", options_.name));
      co_return sent;
    }
    if (sent.error().code == Errc::too_large && std::ranges::count(lines, '\n') > 1) co_return sent;
    if (works_.exchange(false)) {
      LOG(warn, "audit", "cannot deliver records to an audit receiver, will retry", field("receiver", options_.name),
          field("error", sent.error().message));
    }
    co_await stopping_.sleep(clock_, backoff.next(clock_.now()));
  }
  co_return Error(Errc::cancelled, "stopping");
}

std::string Shipper::path() const { return std::string(kFolder) + "/" + options_.name + ".position"; }

// The furthest that any disk knows. Without one, everything is sent from the beginning.
Cursor Shipper::load() const {
  Cursor furthest;
  for (Disk* disk : disks_) {
    const auto text = read_file(*disk, path(), kPositionMax);
    const auto cursor = text ? parse_cursor(*text) : std::nullopt;
    if (cursor && cursor->sequence > furthest.sequence) furthest = *cursor;
  }
  return furthest;
}

// On the first disk that takes it. When none does, records are sent again after a restart.
void Shipper::save(const Cursor& cursor) const {
  for (Disk* disk : disks_) {
    if (replace_file(*disk, path(), to_text(cursor))) return;
  }
}

}  // namespace gabion::gateway::audit
