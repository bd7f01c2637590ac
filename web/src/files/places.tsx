// The pages that lead to a folder: the disks, the buckets, and the root user's first upload.
import { CloudUpload, Cylinder, File, Folder, HardDrive, LockKeyhole, Plus, UsersRound } from "lucide";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { session } from "../api/session";
import {
  Badge,
  Button,
  Card,
  common,
  Empty,
  Form,
  href,
  Icon,
  type IconNode,
  Loaded,
  Name,
  navigate,
  Page,
  TextField,
  useLoad,
} from "../kit";
import { DropZone, type Picked } from "../upload/picking";
import { startUploads, UploadMenu } from "../upload/start";
import { listBuckets } from "./bucket_store";
import { createDisk, type DiskStore, ROOT_DISK } from "./disk_store";
import { askForName } from "./name_dialog";
import type { Store } from "./store";
import { t } from "./texts";

interface PlacesProps<S> {
  stores: S[];
  icon: (store: S) => IconNode;
  detail?: (store: S) => string;
  empty?: ComponentChildren;
}

function Places<S extends Store & { isNew?: boolean }>({ stores, icon, detail, empty }: PlacesProps<S>) {
  if (stores.length === 0) return <Card>{empty}</Card>;
  return (
    <div class="places">
      {stores.map((store) => (
        <a key={store.name} class="card" title={store.name} href={store.href({ path: "" })}>
          <Icon of={icon(store)} />
          <span class="grow">
            <strong>
              <Name>{store.title}</Name>
            </strong>
            {detail && <span class="muted small">{detail(store)}</span>}
          </span>
          {store.isNew && <Badge tone="info">{t("mark_new")}</Badge>}
        </a>
      ))}
    </div>
  );
}

/** The name for addresses. A title that it cannot spell gets a random ending. */
function diskNameFor(title: string): string {
  const plain = title.toLowerCase();
  if (/^[a-z0-9][a-z0-9 .-]{1,61}[a-z0-9]$/.test(plain)) return plain.replace(/[ .-]{2,}| /g, "-");
  const words = plain
    .normalize("NFKD")
    .replace(/\p{M}/gu, "")
    .slice(0, 30)
    .match(/[a-z0-9]+/g) ?? ["disk"];
  return [...words, crypto.getRandomValues(new Uint32Array(1))[0]!.toString(36)].join("-");
}

export function SharedWithMe({ disks }: { disks: DiskStore[] }) {
  const empty = (
    <Empty icon={UsersRound} title={t("nothingShared")}>
      {t("nothingSharedHint")}
    </Empty>
  );
  return (
    <Page title={t("sharedWithMe")}>
      <Places
        stores={disks.filter(({ share }) => share).sort((a, b) => Number(b.isNew) - Number(a.isNew))}
        icon={({ share }) => (share?.folder ? Folder : File)}
        detail={({ role, owner = "" }) => t("sharedFrom", { role: t(role), name: owner })}
        empty={empty}
      />
    </Page>
  );
}

export function Disks({ disks, reload }: { disks: DiskStore[]; reload: () => Promise<unknown> }) {
  const action = async (title: string) => {
    const name = diskNameFor(title);
    const created = await createDisk(name, name === title ? undefined : title);
    await reload();
    navigate(href(["disks", created.name]));
  };
  const create = () => void askForName({ title: t("newDisk"), submit: common("create"), hint: t("diskNameHint"), action });
  const others = disks.filter(({ administered }) => administered);
  const mayCreate = session.value?.may.create_disks !== false;
  const button = mayCreate && (
    <Button kind="primary" icon={Plus} onClick={create}>
      {t("newDisk")}
    </Button>
  );
  const empty = (
    <Empty icon={HardDrive} title={t("noDisks")}>
      {t(mayCreate ? "noDisksHint" : "noDisksAskHint")}
    </Empty>
  );
  return (
    <Page title={t("disks")} subtitle={t("disksHint")} actions={button}>
      <Places
        stores={disks.filter(({ mine, share, administered }) => !mine && !share && !administered)}
        icon={() => HardDrive}
        detail={({ role }) => t(role)}
        empty={empty}
      />
      {others.length > 0 && (
        <>
          <h2>{t("administered")}</h2>
          <Places stores={others} icon={({ closed }) => (closed ? LockKeyhole : HardDrive)} />
        </>
      )}
    </Page>
  );
}

export function ClosedHome({ disk }: { disk: DiskStore }) {
  const [reason, setReason] = useState("");
  return (
    <Page title={disk.title} breadcrumb={[{ label: t("disks"), href: "#/disks" }]}>
      <Card title={t("closedHome")} subtitle={t("closedHomeHint")}>
        <Form submit={t("inspect")} onSubmit={() => disk.inspect(reason)}>
          <TextField required label={t("inspectReason")} value={reason} onChange={setReason} />
        </Form>
      </Card>
    </Page>
  );
}

export function Buckets({ disks }: { disks: DiskStore[] }) {
  const buckets = useLoad(listBuckets, []);
  const empty = (
    <Empty icon={Cylinder} title={t("noBuckets")}>
      {t("noBucketsHint")}
    </Empty>
  );
  return (
    <Page title={t("buckets")} actions={<Button href="#/tenant/buckets">{t("manageBuckets")}</Button>}>
      <Loaded of={buckets}>
        {(all) => (
          <Places
            stores={all.filter((one) => !disks.some(({ name }) => name === one.name))}
            icon={() => Cylinder}
            empty={empty}
          />
        )}
      </Loaded>
    </Page>
  );
}

/** The root user has no home, and gets a disk only by uploading something. */
export function Welcome({ reload }: { reload: () => Promise<unknown> }) {
  const receive = async (picked: Picked[]) => {
    const { name } = await createDisk(ROOT_DISK);
    await reload();
    await startUploads({ name, kind: "disk" }, { id: "root", path: "" }, [], picked);
  };
  return (
    <Page fill title={t("myFiles")}>
      <div class="welcome">
        <Empty icon={CloudUpload} title={t("welcome")} action={<UploadMenu receive={receive} />}>
          {t("welcomeHint", { name: ROOT_DISK })}
        </Empty>
      </div>
      <DropZone name={t("myFiles")} onDrop={receive} />
    </Page>
  );
}
