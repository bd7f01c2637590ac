import { ChevronLeft, ChevronRight, Download } from "lucide";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { Item } from "../files/store";
import { Button, Dialog, Empty, formatBytes, Failure, Loaded, Loading, Notice, Select, useLoad } from "../kit";
import type { Content } from "./content";
import { KIND_ICONS, kindOf } from "./kinds";
import { CsvTable } from "./csv";
import { decode, type Encoding, ENCODINGS, guessEncoding, readStart, TEXT_BYTES_MAX } from "./text";
import { t } from "./texts";
import "./viewer.css";

interface Props {
  item: Item;
  content: Content;
}

function NoPreview({ item, content: { download } }: Props) {
  const button = download && (
    <Button kind="primary" icon={Download} onClick={() => download(item)}>
      {t("download")}
    </Button>
  );
  return (
    <Empty
      icon={KIND_ICONS[kindOf(item)]}
      title={t(item.size === 0 ? "emptyFile" : "noPreview")}
      action={item.size > 0 && button}
    >
      {download && item.size > 0 && t("downloadInstead")}
    </Empty>
  );
}

function Media({ item, content }: Props) {
  const url = useLoad((signal) => content.url(item, signal), []);
  const [state, setState] = useState<"shown" | "framed" | "broken">("shown");
  // An element does not report why it failed, and a frame not even that it did. A request for one byte finds out.
  const probe = useLoad(async (signal) => state !== "shown" && content.fetch(item, { Range: "bytes=0-0" }, signal), [state]);
  const [zoomed, setZoomed] = useState(false);
  const kind = kindOf(item);
  const onError = () => setState("broken");
  const retry = () => {
    url.reload();
    setState("shown");
  };
  if (probe.error) return <Failure error={probe.error} retry={retry} />;
  if (state === "broken" && !probe.data) return <Loading />;
  if (state === "broken" || (kind === "pdf" && navigator.pdfViewerEnabled === false)) return <NoPreview {...{ item, content }} />;
  return (
    <Loaded of={url}>
      {(src) =>
        kind === "image" ? (
          <button type="button" class="picture" aria-label={t("zoom")} aria-pressed={zoomed} onClick={() => setZoomed(!zoomed)}>
            <img src={src} alt={item.name} onError={onError} />
          </button>
        ) : kind === "video" ? (
          <video src={src} controls playsInline preload="metadata" onError={onError} />
        ) : kind === "audio" ? (
          <audio src={src} controls preload="metadata" onError={onError} />
        ) : (
          <iframe src={src} title={item.name} onLoad={() => setState("framed")} />
        )
      }
    </Loaded>
  );
}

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

function Text({ item, content }: Props) {
  const loaded = useLoad(async (signal) => {
    const bytes = await readStart(item, content, signal);
    const plain = /\.csv$/i.test(item.name) ? CsvTable : Lines;
    const Formatted = kindOf(item) === "markdown" ? (await import("./markdown")).default : plain;
    return { bytes, guess: guessEncoding(bytes, item.size > TEXT_BYTES_MAX), Formatted };
  }, []);
  return (
    <Loaded of={loaded}>
      {({ guess, ...rest }) => (guess ? <Sheet {...{ item, guess }} {...rest} /> : <NoPreview {...{ item, content }} />)}
    </Loaded>
  );
}

function Body({ item, content }: Props) {
  const [accepted, setAccepted] = useState(!content.counted);
  const kind = kindOf(item);
  if (item.size === 0 || kind === "archive" || content.shows?.(item) === false) return <NoPreview {...{ item, content }} />;
  if (!accepted) {
    const accept = () => {
      setAccepted(true);
      content.counted?.();
    };
    return (
      <Empty icon={KIND_ICONS[kind]} title={t("previewCounts")} action={<Button onClick={accept}>{t("showPreview")}</Button>} />
    );
  }
  return ["image", "video", "audio", "pdf"].includes(kind) ? <Media {...{ item, content }} /> : <Text {...{ item, content }} />;
}

/** Shows a file. One of an unknown kind, such as HTML or SVG, is shown as text if it is text. */
export function Preview({ item, content }: Props) {
  return (
    <div class="preview" role="group" aria-label={item.name} tabIndex={0}>
      <Body key={`${item.id} ${item.revision}`} {...{ item, content }} />
    </div>
  );
}

interface ViewerProps extends Props {
  title?: string;
  /** The files to step through, including `item`. */
  files?: Item[];
  onStep?: (item: Item) => void;
  onClose: () => void;
}

/** A preview that fills the window. */
export function Viewer({ item, title = item.name, files = [item], content, onStep, onClose }: ViewerProps) {
  const { download } = content;
  const step = (by: number) => onStep?.(files[(files.indexOf(item) + by + files.length) % files.length]!);
  useLayoutEffect(() => {
    const onKeyDown = ({ key, target, altKey, metaKey }: KeyboardEvent) => {
      // With Alt or Command, an arrow is the browser's Back or Forward.
      if (altKey || metaKey || target instanceof HTMLMediaElement || target instanceof HTMLSelectElement) return;
      if (key === "ArrowLeft" || key === "ArrowRight") step(key === "ArrowLeft" ? -1 : 1);
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  });
  const actions = (
    <>
      <span class="muted nowrap optional">{formatBytes(item.size)}</span>
      {files.length > 1 && <Button kind="quiet" icon={ChevronLeft} label={t("previous")} onClick={() => step(-1)} />}
      {files.length > 1 && <Button kind="quiet" icon={ChevronRight} label={t("next")} onClick={() => step(1)} />}
      {download && <Button kind="quiet" icon={Download} label={t("download")} onClick={() => download(item)} />}
    </>
  );
  return (
    <Dialog size="full" {...{ title, actions, onClose }}>
      <Preview {...{ item, content }} />
    </Dialog>
  );
}
