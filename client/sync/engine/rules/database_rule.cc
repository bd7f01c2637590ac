#include "client/sync/engine/rules/database_rule.h"

namespace gabion::sync {
namespace {

bool server_has_other_file(const Tree& tree, const Item& file) {
  if (!file.synced) return tree.at(Side::remote, file.local->place) != nullptr;
  return !file.remote || file.remote->place != file.synced->place || is_edited(Side::remote, file);
}

bool needs_its_journal(const Tree& tree, const Item& database) {
  const auto sibling = [&](const char* suffix) {
    const ItemPtr file = tree.at(Side::local, {database.local->place.parent, database.local->place.name + suffix});
    return file && file->kind == Kind::file ? file : nullptr;
  };
  const ItemPtr log = sibling("-wal"), journal = sibling("-journal");
  if (journal && journal->local->stamp.size != 0 && is_unsent_file(*journal)) return true;
  return log && is_unsent_file(*log);
}

bool is_journal_of_outdated_database(const Tree& tree, const Item& file) {
  const auto& [folder, name] = file.local->place;
  if (!name.ends_with("-wal") && !name.ends_with("-shm") && !name.ends_with("-journal")) return false;
  const ItemPtr database = tree.at(Side::local, {folder, name.substr(0, name.rfind('-'))});
  return database && database->kind == Kind::file && server_has_other_file(tree, *database);
}

}  // namespace

Op keep_journal_with_database(const Tree& tree, Op op) {
  using enum Op::Type;
  if (op.item->kind != Kind::file || !op.item->local) return op;
  const bool sends = op.type == create || op.type == upload;
  if ((sends || op.type == rename_conflict) && is_journal_of_outdated_database(tree, *op.item)) return {Op::Type::wait, op.item};
  const bool takes_away = op.type == download || op.type == move_locally || op.type == park || op.type == rename_conflict ||
                          op.type == delete_locally;
  if (!takes_away || !needs_its_journal(tree, *op.item)) return op;
  return {in_use, op.item, nullptr,
          "This database was changed on the server, but has a journal here. Close its program, or after a crash open and close "
          "it. If the journal stays, move both out of the synced folder."};
}

}  // namespace gabion::sync
