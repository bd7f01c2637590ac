#include "server/admin/front/tenant_metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/digest.h"
#include "common/metrics.h"
#include "gateway/usage/stock.h"
#include "gateway/webdav/headers.h"
#include "server/admin/accounts/usage_documents.h"
#include "server/admin/front/permissions.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kMeteredTenantsMax = 10'000;  // with eight series each
constexpr Duration kScrapeTime = std::chrono::seconds(8);

struct TenantFigures {
  gateway::iam::TenantPtr tenant;
  std::uint64_t bytes = 0, objects = 0;
  gateway::usage::BucketTraffic traffic = {};
};

class TenantFamilies {
 public:
  explicit TenantFamilies(const std::vector<TenantFigures>& tenants) : tenants_(tenants) {}

  void begin(std::string_view name, std::string_view help, std::string_view type) {
    name_ = name;
    text += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
  }
  // One series for each tenant that has a value.
  void add(std::string_view label, std::optional<std::uint64_t> (*value)(const TenantFigures&)) {
    for (const TenantFigures& each : tenants_) {
      const auto number = value(each);
      if (number) text += fmt::format("{}{{tenant=\"{}\"{}}} {}\n", name_, label_value(each.tenant->name()), label, *number);
    }
  }

  std::string text;

 private:
  const std::vector<TenantFigures>& tenants_;
  std::string_view name_;
};

std::string tenant_series(const std::vector<TenantFigures>& tenants, bool has_storage, std::size_t omitted) {
  using Value = std::optional<std::uint64_t>;
  TenantFamilies out(tenants);
  if (has_storage) {
    out.begin("gabion_tenant_stored_bytes", "Size of the tenant's versions and upload parts in the whole cluster.", "gauge");
    out.add("", [](const TenantFigures& of) -> Value { return of.bytes; });
    out.begin("gabion_tenant_stored_objects", "Number of the tenant's versions in the whole cluster.", "gauge");
    out.add("", [](const TenantFigures& of) -> Value { return of.objects; });
  }
  out.begin("gabion_tenant_quota_bytes", "The tenant's quota on size, if it has one.", "gauge");
  out.add("", [](const TenantFigures& of) {
    const gateway::iam::Limits& limits = of.tenant->data().tenant.limits();
    return limits.has_bytes() ? Value(limits.bytes()) : std::nullopt;
  });
  out.begin("gabion_tenant_requests_total", "Requests that this node has metered for the tenant.", "counter");
  out.add(R"(,kind="read")", [](const TenantFigures& of) -> Value { return of.traffic.reads(); });
  out.add(R"(,kind="write")", [](const TenantFigures& of) -> Value { return of.traffic.writes(); });
  out.add(R"(,kind="delete")", [](const TenantFigures& of) -> Value { return of.traffic.deletes(); });
  out.begin("gabion_tenant_traffic_bytes_total", "Bytes that this node has metered for the tenant.", "counter");
  out.add(R"(,direction="in")", [](const TenantFigures& of) -> Value { return of.traffic.bytes_in(); });
  out.add(R"(,direction="out")", [](const TenantFigures& of) -> Value { return of.traffic.bytes_out(); });
  out.begin("gabion_tenants_omitted", "Tenants beyond the limit of this endpoint, which are those that store least.", "gauge");
  return out.text + fmt::format("gabion_tenants_omitted {}\n", omitted);
}

}  // namespace

bool TenantMetrics::is_allowed(const gateway::http::RequestHead& head) const {
  const auto sent = gateway::webdav::parse_basic(head.get("authorization"));
  const auto key = sent ? WithAdminKeys(needs_.directory, needs_.clock).find_admin_key(sent->user) : std::nullopt;
  return key && equal_in_constant_time(key->secret_key, sent->password) && key->expires_us != WallMicros{0} &&
         check_permission(*key->identity, doc::kGetUsage.method, doc::kGetUsage.path);
}

// While the storage cannot be read, its series are absent.
task<std::string> TenantMetrics::render(Context ctx) const {
  const auto stock = co_await gateway::usage::take_stock(needs_.metadata, ctx, needs_.clock.wall());
  auto traffic = needs_.meter.totals();
  std::map<std::string, TenantFigures> by_name;
  for (const auto& tenant : needs_.directory.tenants()) by_name[tenant->name()] = {tenant, 0, 0, traffic[tenant->name()]};
  for (const auto& bucket : (stock ? *stock : gateway::usage::StockPage::default_instance()).buckets()) {
    const auto found = by_name.find(bucket.tenant());
    if (found == by_name.end()) continue;
    for (const auto& stored : bucket.classes()) {
      found->second.bytes += stored.bytes();
      found->second.objects += stored.objects();
    }
  }
  std::vector<TenantFigures> tenants;
  tenants.reserve(by_name.size());
  for (auto& [name, figures] : by_name) tenants.push_back(std::move(figures));
  std::ranges::stable_sort(tenants, std::greater(), &TenantFigures::bytes);
  tenants.resize(std::min(tenants.size(), kMeteredTenantsMax));
  co_return tenant_series(tenants, stock.has_value(), by_name.size() - tenants.size());
}

task<void> TenantMetrics::handle(gateway::http::Exchange& exchange) {
  Context ctx = exchange.context();
  ctx.deadline = std::min(ctx.deadline, needs_.clock.now() + kScrapeTime);
  exchange.set_header("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
  const auto confirmed = co_await confirm_admin_keys(needs_.directory, ctx);
  int status = 200;
  std::string body;
  if (!confirmed) {
    status = 503;
    body = confirmed.error().message + "\n";
  } else if (!is_allowed(exchange.head())) {
    status = 401;
    body = "send an admin key with the permission 'usage' by HTTP Basic authentication\n";
    exchange.set_header("WWW-Authenticate", R"(Basic realm="Gabion admin key")");
  } else {
    body = co_await run_on(needs_.executor, render(ctx));
  }
  (void)co_await exchange.respond(status, std::move(body));
}

}  // namespace gabion::serve
