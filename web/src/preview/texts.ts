import { defineTexts } from "../i18n";

export const t = defineTexts({
  previous: ["Previous file", "上一个文件"],
  next: ["Next file", "下一个文件"],
  download: ["Download", "下载"],
  zoom: ["Show at full size", "按原始大小显示"],
  noPreview: ["There is no preview of this file", "无法预览此文件"],
  downloadInstead: ["Download it to open it with another program.", "请下载后用其他程序打开。"],
  emptyFile: ["This file is empty", "此文件为空"],
  shortened: ["Only the first {size} is shown.", "仅显示前 {size}。"],
});
