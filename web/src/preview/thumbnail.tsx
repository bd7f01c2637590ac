import { Play } from "lucide";
import { hasCode } from "../files/errors";
import type { Item } from "../files/store";
import { Icon, useLoad } from "../kit";
import { limiter, sleep } from "../kit/concurrency";
import type { Content } from "./content";
import { iconOf, typeOf } from "./icons";
import { extensionOf, kindOf, needsConversion } from "./kinds";
import { fetchRendition, TILE_SIDE } from "./renditions";
import { scaleDown } from "./scale_down";

const PICTURE_BYTES_MAX = 25 << 20;
const KEPT_MAX = 1000;

const inTurn = limiter(3);
const kept = new Map<string, string>();

async function loadTile(item: Item, content: Content, signal: AbortSignal): Promise<Blob> {
  signal.throwIfAborted();
  try {
    return await fetchRendition(item, content, { size: TILE_SIDE }, signal);
  } catch (error) {
    const lacksDecoder = hasCode(error, "PreviewsUnavailable") || extensionOf(item) === "bmp";
    if (!lacksDecoder || kindOf(item) !== "image" || needsConversion(item) || item.size > PICTURE_BYTES_MAX) throw error;
    return scaleDown(await (await content.fetch(item, {}, signal)).blob());
  }
}

async function makeThumbnail(key: string, load: () => Promise<Blob>, signal: AbortSignal): Promise<string> {
  await sleep(100, signal); // tiles that only scroll by are not fetched
  const thumbnail = await inTurn(load);
  const url = URL.createObjectURL(thumbnail);
  kept.set(key, url);
  for (const [oldKey, oldUrl] of kept) {
    if (kept.size <= KEPT_MAX) break;
    kept.delete(oldKey);
    URL.revokeObjectURL(oldUrl);
  }
  return url;
}

export function KindIcon({ item }: { item: Pick<Item, "name" | "folder"> }) {
  return <Icon of={iconOf(item)} class={`kind-${typeOf(item)}`} />;
}

/** The thumbnail of a picture, video or PDF. Until it is ready, and for everything else, the icon. */
export function Thumbnail({ item, content, small }: { item: Item; content?: Content; small: boolean }) {
  const key = `${item.id} ${item.revision}`;
  const wanted = content && !content.counted && item.size > 0 && ["image", "video", !small && "pdf"].includes(kindOf(item));
  // A small one is not worth the download of the whole picture.
  const load = (from: Content, signal: AbortSignal) => () =>
    small ? fetchRendition(item, from, { size: TILE_SIDE }, signal) : loadTile(item, from, signal);
  const { data } = useLoad(
    async (signal) => wanted && (kept.get(key) ?? makeThumbnail(key, load(content, signal), signal)),
    [key, small],
  );
  const url = data || (wanted && kept.get(key));
  return (
    <span class="thumbnail">
      {url ? <img src={url} alt="" draggable={false} /> : <KindIcon item={item} />}
      {url && kindOf(item) === "video" && <Icon of={Play} class="thumbnail-play" />}
    </span>
  );
}
