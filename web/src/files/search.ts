// Searches with several words and wildcards. A store finds only one literal text, so the browser filters its results.
import type { Batch, Store } from "./store";

const fold = (text: string) => text.normalize("NFKC").toUpperCase();

/** `*` stands for any text. A word that ends like `*.pdf` must match the end of the name. */
function matches(name: string, word: string): boolean {
  const pieces = word.split("*");
  const last = pieces.at(-1)!;
  if (pieces.length > 1 && /^\..*[^.]$/.test(last) && !name.endsWith(last)) return false;
  let from = 0;
  return pieces.every((piece) => {
    const at = name.indexOf(piece, from);
    from = at + piece.length;
    return at >= 0;
  });
}

/** The items whose names match every word of `text`, in any order. */
export async function* search(store: Store, text: string, signal: AbortSignal): AsyncGenerator<Batch> {
  const longest = text.split(/[\s*]+/).reduce((a, b) => (b.length > a.length ? b : a));
  if (!longest || longest === text) {
    yield* store.search(text, signal);
    return;
  }
  const words = fold(text).split(/\s+/);
  for await (const batch of store.search(longest, signal)) {
    yield { ...batch, items: batch.items.filter(({ name }) => words.every((word) => matches(fold(name), word))) };
  }
}
