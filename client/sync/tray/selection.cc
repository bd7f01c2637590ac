#include "client/sync/tray/selection.h"

#include <algorithm>

#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

// The outermost folders for which `flag` is not set.
std::vector<const Subfolder*> left_out(const Selection& selection, bool Subfolder::* flag) {
  std::vector<const Subfolder*> found;
  for (const Subfolder& each : selection.subfolders) {
    if (!(each.*flag) && (found.empty() || !is_inside(each.path, found.back()->path))) found.push_back(&each);
  }
  return found;
}

}  // namespace

bool is_inside(const std::string& path, const std::string& folder) { return path.starts_with(folder + '/'); }

int Subfolder::depth() const { return static_cast<int>(std::ranges::count(path, '/')); }

std::string Subfolder::label() const { return one_line(path.substr(path.rfind('/') + 1)); }

void Selection::select(std::size_t index, bool is_selected) {
  const std::string chosen = subfolders.at(index).path;
  for (Subfolder& each : subfolders) {
    if (each.path == chosen || is_inside(each.path, chosen) || (is_selected && is_inside(chosen, each.path)))
      each.is_selected = is_selected;
  }
}

std::string Selection::summary() const {
  std::uint64_t bytes = total_bytes;
  for (const Subfolder* each : left_out(*this, &Subfolder::is_selected)) bytes -= std::min(bytes, each->bytes);
  std::string text = tr("Selected: {} of {}.", "已选择 {}，共 {}。", size_text(bytes), size_text(total_bytes));
  if (!room) return text;
  return text + (bytes <= *room ? tr(" That fits into the {} available.", "可用空间 {}，可以容纳。", size_text(*room))
                                : tr(" Only {} is available.", "可用空间只有 {}。", size_text(*room)));
}

std::vector<std::string> Selection::options() const {
  std::vector<std::string> words;
  for (const Subfolder* each : left_out(*this, &Subfolder::was_selected)) {
    if (each->is_selected) words.push_back("--include=./" + path_on_drive(each->path));
  }
  for (const Subfolder* each : left_out(*this, &Subfolder::is_selected))
    words.push_back("--exclude=./" + path_on_drive(each->path));
  return words;
}

}  // namespace gabion::sync::tray
