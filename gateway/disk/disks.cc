// The routes that list and create disks, and those of a disk's settings.
#include <fmt/format.h>

#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/favorites/store.h"
#include "gateway/links/links.h"

namespace gabion::gateway::disk {
namespace {

json::object visible_disk_json(std::string_view name, std::string_view title, objects::Role role, bool is_home) {
  json::object out;
  out["name"] = name;
  if (!title.empty()) out["title"] = title;
  out["role"] = role_name(role);
  out["home"] = is_home;
  return out;
}

Outcome<std::optional<std::uint32_t>> history_days_in(const Fields& fields) {
  TRY(const auto days, fields.integer("history_days", kHistoryDaysMin, kHistoryDaysMax));
  return days ? std::optional(static_cast<std::uint32_t>(*days)) : std::nullopt;
}

task<Outcome<>> respond_with_settings(Request& request, objects::Retention retention) {
  const auto days_json = [](std::optional<std::uint32_t> days) { return days ? json::value(*days) : json::value(); };
  json::object body;
  body["history_days"] = days_json(retention.history_days);
  body["min_history_days"] = days_json(retention.min_history_days);
  co_return co_await request.respond(std::move(body));
}

task<bool> is_new_disk(const Service& service, const Request& request, const objects::VisibleDisk& disk) {
  if (disk.invited == 0) co_return false;
  favorites::Record wanted;
  wanted.set_bucket(disk.record.id());
  wanted.set_user(request.identity->id);
  wanted.set_opened_as(disk.name);
  const auto stored = co_await service.favorites.read(request.context, favorites::page_of(wanted));
  co_return stored ? stored->seen_joined() != disk.invited : stored.error().code == Errc::not_found;
}

}  // namespace

task<Outcome<>> list_disks(const Service& service, Request& request) {
  CO_TRY(const bool with_marks, request.flag("marks"));
  CO_TRY(const auto disks, co_await service.layer.disks.sign_in(request));
  json::object body;
  json::array& items = body["disks"].emplace_array();
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.identity->tenant);
  for (const objects::VisibleDisk& disk : disks) {
    json::object item = visible_disk_json(disk.name, disk.title, disk.role, disk.is_home);
    if (disk.share) {
      const iam::User* const owner = tenant ? tenant->user(disk.record.home_of()) : nullptr;
      item["shared"] = true;
      item["kind"] = disk.share->is_file ? "file" : "folder";
      item["from"] = owner != nullptr ? std::string_view(owner->name()) : objects::name_in_tenant(disk.record.name());
    }
    if (with_marks) {
      item["member"] = disk.is_member;
      item["personal"] = !disk.record.home_of().empty();
      item["new"] = co_await is_new_disk(service, request, disk);
      if (disk.share && !disk.whole_title.empty()) item["from_title"] = disk.whole_title;
      if (disk.share) item["node"] = objects::node_text(disk.share->node);
      name_person(item, "owner", tenant.get(), disk.record.home_of());
    }
    items.push_back(std::move(item));
  }
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> create_disk(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"name", "title", "history_days"}));
  CO_TRY(const std::string name, fields.required_text("name"));
  objects::NewDisk wanted;
  wanted.name = trim(name);
  CO_TRY(const auto title, fields.text("title"));
  wanted.title = title.value_or("");
  CO_TRY(wanted.history_days, history_days_in(fields));
  if (objects::is_valid_bucket_name(wanted.name)) request.disk = wanted.name;
  CO_CHECK(co_await service.layer.disks.create(request, wanted));
  json::object created = visible_disk_json(wanted.name, trim(wanted.title), objects::ROLE_MANAGER, false);
  co_return co_await request.respond(std::move(created), 201);
}

task<Outcome<>> get_settings(const Service& service, Request& request) {
  CO_TRY(const objects::Retention retention, co_await service.layer.disks.retention(request));
  co_return co_await respond_with_settings(request, retention);
}

task<Outcome<>> put_settings(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"title", "history_days", "min_history_days"}));
  CO_TRY(const auto title, fields.text("title"));
  objects::RetentionChange change;
  CO_TRY(change.history_days, history_days_in(fields));
  if (change.history_days) request.detail = fmt::format("history_days {}", *change.history_days);
  if (const json::value* const least = body.if_contains("min_history_days")) {
    change.min_history_days.emplace();
    if (!least->is_null()) {
      CO_TRY(const auto days, fields.integer("min_history_days", 0, kHistoryDaysMax));
      change.min_history_days->emplace(static_cast<std::uint32_t>(*days));
    }
    request.detail += fmt::format("{}min_history_days {}", request.detail.empty() ? "" : ", ", json::serialize(*least));
  }
  if (title) {
    const bool is_all = request.detail.empty();
    request.detail += is_all ? "title" : ", title";
    CO_CHECK(co_await service.layer.disks.set_title(request, *title));
    if (is_all) co_return co_await get_settings(service, request);
  }
  if (request.detail.empty()) co_return invalid("'title', 'history_days' or 'min_history_days' is required.");
  CO_TRY(const objects::Retention retention, co_await service.layer.disks.change_retention(request, change));
  co_return co_await respond_with_settings(request, retention);
}

}  // namespace gabion::gateway::disk
