import { ChevronLeft, ChevronRight, Download } from "lucide";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Item } from "../files/store";
import { Button, Dialog, Empty, formatBytes, Loaded, Notice, useLoad } from "../kit";
import type { Content } from "./content";
import { KIND_ICONS, kindOf } from "./kinds";
import { readText, TEXT_BYTES_MAX } from "./text";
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
  const [broken, setBroken] = useState(false);
  const [zoomed, setZoomed] = useState(false);
  const kind = kindOf(item);
  const onError = () => setBroken(true);
  if (broken || (kind === "pdf" && navigator.pdfViewerEnabled === false)) return <NoPreview {...{ item, content }} />;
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
          <iframe src={src} title={item.name} />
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

function Text({ item, content }: Props) {
  const loaded = useLoad(async (signal) => {
    const text = await readText(item, content, signal);
    return { text, Markdown: kindOf(item) === "markdown" ? (await import("./markdown")).default : undefined };
  }, []);
  return (
    <Loaded of={loaded}>
      {({ text, Markdown }) =>
        text === null ? (
          <NoPreview {...{ item, content }} />
        ) : (
          <div class="sheet stack">
            {item.size > TEXT_BYTES_MAX && <Notice>{t("shortened", { size: formatBytes(TEXT_BYTES_MAX) })}</Notice>}
            {Markdown ? <Markdown text={text} /> : <Lines text={text} />}
          </div>
        )
      }
    </Loaded>
  );
}

/** Shows a file. One of an unknown kind, such as HTML or SVG, is shown as text if it is text. */
export function Preview({ item, content }: Props) {
  const kind = kindOf(item);
  const isMedia = ["image", "video", "audio", "pdf"].includes(kind);
  const Body = item.size === 0 || kind === "archive" || content.shows?.(item) === false ? NoPreview : isMedia ? Media : Text;
  return (
    <div class="preview" role="group" aria-label={item.name} tabIndex={0}>
      <Body key={`${item.id} ${item.revision}`} {...{ item, content }} />
    </div>
  );
}

/** A preview that fills the window, and steps through `files`. */
export function Viewer({ files, item: first, content, onClose }: Props & { files: Item[]; onClose: () => void }) {
  const [index, setIndex] = useState(() => files.indexOf(first));
  const item = files[index] ?? first;
  const { download } = content;
  const step = (by: number) => setIndex((before) => (before + by + files.length) % files.length);
  useEffect(() => {
    const onKeyDown = ({ key, target }: KeyboardEvent) => {
      if (!(target instanceof HTMLMediaElement) && (key === "ArrowLeft" || key === "ArrowRight"))
        step(key === "ArrowLeft" ? -1 : 1);
    };
    addEventListener("keydown", onKeyDown);
    return () => removeEventListener("keydown", onKeyDown);
  }, []);
  const actions = (
    <>
      <span class="muted nowrap optional">{formatBytes(item.size)}</span>
      {files.length > 1 && <Button kind="quiet" icon={ChevronLeft} label={t("previous")} onClick={() => step(-1)} />}
      {files.length > 1 && <Button kind="quiet" icon={ChevronRight} label={t("next")} onClick={() => step(1)} />}
      {download && <Button kind="quiet" icon={Download} label={t("download")} onClick={() => download(item)} />}
    </>
  );
  return (
    <Dialog size="full" title={item.name} {...{ actions, onClose }}>
      <Preview {...{ item, content }} />
    </Dialog>
  );
}
