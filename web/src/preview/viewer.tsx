import { ChevronLeft, ChevronRight, Download, FilePen } from "lucide";
import type { FunctionComponent } from "preact";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Item } from "../files/store";
import { Button, common, Dialog, Empty, formatBytes, Loaded, type MenuItem, Notice, Select, useLoad } from "../kit";
import type { Shown } from "./content";
import { iconOf } from "./icons";
import { type Kind, kindOf } from "./kinds";
import { CsvTable } from "./csv";
import { PagedDocument } from "./document";
import { isShownScaled, Picture, Sound, Video } from "./media";
import { NoPreview } from "./no_preview";
import { fetchRendition, SCREEN_SIDE } from "./renditions";
import { useSwipe } from "./swipe";
import { decode, type Encoding, ENCODINGS, guessEncoding, readStart, TEXT_BYTES_MAX } from "./text";
import { t } from "./texts";
import "./viewer.css";

/** In blocks, so that the browser lays out only those in view. */
function Lines({ text }: { text: string }) {
  const blocks = useMemo(() => text.match(/[^]{1,4000}[^\n]{0,4000}\n?/gu) ?? [], [text]);
  return (
    <div class="lines">
      {blocks.map((block) => (
        <pre>{block}</pre>
      ))}
    </div>
  );
}

function Sheet({ item, bytes, guess, Formatted }: { item: Item; bytes: Uint8Array; guess: Encoding; Formatted: typeof Lines }) {
  const [encoding, setEncoding] = useState(guess);
  const shortened = item.size > TEXT_BYTES_MAX;
  const text = useMemo(() => decode(bytes, encoding, shortened), [encoding]);
  return (
    <div class="sheet stack">
      {guess !== "utf-8" && (
        <div class="preview-encoding">
          <Select label={t("encoding")} options={ENCODINGS.map((one) => [one, t(one)])} value={encoding} onChange={setEncoding} />
        </div>
      )}
      {shortened && <Notice>{t("shortened", { size: formatBytes(TEXT_BYTES_MAX) })}</Notice>}
      <Formatted text={text} />
    </div>
  );
}

function Text({ item, content }: Shown) {
  const loaded = useLoad(async (signal) => {
    const bytes = await readStart(item, content, signal);
    const plain = /\.[ct]sv$/i.test(item.name) ? CsvTable : Lines;
    const Formatted = kindOf(item) === "markdown" ? (await import("./markdown")).default : plain;
    return { bytes, guess: guessEncoding(bytes, item.size > TEXT_BYTES_MAX), Formatted };
  }, []);
  return (
    <Loaded of={loaded}>
      {({ guess, ...rest }) => (guess ? <Sheet {...{ item, guess }} {...rest} /> : <NoPreview {...{ item, content }} />)}
    </Loaded>
  );
}

const VIEWS: Partial<Record<Kind, FunctionComponent<Shown>>> = {
  image: Picture,
  video: Video,
  audio: Sound,
  pdf: PagedDocument,
  office: PagedDocument,
};

function Body({ item, content }: Shown) {
  const [accepted, setAccepted] = useState(!content.counted);
  const kind = kindOf(item);
  if (item.size === 0 || kind === "archive" || content.shows?.(item) === false) return <NoPreview {...{ item, content }} />;
  if (!accepted) {
    const accept = () => {
      setAccepted(true);
      content.counted?.();
    };
    return <Empty icon={iconOf(item)} title={t("previewCounts")} action={<Button onClick={accept}>{t("showPreview")}</Button>} />;
  }
  const View = VIEWS[kind] ?? Text;
  return <View {...{ item, content }} />;
}

/** Shows a file. One of an unknown kind, such as HTML or SVG, is shown as text if it is text. */
export function Preview({ item, content, onSwipe }: Shown & { onSwipe?: (by: number) => void }) {
  const swipe = useSwipe(onSwipe);
  return (
    <div class="preview" role="group" aria-label={item.name} tabIndex={0} {...swipe}>
      <Body key={`${item.id} ${item.revision}`} {...{ item, content }} />
    </div>
  );
}

interface ViewerProps extends Shown {
  title?: string;
  /** The files to step through, including `item`. */
  files?: Item[];
  /** Further buttons. */
  commands?: MenuItem[];
  onStep?: (item: Item) => void;
  onClose: () => void;
}

/** A preview that fills the window. */
export function Viewer({ item, title = item.name, files = [item], content, commands, onStep, onClose }: ViewerProps) {
  const { download } = content;
  const editor = content.editor?.(item);
  const index = files.indexOf(item);
  const neighbor = (by: number) => files[(index + by + files.length) % files.length]!;
  const step = (by: number) => onStep?.(neighbor(by));
  // The next picture goes into the browser's cache.
  const next = neighbor(1);
  const preloads = next !== item && !content.counted && isShownScaled(next);
  useLoad(async (signal) => preloads && fetchRendition(next, content, { size: SCREEN_SIDE }, signal), [next.id]);
  useLayoutEffect(() => {
    const onKeyDown = ({ key, target, altKey, metaKey }: KeyboardEvent) => {
      // With Alt or Command, an arrow is the browser's Back or Forward.
      if (altKey || metaKey || target instanceof HTMLMediaElement || target instanceof HTMLSelectElement) return;
      if (document.querySelector("dialog:not(.full):focus-within")) return;
      if (key === "ArrowLeft" || key === "ArrowRight") step(key === "ArrowLeft" ? -1 : 1);
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });
  const actions = (
    <>
      <span class="muted nowrap optional">{formatBytes(item.size)}</span>
      {files.length > 1 && <Button kind="quiet" icon={ChevronLeft} label={t("previous")} onClick={() => step(-1)} />}
      {files.length > 1 && <span class="preview-position nowrap">{`${index + 1} / ${files.length}`}</span>}
      {files.length > 1 && <Button kind="quiet" icon={ChevronRight} label={t("next")} onClick={() => step(1)} />}
      {editor && <Button kind="quiet" icon={FilePen} label={common("edit")} href={editor} />}
      {commands?.map(({ label, icon, run }) => (
        <Button key={label} kind="quiet" {...{ icon, label }} onClick={run} />
      ))}
      {download && <Button kind="quiet" icon={Download} label={t("download")} onClick={() => download(item)} />}
    </>
  );
  return (
    <Dialog size="full" {...{ title, actions, onClose }}>
      <Preview {...{ item, content }} onSwipe={step} />
    </Dialog>
  );
}
