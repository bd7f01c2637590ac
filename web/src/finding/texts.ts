import { defineTexts } from "../i18n";

export const t = defineTexts({
  disksFailed: [
    "{count} disk could not be read, so this list may be incomplete|{count} disks could not be read, so this list may be incomplete",
    "有 {count} 个网盘无法读取，列表可能不完整",
  ],
  searchTitle: ["Find files and folders by name", "按名称查找文件和文件夹"],
  searchHint: [
    "Type words from the name and its folders, or a pattern such as IMG_20??*.jpg.",
    "输入文件名及其所在文件夹中的关键词，或使用通配符，如 IMG_20??*.jpg。",
  ],
  recent: ["Recent", "最近"],
  recentHint: ["Files that were last added or changed", "最近添加或修改的文件"],
  noRecent: ["No file has changed lately", "最近没有文件变动"],
  changed: ["Changed", "变动时间"],
  drafts: ["Unsaved drafts in this browser", "此浏览器中未保存的草稿"],
  favorites: ["Favorites", "收藏"],
  favoritesHint: ["Only you see your favorites", "收藏仅自己可见"],
  noFavorites: ["No favorites yet", "还没有收藏"],
  noFavoritesHint: ["Choose “Add to favorites” in the menu of a file or folder.", "在文件或文件夹的菜单中选择“添加到收藏”。"],
  activityIn: ["Activity in {name}", "{name} 的动态"],
  noActivity: ["Nothing has changed here in the last 90 days", "最近 90 天内没有变动"],
  event_created: ["Added by {author}", "{author} 添加"],
  event_changed: ["Changed by {author}", "{author} 修改"],
  event_moved: ["Moved by {author}", "{author} 移动"],
  event_renamed: ["Renamed by {author}", "{author} 重命名"],
  event_deleted: ["Deleted by {author}", "{author} 删除"],
  event_restored: ["Restored by {author}", "{author} 恢复"],
  unknownAuthor: ["(unknown)", "（未知）"],
  former: ["was {former}", "原为 {former}"],
});
