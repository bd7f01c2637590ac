// The controls of a search. Its text and kind are kept in the address, so that the Back button returns to the results.
import { SearchX } from "lucide";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Empty, formatName, href, navigate, route, Select, TextField } from "../kit";
import { SEARCH_KINDS, type SearchKind } from "./search";
import { t } from "./texts";

const TYPING_MS = 300;
const KINDS = Object.keys(SEARCH_KINDS) as SearchKind[];

export function searched() {
  const { query } = route.value;
  return { q: query.get("q")?.trim() ?? "", kind: KINDS.find((one) => one === query.get("kind")) };
}

/** What to ask a store; empty if nothing is searched for. */
export function searchQuery(): string {
  const { q, kind } = searched();
  return kind ? `${q} ${SEARCH_KINDS[kind]}`.trim() : q;
}

function changeSearch(changes: Record<string, string>) {
  const { path, query } = route.value;
  navigate(href(path, { ...Object.fromEntries(query), ...changes }), !!searchQuery());
}

/** `everywhere` is for the page that does nothing but search. */
export function SearchField({ label, everywhere }: { label: string; everywhere?: boolean }) {
  const { q: text, kind } = searched();
  const [typed, setTyped] = useState(text);
  const box = useRef<HTMLDivElement>(null);
  // An ordinary effect would run later, and erase what was typed meanwhile.
  useLayoutEffect(() => setTyped((before) => (before.trim() === text ? before : text)), [text]);
  useEffect(() => {
    if (typed.trim() === text) return;
    const timer = setTimeout(() => changeSearch({ q: typed.trim() }), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  useEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key !== "/" || (event.target as Element).closest("input, textarea, select, dialog")) return;
      event.preventDefault();
      box.current!.querySelector("input")!.focus();
    };
    if (everywhere) box.current!.querySelector("input")!.focus();
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
  return (
    <div ref={box} class="row grow" role="search">
      <TextField type="search" label={label} hideLabel placeholder={label} value={typed} onChange={setTyped} />
      {(everywhere || text || kind) && (
        <Select
          label={t("searchKind")}
          hideLabel
          value={kind ?? ""}
          options={[["", t("anyKind")], ...KINDS.map((one) => [one, t(one)] as const)]}
          onChange={(chosen) => changeSearch({ q: typed.trim(), kind: chosen })}
        />
      )}
    </div>
  );
}

export function NoResults() {
  const { q, kind } = searched();
  return (
    <Empty icon={SearchX} title={kind ? t("noneOfKind") : t("noResults", { text: formatName(q) })}>
      {q && t("noResultsHint")}
    </Empty>
  );
}
