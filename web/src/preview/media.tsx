// Pictures, video, audio and PDF: what an element of the browser shows.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Item } from "../files/store";
import { Failure, Loaded, Loading, Notice, useLoad } from "../kit";
import type { Shown } from "./content";
import { extensionOf, kindOf, needsConversion } from "./kinds";
import { isDeclined, NoPreview } from "./no_preview";
import { fetchRendition, SCREEN_SIDE, useBlobUrl } from "./renditions";
import { t } from "./texts";

const UNSCALED_BYTES_MAX = 512 << 10;

/** Whether the viewer shows the server's copy of a picture. That of a GIF would not move. */
export const isShownScaled = (item: Item) =>
  kindOf(item) === "image" && (needsConversion(item) || (item.size > UNSCALED_BYTES_MAX && extensionOf(item) !== "gif"));

interface OriginalProps extends Shown {
  /** Shown if the browser cannot decode the file. */
  undecodable?: ComponentChildren;
  children: (src: string, onError: () => void, onFramed: () => void) => ComponentChildren;
}

function Original({ item, content, undecodable, children }: OriginalProps) {
  const url = useLoad((signal) => content.url(item, signal), []);
  const [state, setState] = useState<"shown" | "framed" | "broken">("shown");
  // An element does not report why it failed, and a frame not even that it did. A request for one byte finds out.
  const probe = useLoad(async (signal) => state !== "shown" && content.fetch(item, { Range: "bytes=0-0" }, signal), [state]);
  const onError = () => setState("broken");
  const retry = () => {
    url.reload();
    setState("shown");
  };
  if (probe.error) return <Failure error={probe.error} retry={retry} />;
  if (state === "broken") return probe.data ? <>{undecodable ?? <NoPreview {...{ item, content }} />}</> : <Loading />;
  return <Loaded of={url}>{(src) => children(src, onError, () => setState("framed"))}</Loaded>;
}

export function Picture({ item, content }: Shown) {
  const [zoomed, setZoomed] = useState(false);
  const wanted = isShownScaled(item);
  const scaled = useLoad(
    async (signal) => (wanted ? fetchRendition(item, content, { size: SCREEN_SIDE }, signal) : undefined),
    [],
  );
  const url = useBlobUrl(scaled.data);
  const full = useLoad(
    async (signal) => (url && zoomed && !needsConversion(item) ? content.url(item, signal) : undefined),
    [zoomed],
  );
  const show = (src: string, onError: () => void) => (
    <button type="button" class="picture" aria-label={t("zoom")} aria-pressed={zoomed} onClick={() => setZoomed(!zoomed)}>
      <img src={src} alt={item.name} onError={onError} />
    </button>
  );
  if (url) return show(full.data ?? url, () => setZoomed(false));
  if (wanted && !scaled.error) return <Loading />;
  if (!needsConversion(item)) return <Original {...{ item, content }}>{show}</Original>;
  if (isDeclined(scaled.error)) return <NoPreview {...{ item, content }} cause={scaled.error} />;
  return <Failure error={scaled.error} retry={scaled.reload} />;
}

export function Video({ item, content }: Shown) {
  const poster = useBlobUrl(useLoad((signal) => fetchRendition(item, content, { size: SCREEN_SIDE }, signal), []).data);
  // A browser without the codec of the pictures, often HEVC, plays the sound and reports no error.
  const [soundOnly, setSoundOnly] = useState(false);
  const notice = (
    <Notice>
      {t("noCodec")} {content.download && t("downloadInstead")}
    </Notice>
  );
  const still = (
    <div class="preview-video">
      {notice}
      {poster && <img src={poster} alt={item.name} />}
    </div>
  );
  if (needsConversion(item)) return still;
  return (
    <Original {...{ item, content }} undecodable={still}>
      {(src, onError) => (
        <div class="preview-video">
          {soundOnly && notice}
          <video
            {...{ src, poster, onError }}
            controls
            playsInline
            preload="metadata"
            onLoadedData={({ currentTarget }) => setSoundOnly(currentTarget.videoWidth === 0)}
          />
        </div>
      )}
    </Original>
  );
}

export const Sound = (shown: Shown) => (
  <Original {...shown}>{(src, onError) => <audio {...{ src, onError }} controls preload="metadata" />}</Original>
);

export const FramedPdf = (shown: Shown) => (
  <Original {...shown}>{(src, _, onLoad) => <iframe {...{ src, onLoad }} title={shown.item.name} />}</Original>
);
