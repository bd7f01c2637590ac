#include "gateway/console/pages.h"

#include <fmt/format.h>

#include "common/markup.h"
#include "common/text.h"

namespace gabion::gateway::console {
namespace {

// A basket of stones.
constexpr std::string_view kMark =
    R"(<svg class="mark" viewBox="0 0 24 24" aria-hidden="true"><rect x="2" y="13" width="9" height="8" rx="2.5"/>)"
    R"(<rect x="13" y="11" width="9" height="10" rx="2.5"/><rect x="2" y="3" width="11" height="8" rx="2.5"/>)"
    R"(<rect x="15" y="3" width="7" height="6" rx="2.5"/></svg>)";

std::string page_of(std::string_view title, std::string_view header, std::string_view content) {
  return fmt::format(R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>{} · Gabion</title>
<meta name="viewport" content="width=device-width, initial-scale=1"><meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,"><link rel="stylesheet" href="/console/style.css"></head>
<body>{}<main>{}</main></body></html>
)",
                     escape_markup(title), header, content);
}

std::string header_of(const Frame& frame) {
  return fmt::format(R"(<header><a class="brand" href="/console">{}Gabion</a><nav><span class="who"><b>{}</b> in {}</span>)"
                     R"(<a href="/console/password">Password</a><form method="post" action="/console/sign-out">)"
                     R"(<input type="hidden" name="key" value="{}"><button class="quiet">Sign out</button></form></nav>)"
                     "</header>",
                     kMark, escape_markup(frame.user), escape_markup(frame.tenant), escape_markup(frame.form_key));
}

std::string problem_of(std::string_view problem) {
  return problem.empty() ? std::string() : fmt::format(R"(<p class="problem" role="alert">{}</p>)", escape_markup(problem));
}

std::string field_of(std::string_view label, std::string_view name, std::string_view attributes) {
  return fmt::format(R"(<label>{}<input name="{}" {}></label>)", label, name, attributes);
}

std::string day_of(WallMicros at) { return at == 0 ? "never" : iso_date(at).substr(0, 10); }

std::string cell(std::string_view label, std::string_view value, std::string_view kind = "") {
  return fmt::format(R"(<td data-label="{}" class="{}">{}</td>)", label, kind, escape_markup(value));
}

std::string number_text(const std::optional<std::uint64_t>& number) {
  if (!number) return "–";
  std::string digits = std::to_string(*number);
  for (std::size_t at = digits.size(); at > 3;) digits.insert(at -= 3, "\u202f");  // narrow spaces
  return digits;
}

std::string buckets_section(const Overview& overview) {
  std::string out = "<section><h2>Buckets</h2>";
  if (!overview.buckets) return out + R"(<p class="none">You may not list the buckets of this tenant.</p></section>)";
  if (overview.buckets->empty()) return out + R"(<p class="none">There are none yet.</p></section>)";
  out += R"(<table><thead><tr><th>Name</th><th class="number">Objects</th><th class="number">Stored</th>)"
         "<th>Created</th></tr></thead><tbody>";
  for (const BucketRow& bucket : *overview.buckets) {
    out += "<tr>" + cell("Name", bucket.name, "name") + cell("Objects", number_text(bucket.objects), "number") +
           cell("Stored", bucket.bytes ? format_size(*bucket.bytes) : "–", "number") +
           cell("Created", day_of(bucket.created)) + "</tr>";
  }
  out += "</tbody></table>";
  if (overview.more_buckets) out += R"(<p class="none">There are more than these.</p>)";
  return out + "</section>";
}

std::string keys_section(const Overview& overview) {
  std::string out = "<section><h2>Your access keys</h2>";
  if (!overview.keys) return out + R"(<p class="none">You may not list them.</p></section>)";
  if (overview.keys->empty()) return out + R"(<p class="none">You have none.</p></section>)";
  out += "<table><thead><tr><th>Access key</th><th>State</th><th>Created</th><th>Last used</th></tr></thead><tbody>";
  for (const KeyRow& key : *overview.keys) {
    out += "<tr>" + cell("Access key", key.description.empty() ? key.id : key.id + " · " + key.description, "code") +
           cell("State", key.enabled ? "enabled" : "disabled", key.enabled ? "good" : "off") +
           cell("Created", day_of(key.created)) + cell("Last used", day_of(key.used)) + "</tr>";
  }
  return out + "</tbody></table></section>";
}

std::string tile(std::string_view label, std::string_view value) {
  return fmt::format(R"(<div class="tile"><span>{}</span><b>{}</b></div>)", label, escape_markup(value));
}

std::string tiles_of(const Overview& overview) {
  std::uint64_t bytes = 0, objects = 0;
  bool known = overview.buckets.has_value();
  if (known) {
    for (const BucketRow& bucket : *overview.buckets) {
      bytes += bucket.bytes.value_or(0);
      objects += bucket.objects.value_or(0);
      known = known && bucket.bytes;
    }
  }
  const std::string count = overview.buckets ? number_text(overview.buckets->size()) : "–";
  return R"(<div class="tiles">)" + tile("Stored", known ? format_size(bytes) : "–") +
         tile("Objects", known ? number_text(objects) : "–") + tile("Buckets", overview.more_buckets ? count + "+" : count) +
         tile("MFA device", overview.second_factor ? "shown" : "none") + "</div>";
}

}  // namespace

