import { File, FileArchive, FileText, Film, Folder, Image, Music } from "lucide";
import type { Item } from "../files/store";

// The pictures, media and PDF are those that the server lets a browser show.
const EXTENSIONS = {
  image: "avif bmp gif jpeg jpg png webp",
  video: "m4v mp4 webm",
  audio: "flac m4a mp3 ogg opus wav",
  pdf: "pdf",
  markdown: "md",
  text: "txt log csv json",
  archive: "7z bz2 gz rar tar tgz xz zip zst",
};

export type Kind = keyof typeof EXTENSIONS | "folder" | "other";

const KINDS = new Map(
  Object.entries(EXTENSIONS).flatMap(([kind, extensions]) => extensions.split(" ").map((one) => [one, kind as Kind] as const)),
);

export function kindOf({ name, folder }: Pick<Item, "name" | "folder">): Kind {
  return folder ? "folder" : (KINDS.get(/\.([^.]+)$/.exec(name)?.[1]?.toLowerCase() ?? "") ?? "other");
}

export const KIND_ICONS = {
  folder: Folder,
  image: Image,
  video: Film,
  audio: Music,
  pdf: FileText,
  markdown: FileText,
  text: FileText,
  archive: FileArchive,
  other: File,
};
