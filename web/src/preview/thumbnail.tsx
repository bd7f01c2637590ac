// The server has no image decoder, so the browser scales pictures down. The results are kept only in memory.
import type { Item } from "../files/store";
import { Icon, useLoad } from "../kit";
import { limiter, sleep } from "../kit/concurrency";
import type { Content } from "./content";
import { KIND_ICONS, kindOf } from "./kinds";

const PICTURE_BYTES_MAX = 25 << 20;
const PIXELS_MAX = 64e6;
const SIDE = 360;
const KEPT_MAX = 1000;

const inTurn = limiter(2);
const kept = new Map<string, string>();

/** Reads only the header. A small file can describe a picture that would take gigabytes to decode. */
async function pixelsOf(picture: Blob): Promise<number> {
  const image = Object.assign(new Image(), { src: URL.createObjectURL(picture) });
  await new Promise((resolve) => (image.onload = image.onerror = resolve));
  URL.revokeObjectURL(image.src);
  return image.naturalWidth * image.naturalHeight;
}

async function scaleDown(picture: Blob): Promise<Blob> {
  if ((await pixelsOf(picture)) > PIXELS_MAX) throw new RangeError("The picture has too many pixels for a thumbnail.");
  const bitmap = await createImageBitmap(picture);
  const side = Math.min(bitmap.width, bitmap.height);
  const canvas = new OffscreenCanvas(Math.min(side, SIDE), Math.min(side, SIDE));
  const context = canvas.getContext("2d")!;
  context.imageSmoothingQuality = "high";
  context.drawImage(bitmap, (bitmap.width - side) / 2, (bitmap.height - side) / 2, side, side, 0, 0, canvas.width, canvas.height);
  bitmap.close();
  return canvas.convertToBlob({ type: "image/webp" });
}

async function makeThumbnail(key: string, item: Item, content: Content, signal: AbortSignal): Promise<string> {
  await sleep(100, signal); // tiles that only scroll by are not fetched
  const thumbnail = await inTurn(async () => {
    signal.throwIfAborted();
    return scaleDown(await (await content.fetch(item, {}, signal)).blob());
  });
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
  const kind = kindOf(item);
  return <Icon of={KIND_ICONS[kind]} class={`kind-${kind}`} />;
}

/** A picture's thumbnail. Until it is ready, and for everything else, the icon. */
export function Thumbnail({ item, content }: { item: Item; content?: Content }) {
  const key = `${item.id} ${item.revision}`;
  const wanted = content && !content.counted && kindOf(item) === "image" && item.size <= PICTURE_BYTES_MAX;
  const { data } = useLoad(async (signal) => wanted && (kept.get(key) ?? makeThumbnail(key, item, content, signal)), [key]);
  const url = data || (wanted && kept.get(key));
  return <span class="thumbnail">{url ? <img src={url} alt="" draggable={false} /> : <KindIcon item={item} />}</span>;
}