std::string sign_in_page(std::string_view tenant, std::string_view user, std::string_view problem) {
  const auto value = [](std::string_view text) { return fmt::format(R"(value="{}" required)", escape_markup(text)); };
  return page_of("Sign in", "",
                 fmt::format(R"(<form class="card" method="post" action="/console/sign-in"><h1>{}Gabion</h1>{}{}{}{}{})"
                             R"(<button>Sign in</button></form>)",
                             kMark, problem_of(problem),
                             field_of("Tenant", "tenant", value(tenant) + R"( autocomplete="organization")"),
                             field_of("User", "user", value(user) + R"( autocomplete="username" autofocus)"),
                             field_of("Password", "password", R"(type="password" required autocomplete="current-password")"),
                             field_of("Code <small>from your MFA device, if you have one</small>", "code",
                                      R"(inputmode="numeric" pattern="[0-9]{6}" autocomplete="one-time-code")")));
}

std::string overview_page(const Frame& frame, const Overview& overview) {
  const std::string identity =
      fmt::format(R"(<p class="arn"><code>{}</code></p><p class="none">Signed in until {} UTC.</p>)", escape_markup(overview.arn),
                  iso_date(overview.until).substr(11, 5));
  return page_of("Overview", header_of(frame),
                 tiles_of(overview) + buckets_section(overview) + keys_section(overview) + "<footer>" + identity + "</footer>");
}

std::string password_page(const Frame& frame, bool must, std::string_view problem) {
  const std::string_view why = must ? R"(<p>Please choose a new password to continue.</p>)" : "";
  return page_of("Password", header_of(frame),
                 fmt::format(R"(<form class="card" method="post" action="/console/password"><h1>New password</h1>{}{}{}{}{})"
                             R"(<input type="hidden" name="key" value="{}"><button>Change it</button></form>)",
                             why, problem_of(problem),
                             field_of("Old password", "old",
                                      R"(type="password" required autofocus autocomplete="current-password")"),
                             field_of("New password", "new", R"(type="password" required autocomplete="new-password")"),
                             field_of("Repeat new password", "again", R"(type="password" required autocomplete="new-password")"),
                             escape_markup(frame.form_key)));
}

std::string message_page(std::string_view title, std::string_view text) {
  return page_of(title, "",
                 fmt::format(R"(<div class="card"><h1>{}{}</h1><p>{}</p><p><a href="/console">To the console</a></p></div>)",
                             kMark, escape_markup(title), escape_markup(text)));
}

