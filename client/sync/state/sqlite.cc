#include "client/sync/state/sqlite.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include <cstring>

namespace gabion::sync {

Sqlite::Sqlite(std::string path) : path_(std::move(path)) {
  check(sqlite3_open_v2(path_.c_str(), &handle_, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr));
  if (!failure_) sqlite3_busy_timeout(handle_, 10'000);
}

Sqlite::~Sqlite() {
  for (const auto& [sql, spare] : statements_) {
    for (sqlite3_stmt* statement : spare) sqlite3_finalize(statement);
  }
  sqlite3_close(handle_);
}

void Sqlite::execute(const char* script) {
  if (!failure_) check(sqlite3_exec(handle_, script, nullptr, nullptr, nullptr));
}

void Sqlite::fail(Errc code, std::string_view cause) {
  if (!failure_) failure_ = Error(code, fmt::format("The sync state in {} cannot be used: {}.", path_, cause));
}

Result<> Sqlite::state() const {
  if (failure_) return *failure_;
  return {};
}

void Sqlite::check(int code) {
  if (code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE) return;
  // SQLITE_ERROR is a missing table or column.
  const bool is_damaged = code == SQLITE_CORRUPT || code == SQLITE_NOTADB || code == SQLITE_ERROR || code == SQLITE_CONSTRAINT;
  std::string cause = handle_ != nullptr ? sqlite3_errmsg(handle_) : sqlite3_errstr(code);
  if (const int number = code == SQLITE_IOERR || code == SQLITE_CANTOPEN ? sqlite3_system_errno(handle_) : 0; number != 0) {
    cause += fmt::format(" ({})", std::strerror(number));
  }
  fail(is_damaged ? Errc::corrupt : code == SQLITE_FULL ? Errc::exhausted : Errc::unavailable, cause);
}

Sqlite::Query::Query(Sqlite& database, const char* sql) : database_(database), spare_(database.statements_[sql]) {
  if (!spare_.empty()) {
    statement_ = spare_.back();
    spare_.pop_back();
  } else if (!database_.failure_) {
    database_.check(sqlite3_prepare_v3(database_.handle_, sql, -1, SQLITE_PREPARE_PERSISTENT, &statement_, nullptr));
  }
}

Sqlite::Query::~Query() {
  if (statement_ == nullptr) return;
  sqlite3_reset(statement_);
  spare_.push_back(statement_);
}

Sqlite::Query& Sqlite::Query::bind(std::int64_t value) {
  if (statement_ != nullptr) database_.check(sqlite3_bind_int64(statement_, ++bound_, value));
  return *this;
}

Sqlite::Query& Sqlite::Query::bind(std::string_view value) {
  // A null pointer would bind NULL.
  const char* data = value.empty() ? "" : value.data();
  if (statement_ != nullptr) database_.check(sqlite3_bind_blob64(statement_, ++bound_, data, value.size(), SQLITE_STATIC));
  return *this;
}

Sqlite::Query& Sqlite::Query::bind_null() {
  if (statement_ != nullptr) database_.check(sqlite3_bind_null(statement_, ++bound_));
  return *this;
}

bool Sqlite::Query::next() {
  if (database_.failure_) return false;
  const int code = sqlite3_step(statement_);
  database_.check(code);
  return code == SQLITE_ROW;
}

std::int64_t Sqlite::Query::number(int column) const { return sqlite3_column_int64(statement_, column); }

std::string_view Sqlite::Query::text(int column) const {
  const auto* data = static_cast<const char*>(sqlite3_column_blob(statement_, column));
  return {data, static_cast<std::size_t>(sqlite3_column_bytes(statement_, column))};
}

}  // namespace gabion::sync
