// The value of one setting, from what people type and back to TOML.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/config/config.h"

namespace gabion::serve {

// Commas separate items, except inside a path or URL: "/mnt/a,b" is one item, and "/mnt/a,/mnt/b" two. Looks whether the whole
// text names a file.
std::vector<std::string> split_list(std::string_view text);

// Whether the setting takes yes and no, or on and off.
bool is_switch(const Option& option);
// The setting's list in `config`; nullptr if it is no list.
std::vector<std::string>* list_of(Config& config, const Option& option);
// Replaces the value. Settings with a fixed choice of words get the spelling that the server compares.
Result<void> assign(Config& config, const Option& option, std::string_view text);
// The same for a list whose items are known.
void assign_items(Config& config, const Option& option, std::vector<std::string> items);

std::string value_text(const Config& config, const Option& option);

}  // namespace gabion::serve
