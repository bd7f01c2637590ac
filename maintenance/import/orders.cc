// What operators ask of Imports.
#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "gateway/iam/directory.h"
#include "gateway/objects/names.h"
#include "maintenance/import/imports.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::importer {
namespace {

constexpr std::size_t kOrderedBucketsMax = 1000;

Result<void> add_buckets(Order& order, const Order& earlier) {
  std::set<std::string> names(order.buckets().begin(), order.buckets().end());
  if (earlier.serial() != 0 && earlier.buckets().empty()) names.clear();
  if (!names.empty()) names.insert(earlier.buckets().begin(), earlier.buckets().end());
  if (names.size() > kOrderedBucketsMax) {
    return Error(Errc::too_large, fmt::format("an import names at most {} buckets; name none to import all", kOrderedBucketsMax));
  }
  order.mutable_buckets()->Assign(names.begin(), names.end());
  return {};
}

}  // namespace

std::vector<remotes::Place> places_of(const Order& order) {
  std::vector<remotes::Place> out;
  for (const std::string& bucket : order.buckets()) out.push_back(remotes::import_place(order.remote(), bucket, order.tenant()));
  if (out.empty()) out.push_back(remotes::import_place(order.remote(), {}, order.tenant()));
  return out;
}

task<Result<std::vector<Import>>> Imports::list(Context ctx) {
  CO_TRY(auto orders, co_await records_.read<Order>(ctx, std::string(kOrderRecords)));
  std::vector<Import> imports;
  if (orders.empty()) co_return imports;
  CO_TRY(auto progresses, co_await records_.read<Progress>(ctx, std::string(kProgressRecords)));
  for (auto& order : orders) {
    Import& import = imports.emplace_back();
    import.order = std::move(order.value);
    import.order_revision = order.revision;
    for (auto& progress : progresses) {
      if (progress.key.substr(kProgressRecords.size()) != import.order.remote()) continue;
      import.progress_revision = progress.revision;
      if (progress.value.started_us() == import.order.started_us()) import.progress = std::move(progress.value);
    }
  }
  co_return imports;
}

task<Result<Import>> Imports::find(Context ctx, std::string remote) {
  CO_TRY(auto imports, co_await list(ctx));
  for (Import& import : imports) {
    if (import.order.remote() == remote) co_return std::move(import);
  }
  co_return Error(Errc::not_found, fmt::format("there is no import from '{}'", remote));
}

task<Result<Import>> Imports::write(Context ctx, Import import) {
  import.order.set_serial(import.order.serial() + 1);
  std::string key = std::string(kOrderRecords) + import.order.remote();
  CO_CHECK(co_await records_.replace(ctx, std::move(key), import.order_revision, import.order.SerializeAsString()));
  wake();
  co_return import;
}

task<Result<void>> Imports::check_source(Context ctx, const Order& order) {
  CO_TRY(const auto source, co_await remotes_.client(ctx, order.remote()));
  if (order.buckets().empty()) {
    const auto listed = co_await source->list_buckets();
    if (!listed) co_return listed.error().within("the source's buckets cannot be listed").as(Errc::conflict);
  }
  s3client::ListOptions options;
  options.limit = 1;
  for (const std::string& name : order.buckets()) {
    if (!gateway::objects::is_valid_bucket_name(name))
      co_return Error(Errc::invalid, fmt::format("'{}' is no bucket name", name));
    const auto listed = co_await source->list_objects(name, options);
    if (listed) continue;
    const Errc code = listed.error().code == Errc::not_found ? Errc::not_found : Errc::conflict;
    co_return listed.error().within(fmt::format("the source's bucket '{}' cannot be listed", name)).as(code);
  }
  const std::vector<remotes::Place> places = places_of(order);
  for (const remotes::Place& place : places) CO_CHECK(co_await remotes_.places().admit(ctx, place, {}));
  co_return Result<void>();
}

task<Result<Import>> Imports::begin(Context ctx, Order wanted) {
  CO_CHECK(co_await services_.accounts.catch_up(ctx));
  if (!services_.accounts.has_tenant(wanted.tenant())) {
    co_return Error(Errc::not_found, fmt::format("there is no tenant '{}'", wanted.tenant()));
  }
  CO_CHECK(co_await check_source(ctx, wanted));
  auto found = co_await find(ctx, wanted.remote());
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  Import import = found ? *std::move(found) : Import();
  const bool goes_on = import.order_revision != 0 && !import.is_finished();
  if (goes_on && import.order.tenant() != wanted.tenant()) {
    co_return Error(Errc::conflict, fmt::format("'{}' is being imported into the tenant '{}': finish or cancel that first",
                                                wanted.remote(), import.order.tenant()));
  }
  CO_CHECK(add_buckets(wanted, goes_on ? import.order : Order::default_instance()));
  wanted.set_started_us(goes_on ? import.order.started_us() : services_.clock.wall());
  if (import.order.tenant() == wanted.tenant()) wanted.set_accounts_note(import.order.accounts_note());
  wanted.set_serial(import.order.serial());
  if (!goes_on) import.progress.Clear();
  import.order = std::move(wanted);
  co_return co_await write(ctx, std::move(import));
}

task<Result<Import>> Imports::order_step(Context ctx, Order wanted) {
  CO_TRY(Import import, co_await find(ctx, wanted.remote()));
  Order& order = import.order;
  if (wanted.step() == STEP_FINISH && import.is_finished()) co_return import;
  if (wanted.step() == STEP_VERIFY && import.is_busy() && order.step() != STEP_VERIFY) {
    co_return Error(Errc::conflict, "the import is still copying: wait for it with `gabion admin import status --wait`");
  }
  CO_CHECK(co_await remotes_.find(ctx, order.remote()));
  order.set_was_finished(import.is_finished());
  order.set_step(wanted.step());
  order.set_reads_content(wanted.reads_content());
  order.set_skips_attributes(wanted.skips_attributes());
  if (wanted.step() == STEP_FINISH) order.clear_follow_seconds();
  co_return co_await write(ctx, std::move(import));
}

task<Result<void>> Imports::note_accounts(Context ctx, std::string remote, std::string text) {
  CO_TRY(Import import, co_await find(ctx, remote));
  import.order.set_accounts_note(text.substr(0, 1 * KiB));
  co_return co_await records_.replace(ctx, std::string(kOrderRecords) + remote, import.order_revision,
                                      import.order.SerializeAsString());
}

task<Result<Import>> Imports::cancel(Context ctx, std::string remote) {
  CO_TRY(Import import, co_await find(ctx, remote));
  CO_CHECK(co_await records_.erase(ctx, std::string(kOrderRecords) + remote, import.order_revision));
  CO_CHECK(co_await records_.erase(ctx, std::string(kProgressRecords) + remote, import.progress_revision));
  wake();
  co_return import;
}

}  // namespace gabion::importer
