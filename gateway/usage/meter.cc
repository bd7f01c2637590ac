#include "gateway/usage/meter.h"

#include "gateway/usage/books.h"

namespace gabion::gateway::usage {
namespace {

TrafficPage content_of(const Sheet& sheet) {
  TrafficPage page;
  for (std::size_t i = 0; i < std::min(sheet.used.load(), Sheet::kLines); ++i) {
    const Sheet::Line& line = sheet.lines[i];
    BucketTraffic& traffic = *page.add_buckets();
    traffic.set_bucket(line.bucket);
    traffic.set_name(line.name.get());
    traffic.set_tenant(line.tenant.get());
    traffic.set_reads(line.reads);
    traffic.set_writes(line.writes);
    traffic.set_deletes(line.deletes);
    traffic.set_bytes_in(line.bytes_in);
    traffic.set_bytes_out(line.bytes_out);
  }
  return page;
}

}  // namespace

std::size_t Meter::place_of_thread() {
  static std::atomic<std::size_t> threads{0};
  thread_local const std::size_t place = threads.fetch_add(1, std::memory_order_relaxed) % kPlaces;
  return place;
}

Sheet::Line*& Meter::Lines::of(const CountedRequest& request) {
  return request.bucket != 0 ? buckets[request.bucket] : tenants[std::string(request.tenant)];
}

void Meter::keep_in(std::unique_ptr<SheetMemory> memory) {
  const std::lock_guard lock(mutex_);
  memory_ = std::move(memory);
  for (Sheet* sheet : memory_->inherited()) (sheet->used == 0 ? free_ : closed_).push_back(sheet);
}

void Meter::count(const CountedRequest& request) {
  Place& place = places_[place_of_thread()];
  const std::lock_guard lock(place.mutex);
  Sheet::Line*& line = place.lines.of(request);
  if (line == nullptr) line = find_line(request);
  switch (request.kind) {
    case RequestKind::free: break;
    case RequestKind::read: ++line->reads; break;
    case RequestKind::write: ++line->writes; break;
    case RequestKind::erase: ++line->deletes; break;
  }
  if (request.bytes_in != 0) line->bytes_in += request.bytes_in;
  if (request.bytes_out != 0) line->bytes_out += request.bytes_out;
}

Sheet::Line* Meter::find_line(const CountedRequest& request) {
  const std::lock_guard lock(mutex_);
  Sheet::Line*& line = lines_.of(request);
  if (line != nullptr) return line;
  if (open_.empty() || open_.back()->used == Sheet::kLines) open_sheet();
  Sheet& sheet = *open_.back();
  line = std::construct_at(&sheet.lines[sheet.used]);
  line->bucket = request.bucket;
  line->name.set(request.name);
  line->tenant.set(request.tenant);
  ++sheet.used;
  return line;
}

void Meter::open_sheet() {
  if (free_.empty()) {
    Sheet* const lasting = memory_ ? memory_->add() : nullptr;
    free_.push_back(lasting != nullptr ? lasting : &own_.emplace_back());
  }
  Sheet& sheet = *open_.emplace_back(free_.back());
  free_.pop_back();
  sheet.used = 0;
  sheet.page.set({});
  sheet.hour = hour_;
}

void Meter::set_hour(std::uint64_t hour) {
  if (hour_.exchange(hour) != hour) close_sheets();
}

void Meter::close_sheets() {
  {
    const std::lock_guard lock(mutex_);
    closed_.insert(closed_.end(), open_.begin(), open_.end());
    open_.clear();
    lines_ = {};
  }
  for (Place& place : places_) {
    const std::lock_guard lock(place.mutex);
    place.lines = {};
  }
}

std::vector<Meter::Tally> Meter::read(std::string_view source) {
  std::vector<Tally> out;
  {
    const std::lock_guard lock(mutex_);
    for (const auto* sheets : {&closed_, &open_}) {
      for (Sheet* sheet : *sheets) {
        if (sheet->page.size == 0) sheet->page.set(traffic_page(sheet->hour != 0 ? sheet->hour : hour_.load(), source, pages_++));
        out.push_back({sheet, sheet->page.get(), {}, sheets == &closed_});
      }
    }
  }
  for (Tally& tally : out) tally.content = content_of(*tally.sheet);
  return out;
}

void Meter::forget(const Tally& tally) {
  const std::lock_guard lock(mutex_);
  for (const BucketTraffic& line : tally.content.buckets()) add_traffic(forgotten_[line.tenant()], line);
  tally.sheet->used = 0;
  std::erase(closed_, tally.sheet);
  free_.push_back(tally.sheet);
}

std::map<std::string, BucketTraffic> Meter::totals() {
  const std::lock_guard lock(mutex_);
  auto out = forgotten_;
  for (const auto* sheets : {&closed_, &open_}) {
    for (const Sheet* sheet : *sheets) {
      const TrafficPage page = content_of(*sheet);
      for (const BucketTraffic& line : page.buckets()) add_traffic(out[line.tenant()], line);
    }
  }
  return out;
}

void add_traffic(BucketTraffic& sum, const BucketTraffic& added) {
  sum.set_reads(sum.reads() + added.reads());
  sum.set_writes(sum.writes() + added.writes());
  sum.set_deletes(sum.deletes() + added.deletes());
  sum.set_bytes_in(sum.bytes_in() + added.bytes_in());
  sum.set_bytes_out(sum.bytes_out() + added.bytes_out());
}

}  // namespace gabion::gateway::usage
