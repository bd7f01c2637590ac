import type { Item } from "../files/store";

const EXTENSIONS = {
  image: "avif bmp gif heic heif jpeg jpg png tif tiff webp",
  video: "avi m4v mkv mov mp4 webm",
  audio: "flac m4a mp3 ogg opus wav",
  pdf: "pdf",
  office: "doc docx odp ods odt ppt pptx rtf xls xlsx",
  markdown: "md",
  text: "txt log csv tsv json",
  archive: "7z bz2 gz rar tar tgz xz zip zst",
};

export type Kind = keyof typeof EXTENSIONS | "folder" | "other";

const KINDS = new Map(
  Object.entries(EXTENSIONS).flatMap(([kind, extensions]) => extensions.split(" ").map((one) => [one, kind as Kind] as const)),
);

export const extensionOf = ({ name }: Pick<Item, "name">) => /\.([^.]+)$/.exec(name)?.[1]?.toLowerCase() ?? "";

/** Of a picture or video: whether the server sends the file itself only as a download. */
export const needsConversion = (item: Item) => ["avi", "heic", "heif", "mkv", "tif", "tiff"].includes(extensionOf(item));

export function kindOf({ name, folder }: Pick<Item, "name" | "folder">): Kind {
  return folder ? "folder" : (KINDS.get(extensionOf({ name })) ?? "other");
}
