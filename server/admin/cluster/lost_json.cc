#include "server/admin/cluster/lost_json.h"

#include <map>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/names.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

using gateway::data::LostObject;

doc::Damage damage_name(gateway::data::Damage damage) {
  switch (damage) {
    case gateway::data::DAMAGE_UNAVAILABLE: return doc::Damage::unavailable;
    case gateway::data::DAMAGE_MISMATCH: return doc::Damage::mismatch;
    case gateway::data::DAMAGE_SUSPECT: return doc::Damage::suspect;
    default: return doc::Damage::corrupt;
  }
}

doc::LostObject lost_object_json(const LostObject& lost) {
  doc::LostObject out;
  out.tenant = lost.tenant();
  out.bucket = gateway::objects::parse_bucket_name(lost.bucket(), {}).bucket;
  out.key = lost.key();
  out.version = lost.version_text();
  out.bytes = lost.size();
  out.state = damage_name(lost.damage());
  out.reason = lost.reason();
  out.found = doc::Time{lost.found_us()};
  return out;
}

}  // namespace

task<Result<boost::json::object>> lost_objects_page(metadata::RecordFollower& records, Context ctx, std::string cursor) {
  const auto after = hex_decode(cursor);
  if (!after) co_return Error(Errc::invalid, "the cursor must be \"next\" of the previous page");
  CO_TRY(const auto all, co_await records.read<LostObject>(ctx, std::string(gateway::data::kLostRecords)));
  CO_TRY(const std::size_t overflows, co_await records.count(ctx, std::string(gateway::data::kLostOverflowRecord)));
  std::map<std::string, const LostObject*> sorted;
  for (const auto& entry : all) {
    const LostObject& lost = entry.value;
    sorted.emplace(lost.tenant() + '\0' + lost.bucket() + '\0' + lost.key() + '\0' + lost.version_id(), &lost);
  }
  std::vector<doc::LostObject> items;
  auto next = sorted.upper_bound(*after);
  for (; next != sorted.end() && items.size() < kLostObjectsPerPage; ++next) items.push_back(lost_object_json(*next->second));
  doc::LostObjectList out;
  out.items = std::move(items);
  out.complete = overflows == 0;
  if (next != sorted.end()) out.next = hex_encode(as_bytes(std::prev(next)->first));
  co_return doc::write(out);
}

}  // namespace gabion::serve
