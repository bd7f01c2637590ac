// What a user can do with files and folders.
import {
  Activity as ActivityIcon,
  ChartPie,
  Copy,
  Download,
  Eye,
  FilePen,
  FolderInput,
  FolderOpen,
  History,
  LogOut,
  Pencil,
  Rewind as RewindIcon,
  Share2,
  Trash2,
  Users,
} from "lucide";
import { editorOf } from "../editor/opening";
import { common, confirm, href, type MenuItems, navigate, openDialog } from "../kit";
import { Destination } from "./destination";
import { DiskStore } from "./disk_store";
import { download } from "./download";
import { rethrow } from "./errors";
import { favoriteAction } from "./favorites";
import type { Action } from "./list";
import { acceptsLosses, DiskLosses } from "./losses";
import { askForName } from "./name_dialog";
import { openPreview } from "./preview_address";
import { describe, report } from "./report";
import { type Item, mayArrange, parentPath, type Store } from "./store";
import { t } from "./texts";
import { Versions } from "./versions";

export class Actions {
  /** `changed` is called after anything that may have changed the store, and `shared` after what may have changed its marks. */
  constructor(
    private readonly store: Store,
    private readonly disks: DiskStore[],
    private readonly changed: () => void,
    private readonly shared = changed,
  ) {}

  private get disk() {
    return this.store instanceof DiskStore ? this.store : undefined;
  }

  open(item: Item) {
    if (item.folder) navigate(this.store.href(item));
    else openPreview(item);
  }

  makeFolder(parent: Item) {
    const action = (name: string) => this.store.makeFolder(parent, name).finally(this.changed);
    void askForName({ title: t("newFolder"), submit: common("create"), action });
  }

  private rename(item: Item) {
    const parent = { ...item, id: item.parent, path: parentPath(item.path) };
    const action = async (name: string) => {
      const [failed] = await this.store.move(this.store, [{ item, name }], parent).finally(this.changed);
      if (failed) rethrow(failed.error);
    };
    void askForName({ title: t("rename"), submit: t("rename"), item, action });
  }

  async moveInto(items: Item[], folder: Item) {
    const transfers = items.map((item) => ({ item, name: item.name }));
    report("moved", items, await this.store.move(this.store, transfers, folder).finally(this.changed));
  }

  private transfer(action: "move" | "copy", items: Item[]) {
    const { store } = this;
    const disks = this.disks.filter(({ closed }) => !closed || store.kind === "bucket");
    void openDialog((close) => <Destination {...{ action, items, disks }} from={store} onClose={close} />).then(this.changed);
  }

  private async remove(items: Item[]) {
    const { disk } = this;
    const removing = () => this.store.remove(items).finally(this.changed);
    if (!disk) {
      const action = async () => report("deleted", items, await removing());
      const title = t("deleteTitle", { what: describe(items) });
      return void confirm({ title, body: t("deleteBody"), submit: common("delete"), danger: true, action });
    }
    const question = { title: t("deleteTitle", { what: describe(items) }), submit: common("delete"), hint: t("backWithRestore") };
    if (!(await acceptsLosses(disk.name, { nodes: items.map(({ id }) => id) }, question))) return;
    report("trashed", items, await removing(), async (removed) => {
      const entries = removed.map((item) => ({ ...item, revision: "" }));
      report("restored", entries, await disk.restore(entries).finally(this.changed));
    });
  }

  private share(item: Item): Action | undefined {
    const { disk } = this;
    if (!disk) return undefined;
    const run = async () => {
      const { ShareDialog } = await import("../sharing/share_dialog");
      void openDialog((close) => <ShareDialog {...{ disk, item }} changed={this.shared} onClose={close} />);
    };
    return { label: t("share"), icon: Share2, prominent: true, inViewer: true, part: ".mark", run };
  }

  private size(folder: Item): Action | undefined {
    const { disk } = this;
    if (!disk || !folder.folder) return undefined;
    const run = async () => void (await import("./space")).showSize(disk, folder);
    return { label: t("showSize"), icon: ChartPie, run };
  }

  private activity(folder: Item): Action | undefined {
    const { disk } = this;
    if (!disk || !folder.folder) return undefined;
    const run = async () => {
      const { Activity } = await import("../finding/activity");
      void openDialog((close) => <Activity {...{ disk, folder }} onClose={close} />);
    };
    return { label: t("activity"), icon: ActivityIcon, run };
  }

