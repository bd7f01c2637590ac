#include "client/sync/state/key_database.h"

#include <filesystem>
#include <utility>
#include <vector>

#include "client/sync/file_path.h"
#include "client/sync/source.h"
#include "client/sync/state/sqlite.h"

namespace gabion::sync {
namespace {

constexpr std::int64_t kKeyedVersionsMax = 2'000'000;

constexpr const char* kKeySchema = R"(
CREATE TABLE IF NOT EXISTS version(server BLOB NOT NULL, mtime INTEGER NOT NULL, size INTEGER NOT NULL, identity BLOB NOT NULL,
                                   digest BLOB NOT NULL, name BLOB NOT NULL, UNIQUE(mtime, size, identity, server));
CREATE INDEX IF NOT EXISTS version_identity ON version(identity);
CREATE TABLE IF NOT EXISTS folder(id BLOB PRIMARY KEY, server BLOB NOT NULL) WITHOUT ROWID;
)";

class KeyDatabase final : public FileKeys {
 public:
  KeyDatabase(std::string path, std::string server, std::string folder)
      : path_(std::move(path)), server_(std::move(server)), folder_(std::move(folder)), sqlite_(path_) {
    sqlite_->execute(kKeySchema);
    lacks_folder_ = !sqlite_->query("SELECT 1 FROM folder WHERE id = ? AND server = ?").bind(folder_).bind(server_).next();
  }

  bool lacks_folder() const override { return lacks_folder_; }
  void remember(const Local& file) override { pending_.push_back(file); }

  std::string find(const Local& file) override {
    // Without a birth time, an inode number may be that of an earlier file.
    const std::string identity = file.stamp.identity.birth_ns != 0 ? file.stamp.identity.text() : std::string();
    auto query = sqlite_->query(
        "SELECT name FROM version WHERE server = ? AND (identity = ? OR (mtime = ? AND size = ? AND digest IN (?, x''))) "
        "ORDER BY +rowid DESC");
    query.bind(server_).bind(identity).bind(file.stamp.attributes.mtime_ns).bind(size_of(file)).bind(file.digest);
    return query.next() ? std::string(query.text(0)) : std::string();
  }

  Result<> commit() override {
    if (std::exchange(lacks_folder_, false) || !pending_.empty()) {
      sqlite_->execute("BEGIN IMMEDIATE");
      for (const Local& file : std::exchange(pending_, {})) insert(file);
      sqlite_->query("DELETE FROM version WHERE rowid <= last_insert_rowid() - ?").bind(kKeyedVersionsMax).next();
      sqlite_->query("REPLACE INTO folder VALUES(?, ?)").bind(folder_).bind(server_).next();
      sqlite_->execute("COMMIT");
    }
    const Result<> state = sqlite_->state();
    if (state) return {};
    is_damaged_ = state.error().code == Errc::corrupt;
    return Error(Errc::unavailable, state.error().message);
  }

  ~KeyDatabase() override {
    sqlite_.reset();  // Windows cannot remove an open file
    std::error_code ignored;
    if (is_damaged_) std::filesystem::remove(file_path(path_), ignored);
  }

 private:
  static std::int64_t size_of(const Local& file) { return static_cast<std::int64_t>(file.stamp.size); }

  void insert(const Local& file) {
    const std::string identity = file.stamp.identity.text();
    auto query = sqlite_->query(
        "INSERT INTO version VALUES(?, ?, ?, ?, ?, ?) ON CONFLICT(mtime, size, identity, server) "
        "DO UPDATE SET digest = excluded.digest, name = excluded.name");
    query.bind(server_).bind(file.stamp.attributes.mtime_ns).bind(size_of(file)).bind(identity);
    query.bind(is_stand_in(file.digest) ? std::string_view() : file.digest).bind(file.kms_key).next();
  }

  const std::string path_, server_, folder_;
  std::optional<Sqlite> sqlite_;
  std::vector<Local> pending_;
  bool lacks_folder_ = false;
  bool is_damaged_ = false;
};

}  // namespace

std::unique_ptr<FileKeys> open_key_database(std::string path, std::string server, std::string folder) {
  return std::make_unique<KeyDatabase>(std::move(path), std::move(server), std::move(folder));
}

}  // namespace gabion::sync
