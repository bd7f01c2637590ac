// The icon of each type of file. Its color is the class kind-TYPE.
import {
  BookOpen,
  File,
  FileArchive,
  FileCode,
  FileSpreadsheet,
  FileText,
  FileType,
  Film,
  Folder,
  Image,
  Mail,
  Music,
  Package,
  PenTool,
  Presentation,
} from "lucide";
import type { Item } from "../files/store";
import { extensionOf, kindOf } from "./kinds";

/** These go before the kinds, which only say how a file is previewed. */
const TYPES = {
  sheet: /^(xls[xm]?|ods|[ct]sv|numbers|et)$/,
  slides: /^(pptx?|odp|dps)$/,
  office: /^(pages|wps)$/,
  drawing: /^(svg|ai|eps|psd|dwg|dxf|odg)$/,
  code: /^(html?|css|[jt]sx?|json|xml|ya?ml|toml|py|sh|c|cc|cpp|h|go|rs|java|php|sql)$/,
  mail: /^(eml|msg)$/,
  book: /^(epub|mobi)$/,
  program: /^(exe|msi|dmg|pkg|apk|deb|rpm|iso)$/,
};

const ICONS = {
  folder: Folder,
  image: Image,
  video: Film,
  audio: Music,
  pdf: FileText,
  office: FileType,
  markdown: FileText,
  text: FileText,
  archive: FileArchive,
  sheet: FileSpreadsheet,
  slides: Presentation,
  drawing: PenTool,
  code: FileCode,
  mail: Mail,
  book: BookOpen,
  program: Package,
  other: File,
};

export function typeOf(item: Pick<Item, "name" | "folder">): keyof typeof ICONS {
  const extension = item.folder ? "" : extensionOf(item);
  return (Object.keys(TYPES) as (keyof typeof TYPES)[]).find((type) => TYPES[type].test(extension)) ?? kindOf(item);
}

export const iconOf = (item: Pick<Item, "name" | "folder">) => ICONS[typeOf(item)];
