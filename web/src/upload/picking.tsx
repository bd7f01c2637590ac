// Getting files from the user: by a dialog, or by dropping files and folders on the window.
import { CloudUpload } from "lucide";
import { useEffect, useRef, useState } from "preact/hooks";
import { attempt, formatName, Icon } from "../kit";
import { inParallel } from "../kit/concurrency";
import { t } from "./texts";

/** `path` is relative to where it is dropped. An empty folder has an empty file, and its path ends with "/". */
export interface Picked {
  path: string;
  file: File;
}

const FILES_MAX = 200_000;

function checkCount(count: number) {
  if (count > FILES_MAX) throw new Error(t("tooMany", { max: FILES_MAX }));
}

/** `receive` is not called if the user cancels. */
export function pick(what: "file" | "files" | "folder" | "photos", receive: (picked: Picked[]) => unknown) {
  const input = Object.assign(document.createElement("input"), {
    type: "file",
    hidden: true,
    multiple: what === "files" || what === "photos",
    accept: what === "photos" ? "image/*,video/*,.heic,.heif,.dng" : "",
    webkitdirectory: what === "folder",
  });
  input.addEventListener("cancel", () => input.remove());
  input.addEventListener("change", () => {
    input.remove();
    void attempt(() => {
      checkCount(input.files!.length);
      return receive([...input.files!].map((file) => ({ path: file.webkitRelativePath || file.name, file })));
    });
  });
  document.body.append(input); // Safari ignores an input that is not in the document
  input.click();
}

async function collect(entry: FileSystemEntry, prefix: string, picked: Picked[]): Promise<void> {
  const path = prefix + entry.name;
  const unreadable = (reject: (error: Error) => void) => () => reject(new Error(t("cannotRead", { name: formatName(path) })));
  checkCount(picked.length);
  if (entry.isFile) {
    const file = await new Promise<File>((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, unreadable(reject)));
    picked.push({ path, file });
    return;
  }
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  // Each call returns only some of the entries.
  for (let first = true; ; first = false) {
    const children = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, unreadable(reject)));
    if (children.length === 0 && first) picked.push({ path: `${path}/`, file: new File([], entry.name) });
    if (children.length === 0) return;
    await inParallel(children, 8, (child) => collect(child, `${path}/`, picked));
  }
}

async function dropped(transfer: DataTransfer): Promise<Picked[]> {
  // The items are only valid until the first await.
  const items = [...transfer.items].map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
  const picked: Picked[] = [];
  for (const { entry, file } of items) {
    if (entry?.isDirectory) await collect(entry, "", picked);
    else if (file) picked.push({ path: file.name, file });
  }
  return picked;
}

const hasFiles = (event: DragEvent) => !!event.dataTransfer?.types.includes("Files");

// Where nothing takes a drop, the browser would open the file and so end the uploads.
addEventListener("dragover", (event) => {
  if (!hasFiles(event) || event.defaultPrevented) return;
  event.preventDefault();
  event.dataTransfer!.dropEffect = "none";
});

export interface DropTarget {
  name: string;
  onDrop: (picked: Picked[]) => unknown;
}

/** While it is rendered, the whole window takes drops. `targetAt` gives another destination for a part of the page. */
export function DropZone({ targetAt, ...whole }: DropTarget & { targetAt?: (element: Element) => DropTarget | undefined }) {
  const [over, setOver] = useState<string | undefined>(undefined);
  const [reading, setReading] = useState(false);
  const find = ({ target }: DragEvent) => (target instanceof Element && targetAt?.(target)) || whole;
  const targetOf = useRef(find);
  targetOf.current = find;
  useEffect(() => {
    const abort = new AbortController();
    const options = { signal: abort.signal };
    const accept = (event: DragEvent) => {
      const accepted = hasFiles(event) && !document.querySelector("dialog[open]");
      if (accepted) event.preventDefault();
      return accepted;
    };
    const drop = (event: DragEvent) => {
      setOver(undefined);
      const handle = targetOf.current(event).onDrop; // the user may leave the folder while a large drop is being read
      if (!accept(event)) return;
      setReading(true);
      void attempt(async () => handle(await dropped(event.dataTransfer!).finally(() => setReading(false))));
    };
    const hover = (event: DragEvent) => setOver(accept(event) ? targetOf.current(event).name : undefined);
    document.addEventListener("dragenter", hover, options);
    document.addEventListener("dragover", hover, options);
    document.addEventListener("dragleave", (event) => event.relatedTarget || setOver(undefined), options);
    document.addEventListener("drop", drop, options);
    return () => abort.abort();
  }, []);
  if (reading)
    return (
      <div class="toasts">
        <p class="toast" role="status">
          <span class="spinner" />
          {t("reading")}
        </p>
      </div>
    );
  return (
    over !== undefined && (
      <div class="drop-zone">
        <p>
          <Icon of={CloudUpload} />
          {t("dropHere", { name: formatName(over) })}
        </p>
      </div>
    )
  );
}