std::string_view style_sheet() {
  return R"(:root { color-scheme: light dark; --ground: #f5f4f1; --card: #fff; --ink: #24211c; --soft: #6d675d; --line: #e3dfd7;
  --accent: #9a4a1c; --on-accent: #fff; --good: #2c6e49; --bad: #a32a1f; --bad-ground: #fbeae7; }
@media (prefers-color-scheme: dark) { :root { --ground: #191714; --card: #23201c; --ink: #ece7de; --soft: #a39b8d;
  --line: #38332c; --accent: #e39a66; --on-accent: #21160e; --good: #7cc79c; --bad: #f0998e; --bad-ground: #3a211d; } }
* { box-sizing: border-box; }
body { margin: 0; min-height: 100vh; background: var(--ground); color: var(--ink); font: 16px/1.5 system-ui, sans-serif; }
a { color: var(--accent); }
main { max-width: 60rem; margin: 0 auto; padding: 1.5rem 1rem 3rem; }
header { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: .5rem 1.5rem;
  padding: .75rem max(1rem, calc(50vw - 29rem)); background: var(--card); border-bottom: 1px solid var(--line); }
nav { display: flex; flex-wrap: wrap; align-items: center; gap: .25rem 1.25rem; font-size: .9375rem; }
nav form { margin: 0; }
.brand { display: flex; align-items: center; font-weight: 650; font-size: 1.125rem; color: inherit; text-decoration: none; }
.mark { width: 1.35em; height: 1.35em; margin-right: .5em; fill: var(--accent); vertical-align: -.25em; flex: none; }
.who, .none, footer, small { color: var(--soft); }
h1 { font-size: 1.375rem; margin: 0 0 .5rem; }
h2 { font-size: 1rem; margin: 0 0 .75rem; }
section, .card, .tile { background: var(--card); border: 1px solid var(--line); border-radius: .75rem; }
section { padding: 1.25rem; margin-top: 1rem; }
.tiles { display: grid; grid-template-columns: repeat(auto-fit, minmax(9rem, 1fr)); gap: 1rem; }
.tile { padding: 1rem 1.25rem; }
.tile span { display: block; color: var(--soft); font-size: .875rem; }
.tile b { font-size: 1.375rem; font-weight: 600; font-variant-numeric: tabular-nums; }
table { width: 100%; border-collapse: collapse; }
th { text-align: left; font-size: .8125rem; font-weight: 500; color: var(--soft); padding: 0 .75rem .5rem 0; }
td { border-top: 1px solid var(--line); padding: .625rem .75rem .625rem 0; overflow-wrap: anywhere; }
th:last-child, td:last-child { padding-right: 0; }
.number { text-align: right; font-variant-numeric: tabular-nums; white-space: nowrap; padding-right: 2rem; }
.name { font-weight: 550; }
.code, code { font-family: ui-monospace, monospace; font-size: .875rem; }
.good { color: var(--good); }
.off { color: var(--soft); }
.none { margin: 0; }
footer { margin-top: 1.5rem; font-size: .875rem; }
.arn { margin: 0; overflow-wrap: anywhere; }
.card { max-width: 24rem; margin: 8vh auto 0; padding: 2rem; display: grid; gap: 1rem; }
.card p { margin: 0; }
label { display: grid; gap: .3rem; font-size: .9375rem; font-weight: 500; }
small { font-weight: 400; }
input { font: inherit; color: inherit; background: var(--ground); border: 1px solid var(--line); border-radius: .5rem;
  padding: .55rem .75rem; width: 100%; }
button { font: inherit; font-weight: 600; color: var(--on-accent); background: var(--accent); border: 0; border-radius: .5rem;
  padding: .65rem 1rem; cursor: pointer; }
button:hover { filter: brightness(1.08); }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; }
.quiet { background: none; color: var(--accent); padding: .25rem 0; font-weight: 400; text-decoration: underline; }
.problem { color: var(--bad); background: var(--bad-ground); border-radius: .5rem; padding: .6rem .75rem; }
@media (max-width: 36rem) {
  .card { margin-top: 0; padding: 1.25rem; }
  thead { display: none; }
  tr { display: block; border-top: 1px solid var(--line); padding: .5rem 0; }
  td { display: flex; justify-content: space-between; gap: 1rem; border: 0; padding: .2rem 0; text-align: right; }
  td::before { content: attr(data-label); color: var(--soft); font: 400 .875rem/1.7 system-ui, sans-serif; flex: none; }
}
)";
}

}  // namespace gabion::gateway::console