  private rewind(folder: Item): Action | undefined {
    const store = this.disk;
    if (!store?.writable || store.share) return undefined;
    const run = async () => {
      const { Rewind } = await import("./rewind");
      void openDialog((close) => <Rewind {...{ store, folder }} onClose={close} />);
    };
    return { label: t("rewind"), icon: RewindIcon, run };
  }

  /** `found` is whether the items are the results of a search. */
  forItems(items: Item[], found: boolean): (Action | false | undefined)[] {
    const { store } = this;
    const writable = mayArrange(store);
    const one = items.length === 1 ? items[0] : undefined;
    const file = one?.folder ? undefined : one;
    const editor = file && editorOf(store, file);
    const versions = () => void openDialog((close) => <Versions store={store} file={file!} onClose={close} />).then(this.changed);
    return [
      one && { label: t("open"), icon: Eye, run: () => this.open(one) },
      !!editor && { label: common("edit"), icon: FilePen, run: () => navigate(editor) },
      found &&
        one && { label: t("showInFolder"), icon: FolderOpen, run: () => navigate(store.href({ path: parentPath(one.path) })) },
      { label: t(file ? "download" : "downloadZip"), icon: Download, prominent: true, run: () => download(store, items) },
      one && this.share(one),
      this.disk && favoriteAction(this.disk, items, this.changed),
      writable && one && { label: t("rename"), icon: Pencil, key: "F2", separated: true, run: () => this.rename(one) },
      writable && { label: t("move"), icon: FolderInput, prominent: true, run: () => this.transfer("move", items) },
      { label: t("copy"), icon: Copy, run: () => this.transfer("copy", items) },
      one && this.size(one),
      one && this.activity(one),
      file ? { label: t("versions"), icon: History, run: versions } : one && this.rewind(one),
      writable && {
        label: common("delete"),
        icon: Trash2,
        key: "Delete",
        prominent: true,
        inViewer: true,
        danger: true,
        separated: true,
        run: () => this.remove(items),
      },
    ];
  }

  /** For the folder that is open. */
  forFolder(folder: Item): MenuItems {
    const { disk, store } = this;
    return [
      { label: t("downloadZip"), icon: Download, run: () => download(store, [{ ...folder, name: folder.name || store.name }]) },
      this.share(folder),
      this.size(folder),
      this.activity(folder),
      this.rewind(folder),
      disk?.managed && { label: t("members"), icon: Users, separated: true, run: () => openMembers(disk, this.shared) },
      disk?.managed && { label: t("retention"), icon: History, run: () => openRetention(disk) },
      disk?.managed && !disk.mine && { label: t("renameDisk"), icon: Pencil, run: () => renameDisk(disk) },
      disk && { label: t("trash"), icon: Trash2, run: () => navigate(href(["trash"], { disk: disk.name })) },
      disk?.mayLeave && { label: t("leave"), icon: LogOut, danger: true, separated: true, run: () => void leave(disk) },
    ];
  }
}

async function leave(disk: DiskStore) {
  const action = () => disk.call("DELETE", "membership");
  const question = {
    title: t("leaveTitle", { name: disk.title }),
    body: (
      <>
        <p>{t("leaveBody")}</p>
        {!disk.share && <DiskLosses disk={disk.name} change={{ role: "none" }} hint={t("endsForGood")} />}
      </>
    ),
    submit: t("leave"),
    danger: true,
    action,
  };
  if (await confirm(question)) navigate(disk.share ? "#/shared" : "#/disks");
}

function renameDisk(disk: DiskStore) {
  const item = { name: disk.title, folder: true };
  void askForName({
    title: t("renameDisk"),
    submit: t("rename"),
    hint: t("renameDiskHint"),
    item,
    action: (name) => disk.setTitle(name),
  });
}

async function openMembers(disk: DiskStore, closed: () => void) {
  const { Members } = await import("../sharing/members");
  void openDialog((close) => <Members disk={disk} onClose={close} />).then(closed);
}

async function openRetention(disk: DiskStore) {
  const { RetentionDialog } = await import("../sharing/retention");
  void openDialog((close) => <RetentionDialog disk={disk} onClose={close} />);
}
