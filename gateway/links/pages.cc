#include "gateway/links/pages.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"
#include "gateway/links/names.h"

namespace gabion::gateway::links {
namespace {

constexpr std::string_view kPageStyle = R"css(
:root { color-scheme: light dark; --back: #f3f4f6; --card: #fff; --text: #1b1f24; --faint: #59616c; --line: #dde1e6;
  --accent: #1a5fb4; --on-accent: #fff; --bad: #b3261e; --good: #1b6e37 }
@media (prefers-color-scheme: dark) { :root { --back: #14171b; --card: #1e2228; --text: #e6e8eb; --faint: #a0a8b3;
  --line: #343a43; --accent: #82b3f5; --on-accent: #10223b; --bad: #ff9c94; --good: #7fd69b } }
* { box-sizing: border-box }
body { margin: 0; padding: 6vh 1rem; background: var(--back); color: var(--text); font: 1rem/1.5 system-ui, sans-serif }
main { max-width: 54rem; margin: auto; padding: 1.5rem; background: var(--card); border: 1px solid var(--line);
  border-radius: .6rem; overflow-wrap: anywhere }
main.narrow { max-width: 30rem }
header { display: flex; flex-wrap: wrap; gap: .75rem 1.5rem; align-items: center; justify-content: space-between }
h1 { margin: 0; font-size: 1.35rem }
a { color: var(--accent) }
nav, footer, .faint, th { color: var(--faint); font-size: .9rem; font-weight: normal }
nav { margin-bottom: .5rem }
footer { margin-top: 1rem; text-align: center }
.button { display: inline-block; padding: .5rem 1.1rem; border: 0; border-radius: .4rem; background: var(--accent);
  color: var(--on-accent); font: inherit; text-decoration: none; cursor: pointer }
label { display: block; margin-top: 1rem }
input { display: block; width: 100%; margin: .3rem 0 1rem; padding: .6rem; border: 1px solid var(--faint); border-radius: .4rem;
  background: none; color: inherit; font: inherit }
input[type=file] { padding: 1.5rem 1rem; border-style: dashed }
table { width: 100%; margin-top: 1rem; border-collapse: collapse }
th, td { padding: .55rem .5rem; border-bottom: 1px solid var(--line); text-align: right; white-space: nowrap }
th:first-child, td:first-child { width: 100%; padding-left: 0; text-align: left; white-space: normal }
td a { text-decoration: none }
td a:hover { text-decoration: underline }
.folder { font-weight: 600 }
.bad { color: var(--bad) }
.good { color: var(--good) }
img, video, audio { display: block; max-width: 100%; max-height: 75vh; margin: 1rem auto 0 }
@media (max-width: 40rem) { .time { display: none } main { padding: 1rem } }
)css";

std::string shown(std::string_view name) { return fmt::format("<bdi>{}</bdi>", escape_markup(readable_name(name))); }

// "2026-03-01 12:00 UTC"
std::string shown_time(WallMicros at) { return iso_date(at).substr(0, 16).replace(10, 1, " ") + " UTC"; }

std::string shown_mtime(const SharedItem& item) {
  return item.mtime_ns > 0 ? shown_time(static_cast<WallMicros>(item.mtime_ns / 1000)) : "";
}

// For an attribute. `route` is empty or begins with a slash.
std::string item_url(const PageFrame& frame, std::string_view route, std::string_view path) {
  return fmt::format("{}{}?path={}", escape_markup(frame.base), route, percent_encode(path, Slash::keep));
}

std::string button(std::string_view url, std::string_view label) {
  return fmt::format(R"(<a class="button" href="{}" rel="nofollow">{}</a>)", url, label);
}

std::string document(std::string_view title, bool is_narrow, std::string_view content, std::string_view footer = {}) {
  return fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<link rel=\"icon\" href=\"data:,\">\n"
      "<title>{}</title>\n<style>{}</style>\n<main{}>\n{}\n</main>\n<footer>{}</footer>\n</html>\n",
      escape_markup(readable_name(title)), kPageStyle, is_narrow ? " class=\"narrow\"" : "", content, footer);
}

std::string terms_of(const PageFrame& frame) {
  std::string out = frame.expires ? fmt::format("This link expires on {}. ", shown_time(*frame.expires)) : "";
  if (frame.downloads_left) out += count_of(*frame.downloads_left, "download is", "downloads are") + " left.";
  return out;
}

// The folders above an item, its name, and what can be done with it.
std::string heading(const PageFrame& frame, const SharedItem& item, std::string_view actions) {
  std::string out;
  if (!item.path.empty()) {
    out = fmt::format(R"(<nav aria-label="Folders"><a href="{}">{}</a> /)", escape_markup(frame.base), shown(frame.name));
    const std::string_view path = item.path;
    for (std::size_t from = 0, end = path.find('/'); end < path.size() - 1; from = end + 1, end = path.find('/', from)) {
      out += fmt::format(R"( <a href="{}">{}</a> /)", item_url(frame, "", path.substr(0, end + 1)),
                         shown(path.substr(from, end - from)));
    }
    out += "</nav>\n";
  }
  return out + fmt::format("<header><h1>{}</h1>{}</header>\n", shown(item.name), actions);
}

// Only a link for viewing embeds content: with any other, that would count as a download.
std::string preview_of(const PageFrame& frame, const SharedItem& file) {
  const std::string_view type = preview_type(file.name);
  if (type.empty())
    return frame.can_download ? "" : "<p>This link is for viewing only, and this type of file cannot be shown.</p>";
  const std::string url = item_url(frame, "/content", file.path) + "&amp;inline=true";
  const std::string_view family = type.substr(0, type.find('/'));
  const bool plays = family == "video" || family == "audio";
  if (frame.can_download) return plays ? "" : fmt::format(R"(<p><a href="{}" rel="nofollow">Open in the browser</a></p>)", url);
  if (plays) return fmt::format(R"(<{0} controls controlslist="nodownload" preload="metadata" src="{1}"></{0}>)", family, url);
  if (family == "image") return fmt::format(R"(<img src="{}" alt="{}">)", url, escape_markup(readable_name(file.name)));
  return fmt::format("<p>{}</p>", button(url, "Open"));
}

std::string row_of(const PageFrame& frame, const SharedItem& item) {
  std::string download;
  if (frame.can_download && !item.is_folder) {
    download = fmt::format(R"(<a href="{}" rel="nofollow">Download</a>)", item_url(frame, "/content", item.path));
  }
  return fmt::format(R"(<tr><td><a{} href="{}">{}{}</a><td class="faint">{}<td class="faint time">{}<td>{})"
                     "\n",
                     item.is_folder ? " class=\"folder\"" : "", item_url(frame, "", item.path), shown(item.name),
                     item.is_folder ? "/" : "", item.is_folder ? "" : format_size(item.size), shown_mtime(item), download);
}

}  // namespace

std::string count_of(std::uint64_t count, std::string_view one, std::string_view several) {
  return fmt::format("{} {}", count, count == 1 ? one : several);
}

std::string code_page(std::string_view base, std::string_view problem) {
  const std::string alert = problem.empty() ? "" : fmt::format(R"(<p class="bad" role="alert">{}</p>)", escape_markup(problem));
  return document("Access code needed", true,
                  fmt::format(R"(<h1>This link needs an access code</h1>{}
<form method="post" action="{}"><label for="code">Access code</label>
<input id="code" name="code" required autofocus autocomplete="off" autocapitalize="off" spellcheck="false">
<button class="button">Open</button></form>)",
                              alert, escape_markup(base)));
}

std::string error_page(std::string_view base, std::string_view message) {
  const std::string_view title = base.empty() ? "This link is not available" : "That did not work";
  const std::string back = base.empty() ? "" : fmt::format(R"(<p><a href="{}">Back</a></p>)", escape_markup(base));
  return document(title, true, fmt::format("<h1>{}</h1>\n<p>{}</p>{}", title, escape_markup(message), back));
}

std::string file_page(const PageFrame& frame, const SharedItem& file) {
  const std::string download = frame.can_download ? button(item_url(frame, "/content", file.path), "Download") : "";
  const std::string facts = fmt::format(R"(<div class="faint">{}{}{}</div>)", format_size(file.size),
                                        file.mtime_ns > 0 ? ", modified " : "", shown_mtime(file));
  return document(file.name, false, heading(frame, file, download) + facts + preview_of(frame, file), terms_of(frame));
}

std::string folder_page(const PageFrame& frame, const SharedItem& folder, std::vector<SharedItem> children,
                        std::string_view next) {
  std::string content =
      heading(frame, folder, frame.can_download ? button(item_url(frame, "/zip", folder.path), "Download as zip") : "");
  if (!children.empty()) {
    std::ranges::stable_partition(children, &SharedItem::is_folder);
    content += "<table>\n<tr><th>Name<th>Size<th class=\"time\">Modified<td>\n";
    for (const SharedItem& child : children) content += row_of(frame, child);
    content += "</table>";
  } else if (next.empty()) {
    content += R"(<p class="faint">There are no files here.</p>)";
  }
  if (!next.empty()) {
    content += fmt::format(R"(<p><a href="{}&amp;page={}">Next page</a></p>)", item_url(frame, "", folder.path),
                           percent_encode(next, Slash::encode));
  }
  return document(folder.name, false, content, terms_of(frame));
}

std::string upload_page(const PageFrame& frame, std::uint64_t files_left, std::uint64_t bytes_left, std::uint64_t uploaded) {
  std::string content = fmt::format("<h1>Upload files to {}</h1>\n", shown(frame.name));
  if (uploaded != 0) {
    content += fmt::format(R"(<p class="good" role="status">{} uploaded.</p>)", count_of(uploaded, "file was", "files were"));
  }
  if (files_left == 0 || bytes_left == 0) {
    content += "<p>This link accepts no more files.</p>";
  } else {
    content +=
        fmt::format(R"(<p class="faint">This link accepts {}, with {} in all. Its visitors cannot see or change any files.</p>
<form method="post" action="{}" enctype="multipart/form-data"><label for="files">Files</label>
<input id="files" name="files" type="file" multiple required>
<button class="button">Upload</button></form>)",
                    count_of(files_left, "more file", "more files"), format_size(bytes_left), escape_markup(frame.base));
  }
  return document("Upload files to " + frame.name, true, content, terms_of(frame));
}

}  // namespace gabion::gateway::links
