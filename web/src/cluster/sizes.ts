// Sizes in forms and in the commands that the forms show.

/** Exact, so that saving a form unchanged keeps the value. Empty for none. */
export function sizeText(bytes: number | undefined): string {
  if (!bytes) return "";
  const units = ["", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = units.findLastIndex((_, index) => bytes % 1024 ** index === 0);
  return `${bytes / 1024 ** power}${units[power]}`;
}

/** The size that `read` finds in a form, or the placeholder while the form has none that is valid. */
export function sizeArgument(read: () => number | string, placeholder: string): string {
  try {
    const size = read();
    return typeof size === "string" ? size : sizeText(size) || "0";
  } catch {
    return placeholder;
  }
}
