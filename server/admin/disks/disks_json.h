// How the admin API writes the trash, links and devices of disks, and reads what is asked of them. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/links/links.h"
#include "gateway/objects/disks.h"
#include "server/admin/disks/disk_documents.h"

namespace gabion::serve {

doc::TrashItem trash_item_json(const gateway::objects::Entry& entry);
doc::Link share_link_json(const gateway::links::Link& link);
doc::LinkRules link_rules_json(const gateway::objects::LinkRules& rules);
// `used`: 0 if it never was.
doc::Device device_json(const gateway::iam::AccessKey& key, const gateway::iam::User& owner, WallMicros used);

Result<std::optional<std::uint32_t>> read_history_days(std::optional<std::uint64_t> days);
Result<gateway::objects::RetentionChange> read_retention_change(const doc::DiskChange& given);
// Without leading slashes; empty for the root.
std::string read_disk_path(std::string path);
Result<gateway::links::NewLink> read_new_link(const doc::LinkRequest& given);
// Takes the body, because "creators" may be in any case, unlike an enumerator.
Result<gateway::links::RuleChange> read_rule_change(boost::json::object body);

}  // namespace gabion::serve
