// PDF and Office documents. Phones have no PDF viewer that works in a frame, so they get the pages as pictures.
import { useState } from "preact/hooks";
import { Button, Failure, Loaded, Loading, useLoad } from "../kit";
import type { Shown } from "./content";
import { kindOf } from "./kinds";
import { FramedPdf } from "./media";
import { isDeclined, NoPreview } from "./no_preview";
import { fetchRendition, SCREEN_SIDE, useBlobUrl } from "./renditions";
import { t } from "./texts";

const PAGES_AT_ONCE = 5;

/** This page and those after it, which load one by one until the server has no more. */
function PagesFrom({ item, content, page }: Shown & { page: number }) {
  const loaded = useLoad((signal) => fetchRendition(item, content, { size: SCREEN_SIDE, page }, signal), []);
  const url = useBlobUrl(loaded.data);
  const [held, setHeld] = useState(page > 1 && page % PAGES_AT_ONCE === 1);
  if (isDeclined(loaded.error)) {
    return page === 1 ? <NoPreview {...{ item, content }} cause={loaded.error} /> : <p class="muted">{t("noMorePages")}</p>;
  }
  if (!url) return loaded.error ? <Failure error={loaded.error} retry={loaded.reload} /> : <Loading />;
  if (held) return <Button onClick={() => setHeld(false)}>{t("morePages")}</Button>;
  return (
    <>
      <img src={url} alt={t("page", { page })} />
      <PagesFrom {...{ item, content }} page={page + 1} />
    </>
  );
}

function FramedOffice({ item, content }: Shown) {
  const url = useLoad(async (signal) => content.pdfUrl?.(item, signal), []);
  if (!content.pdfUrl || isDeclined(url.error)) return <NoPreview {...{ item, content }} cause={url.error} />;
  return <Loaded of={url}>{(src) => <iframe src={src} title={item.name} />}</Loaded>;
}

export function PagedDocument(shown: Shown) {
  const isPhone = matchMedia("(pointer: coarse)").matches;
  if (navigator.pdfViewerEnabled === false || (isPhone && shown.content.rendition)) {
    return (
      <div class="preview-pages">
        <PagesFrom {...shown} page={1} />
      </div>
    );
  }
  return kindOf(shown.item) === "pdf" ? <FramedPdf {...shown} /> : <FramedOffice {...shown} />;
}
