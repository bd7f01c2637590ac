// Thumbnails that the browser makes from whole pictures, where the server makes none.
import { TILE_SIDE } from "./renditions";

const PIXELS_MAX = 64e6;

/** Reads only the header. A small file can describe a picture that would take gigabytes to decode. */
async function pixelsOf(picture: Blob): Promise<number> {
  const image = Object.assign(new Image(), { src: URL.createObjectURL(picture) });
  await new Promise((resolve) => (image.onload = image.onerror = resolve));
  URL.revokeObjectURL(image.src);
  return image.naturalWidth * image.naturalHeight;
}

export async function scaleDown(picture: Blob): Promise<Blob> {
  if ((await pixelsOf(picture)) > PIXELS_MAX) throw new RangeError("The picture has too many pixels for a thumbnail.");
  const bitmap = await createImageBitmap(picture);
  const side = Math.min(bitmap.width, bitmap.height);
  const canvas = new OffscreenCanvas(Math.min(side, TILE_SIDE), Math.min(side, TILE_SIDE));
  const context = canvas.getContext("2d")!;
  context.imageSmoothingQuality = "high";
  context.drawImage(bitmap, (bitmap.width - side) / 2, (bitmap.height - side) / 2, side, side, 0, 0, canvas.width, canvas.height);
  bitmap.close();
  return canvas.convertToBlob({ type: "image/webp" });
}
