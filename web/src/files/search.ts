// Search queries. The server matches the names of a disk. For a bucket the browser does, by the same rules.
import { type Item, parentPath } from "./store";

const endings = (extensions: string) => extensions.replace(/\w+/g, "*.$&").replaceAll(" ", "|");

/** A kind is one more word of the query. */
export const SEARCH_KINDS = {
  folders: "*/",
  documents: endings("pdf doc docx xls xlsx ppt pptx odt ods odp rtf txt md csv"),
  pictures: endings("jpg jpeg png gif webp avif heic heif bmp tif tiff svg dng"),
  videos: endings("mp4 m4v mov webm mkv avi wmv mpg 3gp"),
  audio: endings("mp3 m4a aac flac ogg opus wav wma"),
  archives: endings("zip 7z rar tar tgz gz bz2 xz zst"),
};
export type SearchKind = keyof typeof SEARCH_KINDS;

const fold = (text: string) => text.normalize("NFKD").replace(/\p{M}/gu, "").normalize().toUpperCase();

type Test = (name: string, folder: boolean) => boolean;

// One expression for each piece: a single one with several `.*` could backtrack for minutes.
function patternTest(pattern: string): Test {
  const texts = pattern.replace(/\/$/, "").split("*");
  const pieces = texts.map((text, index) => {
    const endsName = index > 0 && index === texts.length - 1 && /^\..*[^.]$/.test(text);
    return new RegExp(text.replace(/[\\^$.+()[\]{}]/g, "\\$&").replaceAll("?", ".") + (endsName ? "$" : ""), "gsu");
  });
  return (name, folder) =>
    (folder || !pattern.endsWith("/")) &&
    pieces.every((piece, index) => {
      piece.lastIndex = pieces[index - 1]?.lastIndex ?? 0;
      return piece.test(name);
    });
}

/** Some words may match the folders above instead of the name, unless they ask for an extension or for folders. */
export function matcherFor(query: string): (item: Item) => boolean {
  const whole = fold(query);
  const words = whole
    .split(" ")
    .map((word) => word.split("|").filter(Boolean).map(patternTest))
    .filter(({ length }) => length > 0);
  return ({ name, folder, path }) => {
    const folded = fold(name);
    if (folded.includes(whole)) return true;
    const missing = words.filter((word) => !word.some((test) => test(folded, folder)));
    return missing.length < words.length && missing.every((word) => word.some((test) => test(fold(parentPath(path)), false)));
  };
}
