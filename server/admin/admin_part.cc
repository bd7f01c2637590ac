#include "server/admin/admin_part.h"

#include "server/admin/cluster_view.h"

namespace gabion::serve {

void AdminParts::add(AdminPart& part) {
  const std::lock_guard lock(mutex_);
  parts_.push_back(&part);
}

std::vector<AdminPart*> AdminParts::all() const {
  const std::lock_guard lock(mutex_);
  return parts_;
}

AdminPart* AdminParts::serving(std::string_view path) const {
  for (AdminPart* part : all()) {
    if (part->serves(path)) return part;
  }
  return nullptr;
}

task<void> AdminParts::report(Context ctx, ClusterView& view) const {
  for (AdminPart* part : all()) {
    const auto reported = co_await part->report(ctx, view);
    if (reported) continue;
    view.reported.push_back({Health::warn, "STATUS_INCOMPLETE",
                             "a part of the status cannot be read: " + reported.error().message, "", "", Ends::by_itself});
  }
}

task<Result<boost::json::object>> AdminParts::receipt_members(Context ctx, const gateway::data::Destruction& what) const {
  boost::json::object members;
  for (AdminPart* part : all()) CO_CHECK(co_await part->add_to_receipt(ctx, what, members));
  co_return members;
}

task<Result<bool>> AdminParts::acknowledge(Context ctx, std::string code) const {
  bool any = false;
  for (AdminPart* part : all()) {
    CO_TRY(const bool ended, co_await part->acknowledge(ctx, code));
    any = any || ended;
  }
  co_return any;
}

task<Result<void>> AdminParts::reseal(Context ctx) const {
  for (AdminPart* part : all()) CO_CHECK(co_await part->reseal(ctx));
  co_return Result<void>();
}

}  // namespace gabion::serve
