// The open preview is part of the address, so that it survives a reload and the Back button closes it.
import { useEffect } from "preact/hooks";
import { href, navigate, route, toastError, useLoad } from "../kit";
import type { Content } from "../preview/content";
import type { Listing } from "./listing";
import type { Item } from "./store";
import { t } from "./texts";

/** Whether the previous entry of the history is this page without the preview. */
let openedHere = false;

const addressWith = (preview?: string) => href(route.value.path, { ...Object.fromEntries(route.value.query), preview });

export function openPreview({ id }: Item) {
  openedHere = true;
  navigate(addressWith(id));
}

function closePreview() {
  if (openedHere) history.back();
  else navigate(addressWith(), true);
  openedHere = false;
}

route.subscribe(({ query }) => {
  if (!query.has("preview")) openedHere = false;
});

/** `items` are those of `listing`, in the order shown. */
export function AddressedPreview({ items, listing, content }: { items: Item[]; listing: Listing; content: Content }) {
  const id = route.value.query.get("preview");
  const files = id === null ? [] : items.filter(({ folder }) => !folder);
  const item = files.find((one) => one.id === id);
  const viewer = useLoad(async () => (item ? import("../preview/viewer") : undefined), [!item]);
  const missing = id !== null && !item && listing.state === "complete" && !listing.error;
  useEffect(() => {
    if (!missing && !viewer.error) return;
    toastError(viewer.error ?? t("previewMissing"));
    closePreview();
  }, [missing, viewer.error]);
  if (!item || !viewer.data) return null;
  const { Viewer } = viewer.data;
  return <Viewer {...{ item, files, content }} onStep={(next) => navigate(addressWith(next.id), true)} onClose={closePreview} />;
}
