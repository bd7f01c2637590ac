// Uploads of a signed-in user: what happens between choosing files and the queue.
import { computed } from "@preact/signals";
import { FileUp, FolderUp, ImageUp, Upload as UploadIcon, X } from "lucide";
import { session } from "../api/session";
import { baseName, claimName, type Item, parentPath, type Store } from "../files/store";
import { Button, Dialog, formatName, Menu, Name, openDialog, route, toastError } from "../kit";
import { dockedPanel } from "../kit/dock";
import { Folders } from "./folders";
import { continues } from "./multipart";
import { pick, type Picked } from "./picking";
import { clear, enqueue, queue, resume, suspend, unsentCount, type Upload } from "./queue";
import { abortMultipart } from "./s3_parts";
import { targetFor } from "./targets";
import { t } from "./texts";
import { Tray, TrayRow } from "./tray";
import { fingerprintOf, type Unfinished, unfinished, uploader } from "./unfinished";

const NAMES_SHOWN = 5;

type Choice = "replace" | "skip" | "keepBoth";

async function askAboutClashes(names: string[], anyFolder: boolean): Promise<Choice | undefined> {
  let chosen: Choice | undefined;
  await openDialog((close) => (
    <Dialog title={t("clashTitle", { count: names.length })} onClose={close}>
      <div class="stack tight">
        {names.slice(0, NAMES_SHOWN).map((name) => (
          <Name key={name}>{name}</Name>
        ))}
        {names.length > NAMES_SHOWN && t("more", { count: names.length - NAMES_SHOWN })}
      </div>
      {anyFolder && <p class="muted">{t("clashHint")}</p>}
      <div class="row buttons">
        {(["keepBoth", "replace", "skip"] as const).map((choice) => (
          <Button
            key={choice}
            kind={choice === "keepBoth" ? "primary" : undefined}
            onClick={() => {
              chosen = choice;
              close();
            }}
          >
            {t(choice)}
          </Button>
        ))}
      </div>
    </Dialog>
  ));
  return chosen;
}

/** `present` is what the folder is known to contain. A name that turns out to be taken otherwise fails its upload. */
export async function startUploads(
  store: Pick<Store, "name" | "kind">,
  folder: Pick<Item, "id" | "path">,
  present: Item[],
  picked: Picked[],
) {
  const topOf = (path: string) => path.split("/", 1)[0]!;
  const isFolder = new Map(picked.map(({ path }) => [topOf(path), path.includes("/")]));
  const taken = new Set(present.map(({ name }) => name));
  const clashing = new Set([...isFolder.keys()].filter((name) => taken.has(name)));
  const anyFolder = [...clashing].some((name) => isFolder.get(name));
  const choice = clashing.size > 0 ? await askAboutClashes([...clashing], anyFolder) : "keepBoth";
  if (!choice) return;
  for (const name of isFolder.keys()) taken.add(name);
  const renamed = new Map(
    choice === "keepBoth" ? [...clashing].map((one) => [one, claimName(one, isFolder.get(one)!, taken)]) : [],
  );
  const files = picked.map(({ path, file }) => {
    const top = topOf(path);
    const clash = clashing.has(top) && choice !== "keepBoth" ? choice : ("fail" as const);
    return { path: folder.path + (renamed.get(top) ?? top) + path.slice(top.length), file, clash };
  });
  enqueue(targetFor(store.name, store.kind === "disk" ? new Folders(store.name, folder) : undefined), files);
}

type Receiver = (picked: Picked[]) => unknown;

export function UploadMenu({ receive, receivePhotos }: { receive: Receiver; receivePhotos?: Receiver }) {
  const items = [
    { label: t("uploadFiles"), icon: FileUp, run: () => pick("files", receive) },
    { label: t("uploadFolder"), icon: FolderUp, run: () => pick("folder", receive) },
    receivePhotos && { label: t("uploadPhotos"), icon: ImageUp, run: () => pick("photos", receivePhotos) },
  ];
  return (
    <Menu label={t("upload")} kind="primary" icon={UploadIcon} items={items}>
      {t("upload")}
    </Menu>
  );
}

function interruptedRow(record: Unfinished) {
  const { bucket, isDisk, parent, key: path, replace } = record;
  const top = parent ? { id: parent, path: parentPath(path) } : { id: "root", path: "" };
  const proceed = async ([picked]: Picked[]) => {
    if (!picked || (await fingerprintOf(picked.file)) !== record.fingerprint) throw new Error(t("otherFile"));
    const target = targetFor(bucket, isDisk ? new Folders(bucket, top) : undefined);
    enqueue(target, [{ path, file: picked.file, clash: replace ? "replace" : "fail" }]);
  };
  const label = t("cancel", { name: formatName(baseName(path)) });
  return (
    <TrayRow key={record.uploadId} path={path} status={t("chooseAgain")}>
      <Button small onClick={() => pick("file", proceed)}>
        {t("choose")}
      </Button>
      <Button kind="quiet" small icon={X} label={label} onClick={() => abortMultipart(record)} />
    </TrayRow>
  );
}

function UserTray() {
  const isQueued = (record: Unfinished) => queue.value.uploads.some((one) => one.state !== "done" && continues(one, record));
  return <Tray interrupted={unfinished.value.filter((record) => !isQueued(record)).map(interruptedRow)} />;
}

dockedPanel.value = UserTray;

// Leaving a page dismisses the message that all went well.
route.subscribe(() => {
  if (queue.peek().uploads.every(({ state }) => state === "done" || state === "skipped")) clear();
});

let owner: string | undefined;
let suspended: Upload[] = [];

// Uploads wait while there is no session. They continue for the same user, and never as another.
computed(() => (session.value?.must_change_password ? undefined : session.value?.arn)).subscribe((arn) => {
  if (arn === undefined) return void (suspended = suspend());
  uploader.value = arn;
  if (arn === owner) resume(suspended);
  else {
    const count = unsentCount();
    clear();
    if (count > 0) toastError(t("otherUser", { count }));
  }
  owner = arn;
  suspended = [];
});
