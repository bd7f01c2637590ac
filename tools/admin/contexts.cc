#include "tools/admin/contexts.h"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/disk/disk.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "tools/admin/query_answer.h"

namespace gabion::admin {
namespace {

constexpr std::size_t kContextsBytesMax = 1 * MiB;
constexpr const char* kContextsName = "contexts.json";

// Empty if the user has no home.
std::filesystem::path contexts_folder() {
  const char *config = std::getenv("XDG_CONFIG_HOME"), *home = std::getenv("HOME");
  if (config != nullptr && *config == '/') return std::filesystem::path(config) / "gabion";
  return home != nullptr && *home != '\0' ? std::filesystem::path(home) / ".config/gabion" : std::filesystem::path();
}

// {"current": NAME, "contexts": {NAME: {...}}}
Result<boost::json::object> read_contexts() {
  const std::string path = contexts_folder() / kContextsName;
  std::error_code ignored;
  if (contexts_folder().empty() || !std::filesystem::exists(path, ignored)) return boost::json::object();
  TRY(const std::string text, read_text_file(path, kContextsBytesMax));
  boost::system::error_code code;
  auto parsed = boost::json::parse(text, code);
  if (code || !parsed.is_object()) return Error(Errc::invalid, path + " is not a JSON object; correct or delete it");
  return std::move(parsed.get_object());
}

Result<void> edit_contexts(const std::function<Result<void>(boost::json::object& file)>& edit) {
  const std::filesystem::path folder = contexts_folder();
  if (folder.empty()) return Error(Errc::invalid, "contexts need HOME or XDG_CONFIG_HOME");
  std::error_code code;
  std::filesystem::create_directories(folder, code);
  if (code) return errno_error(code.value(), "cannot create", folder.string());
  TRY(const auto disk, PosixDisk::open_root(folder));
  TRY_OK(disk->lock("contexts.lock"));
  TRY(boost::json::object file, read_contexts());
  if (!file["contexts"].is_object()) file["contexts"].emplace_object();
  TRY_OK(edit(file));
  return replace_file(*disk, kContextsName, boost::json::serialize(file) + "\n");
}

Result<void> check_context_exists(const boost::json::object& file, const std::string& name) {
  std::vector<std::string> names;
  for (const auto& member : object_of(file, "contexts")) {
    if (std::string_view(member.key()) == name) return {};
    names.emplace_back(member.key());
  }
  const std::string nearest = nearest_word(name, names);
  return Error(Errc::not_found,
               fmt::format("there is no context '{}'; {}", name,
                           nearest.empty() ? "see: gabion admin context ls" : "did you mean '" + nearest + "'?"));
}

int context_outcome(Session& session, const Result<void>& done) {
  if (done) return static_cast<int>(Exit::ok);
  return session.fail(done.error().code == Errc::not_found ? Exit::not_found : Exit::usage, done.error().message);
}

}  // namespace

Result<std::optional<NamedContext>> find_context(const std::string& name) {
  TRY(const boost::json::object file, read_contexts());
  NamedContext found;
  found.name = name.empty() ? text_of(file, "current") : name;
  if (found.name.empty()) return std::optional<NamedContext>();
  TRY_OK(check_context_exists(file, found.name));
  const boost::json::object& stored = object_of(object_of(file, "contexts"), found.name);
  found.endpoint = text_of(stored, "endpoint");
  found.access_key = text_of(stored, "accessKey");
  found.secret_key = text_of(stored, "secretKey");
  found.ca_file = text_of(stored, "caFile");
  found.insecure = flag_of(stored, "insecure");
  return std::optional(std::move(found));
}

int context_list(Session& session) {
  const auto file = read_contexts();
  if (!file) return context_outcome(session, file.error());
  Answer answer;
  answer.body = query_document("ContextList");
  boost::json::array& items = answer.body["items"].emplace_array();
  Table table({"CONTEXT", "CURRENT", "ENDPOINT", "ACCESS KEY"});
  const boost::json::object& contexts = object_of(*file, "contexts");
  for (const auto& member : contexts) {
    const std::string name(member.key());
    const std::string endpoint = text_of(object_of(contexts, name), "endpoint");
    const std::string access_key = text_of(object_of(contexts, name), "accessKey");
    const bool current = name == text_of(*file, "current");
    items.push_back(boost::json::object{{"name", name}, {"current", current}, {"endpoint", endpoint}, {"accessKey", access_key}});
    table.add({name, current ? "yes" : "no", endpoint, access_key});
  }
  return session.show_table(answer, [&](const boost::json::object&) { return table; });
}

int context_add(Session& session, const NamedContext& context) {
  if (context.name.empty()) return session.fail(Exit::usage, "a context needs a name");
  const auto done = edit_contexts([&](boost::json::object& file) -> Result<void> {
    boost::json::object& stored = file["contexts"].get_object()[context.name].emplace_object();
    stored["endpoint"] = context.endpoint;
    stored["accessKey"] = context.access_key;
    stored["secretKey"] = context.secret_key;
    std::error_code ignored;
    if (!context.ca_file.empty()) stored["caFile"] = std::filesystem::absolute(context.ca_file, ignored).string();
    if (context.insecure) stored["insecure"] = true;
    return {};
  });
  if (done) session.note(fmt::format("pass --context {0}, or make it the default: gabion admin context use {0}\n", context.name));
  return context_outcome(session, done);
}

int context_use(Session& session, const std::string& name) {
  return context_outcome(session, edit_contexts([&](boost::json::object& file) -> Result<void> {
                           if (!name.empty()) TRY_OK(check_context_exists(file, name));
                           file["current"] = name;
                           return {};
                         }));
}

int context_remove(Session& session, const std::string& name) {
  return context_outcome(session, edit_contexts([&](boost::json::object& file) -> Result<void> {
                           TRY_OK(check_context_exists(file, name));
                           file["contexts"].get_object().erase(name);
                           if (text_of(file, "current") == name) file.erase("current");
                           return {};
                         }));
}

}  // namespace gabion::admin
