#include "metadata/state/stored_usage.h"

#include <algorithm>

#include "common/bytes.h"

namespace gabion::metadata {
namespace {

// A row: the latest time, the owner, then each class. All numbers little-endian, texts behind their length.
template <class Int>
void append(std::string& row, Int value) {
  row.append(reinterpret_cast<const char*>(&value), sizeof value);
}
void append_text(std::string& row, std::string_view text) {
  append(row, static_cast<std::uint32_t>(text.size()));
  row.append(text);
}

// Takes the row apart from its beginning; nothing more comes after what is too short.
class Fields {
 public:
  explicit Fields(std::string_view row) : rest_(row) {}
  template <class Int>
  void next(Int& value) {
    const std::string_view bytes = take(sizeof value);
    if (!bytes.empty()) value = load_le<Int>(bytes.data());
  }
  void next(std::string& text) {
    std::uint32_t size = 0;
    next(size);
    text = take(size);
  }
  bool more() const { return whole_ && !rest_.empty(); }
  bool whole() const { return whole_; }

 private:
  std::string_view take(std::size_t size) {
    whole_ = whole_ && size <= rest_.size();
    if (!whole_) return {};
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }

  std::string_view rest_;
  bool whole_ = true;
};

}  // namespace

StoredClass& StoredUsage::of(std::string_view storage_class) {
  const auto before = [](const StoredClass& known, std::string_view name) { return known.name < name; };
  const auto at = std::lower_bound(classes.begin(), classes.end(), storage_class, before);
  if (at != classes.end() && at->name == storage_class) return *at;
  StoredClass added;
  added.name = storage_class;
  return *classes.insert(at, std::move(added));
}

std::string encode_usage(const StoredUsage& usage) {
  std::string row;
  row.reserve(128);
  append(row, usage.latest);
  append_text(row, usage.owner);
  for (const StoredClass& stored : usage.classes) {
    append_text(row, stored.name);
    append(row, stored.bytes);
    append(row, stored.objects);
    append(row, stored.upload_bytes);
    append(row, stored.begun);
    append(row, stored.ended);
  }
  return row;
}

Result<StoredUsage> decode_usage(std::string_view row) {
  StoredUsage usage;
  Fields fields(row);
  fields.next(usage.latest);
  fields.next(usage.owner);
  while (fields.more()) {
    StoredClass& stored = usage.classes.emplace_back();
    fields.next(stored.name);
    fields.next(stored.bytes);
    fields.next(stored.objects);
    fields.next(stored.upload_bytes);
    fields.next(stored.begun);
    fields.next(stored.ended);
  }
  if (!fields.whole()) return Error(Errc::corrupt, "the usage of a bucket is damaged");
  return usage;
}

BucketUsage shown_usage(BucketId bucket, std::string_view writer, const StoredUsage& usage) {
  BucketUsage out;
  out.set_bucket(bucket);
  out.set_owner(usage.owner);
  out.set_writer(writer.data(), writer.size());
  out.set_since_us(usage.latest);
  for (const StoredClass& stored : usage.classes) {
    const ByteMicros sum = stored.ended + ByteMicros{stored.bytes} * usage.latest - stored.begun;
    ClassUsage& shown = *out.add_classes();
    shown.set_storage_class(stored.name);
    shown.set_bytes(stored.bytes);
    shown.set_objects(stored.objects);
    shown.set_upload_bytes(stored.upload_bytes);
    shown.set_byte_us_high(static_cast<std::uint64_t>(sum >> 64));
    shown.set_byte_us_low(static_cast<std::uint64_t>(sum));
  }
  return out;
}

}  // namespace gabion::metadata
