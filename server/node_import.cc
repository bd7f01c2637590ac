#include "server/node_import.h"

#include <string>
#include <utility>
#include <vector>

#include "maintenance/import/imports.h"
#include "maintenance/import/local_s3.h"
#include "maintenance/remotes/remotes.h"
#include "server/admin/backup/imports_api.h"
#include "server/config/threads.h"
#include "server/storage.h"

namespace gabion::serve {
namespace {

task<Result<std::vector<std::string>>> imports_from(importer::Imports& imports, Context ctx, std::string remote) {
  const auto found = co_await imports.find(ctx, remote);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  std::vector<std::string> uses;
  if (found && (!found->is_finished() || found->is_busy())) uses.push_back("import " + remote);
  co_return uses;
}

}  // namespace

struct NodeImport::Parts {
  explicit Parts(const ImportNeeds& needs)
      : local(needs.s3_options, needs.layer),
        loader(needs.storage.metadata(), needs.storage.data(), needs.storage.tenancy().directory(), needs.clock, needs.rng),
        imports({needs.storage.metadata(), needs.storage.data(), needs.storage.tenancy().directory(), local, loader, needs.clock,
                 [&storage = needs.storage](std::uint64_t bytes) { return storage.blocks().core().work_limit.take(bytes); }},
                needs.remotes, static_cast<std::uint32_t>(needs.storage.self())),
        api(imports, needs.storage.tenancy().accounts()) {}

  const importer::LocalS3 local;
  const loader::Loader loader;
  importer::Imports imports;
  ImportsApi api;
  bool started = false;
  IoThread thread{"import", kMovingNiceness};
};

NodeImport::NodeImport(const ImportNeeds& needs) : parts_(std::make_unique<Parts>(needs)) {
  needs.storage.add_admin_part(parts_->api);
  needs.remotes.add_user(
      [this](Context ctx, std::string remote) { return imports_from(parts_->imports, ctx, std::move(remote)); });
}

NodeImport::~NodeImport() = default;

void NodeImport::start() {
  parts_->imports.start(parts_->thread.executor());
  parts_->started = true;
}

void NodeImport::stop() {
  if (std::exchange(parts_->started, false)) block_on(parts_->thread.executor(), parts_->imports.stop());
}

}  // namespace gabion::serve
