// The open preview is part of the address, so that it survives a reload and the Back button closes it.
import { useEffect, useRef } from "preact/hooks";
import { href, navigate, route, toastError, useLoad } from "../kit";
import type { Content } from "../preview/content";
import type { Action } from "./list";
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

interface Props {
  /** Those of `listing`, in the order shown. */
  items: Item[];
  listing: Listing;
  content: Content;
  actions: (items: Item[]) => (Action | false | undefined)[];
}

export function AddressedPreview({ items, listing, content, actions }: Props) {
  const id = route.value.query.get("preview");
  const files = id === null ? [] : items.filter(({ folder }) => !folder);
  const item = files.find((one) => one.id === id);
  const viewer = useLoad(async () => (item ? import("../preview/viewer") : undefined), [!item]);
  // When the user deletes the file, the viewer goes on to its neighbor.
  const deleting = useRef<{ id: string; next?: string } | undefined>(undefined);
  const deleted = !item && id === deleting.current?.id;
  useEffect(() => {
    if (!deleted) return;
    if (deleting.current?.next) navigate(addressWith(deleting.current.next), true);
    else closePreview();
  }, [deleted]);
  const missing = id !== null && !item && !deleted && listing.state === "complete" && !listing.error;
  useEffect(() => {
    if (!missing && !viewer.error) return;
    toastError(viewer.error ?? t("previewMissing"));
    closePreview();
  }, [missing, viewer.error]);
  if (!item || !viewer.data) return null;
  const { Viewer } = viewer.data;
  const index = files.indexOf(item);
  const run = (action: Action) => {
    if (action.key === "Delete") deleting.current = { id: item.id, next: (files[index + 1] ?? files[index - 1])?.id };
    return action.run();
  };
  const commands = actions([item]).flatMap((action) =>
    action && action.inViewer ? [{ ...action, run: () => run(action) }] : [],
  );
  return (
    <Viewer
      {...{ item, files, content, commands }}
      onStep={(next) => navigate(addressWith(next.id), true)}
      onClose={closePreview}
    />
  );
}
