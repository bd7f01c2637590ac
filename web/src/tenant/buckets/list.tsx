import { Cylinder, Plus } from "lucide";
import { useState } from "preact/hooks";
import { disk } from "../../api/disk";
import { type BucketUsage, bucketUsage, s3, s3Xml } from "../../api/s3";
import { server } from "../../api/session";
import { xmlAll, xmlText } from "../../api/xml";
import type * as Disk from "../../generated/disk";
import { Badge, Button, Checkbox, Empty, FormDialog, Page, TextField } from "../../kit";
import { common, formatBytes, navigate, openDialog, useDraft, useLoad } from "../../kit";
import { LinkTo, Listing, caller, createdColumn, explained, orElse, pageOf } from "../shared";
import { t as shared } from "../texts";
import { createBucketKey } from "./bucket_key";
import { setVersioning } from "./protection";
import { t } from "./texts";

/** The titles of the buckets that are disks, as far as the caller may know. */
export async function diskTitles(signal: AbortSignal): Promise<Map<string, string | undefined>> {
  if (!server.value?.disks) return new Map();
  const request = disk<Disk.Operations["ListDisks"]["response"]>("GET", "disks", { signal });
  const { disks } = await orElse(request, "AccessDenied", { disks: [] });
  return new Map(disks.map(({ name, title }) => [name, title]));
}

async function listBuckets(signal: AbortSignal) {
  const disks = await diskTitles(signal);
  const buckets: Element[] = [];
  let token: string | undefined;
  do {
    const page = await s3Xml("GET", "", { query: { "continuation-token": token }, signal });
    buckets.push(...xmlAll(page, "Buckets/Bucket"));
    token = xmlText(page, "ContinuationToken");
  } while (token);
  return buckets.map((bucket) => {
    const name = xmlText(bucket, "Name");
    const title = disks.get(name);
    const label = title && title !== name ? `${title} (${name})` : name;
    // Two cells of a row share one request, which is sent when the row is shown.
    let asked: Promise<BucketUsage> | undefined;
    const usage = () => (asked ??= bucketUsage(name, signal));
    return { name, label, created: xmlText(bucket, "CreationDate"), disk: disks.has(name), usage };
  });
}

function NewBucket({ onClose }: { onClose: () => void }) {
  const [draft, bind] = useDraft({ name: "", versioning: false, lock: false, key: false });
  // After a failure of a later step, the next attempt continues with the same bucket.
  const [exists, setExists] = useState(false);
  const create = async () => {
    const name = draft.name.trim().toLowerCase();
    const badName = `${t("badName", { name })} ${t("nameHint")}`;
    if (!/^[a-z0-9][a-z0-9.-]+$/.test(name)) throw new Error(badName);
    const taken = shared("taken", { name });
    if (!exists)
      await explained(s3("PUT", name, { headers: draft.lock ? { "x-amz-bucket-object-lock-enabled": "true" } : {} }), {
        InvalidBucketName: badName,
        BucketAlreadyOwnedByYou: taken,
        BucketAlreadyExists: taken,
      });
    setExists(true);
    if (draft.versioning && !draft.lock) await setVersioning(name, "Enabled");
    if (draft.key) await createBucketKey(name);
    else navigate(pageOf("buckets", name));
  };
  return (
    <FormDialog title={t("create")} submit={common("create")} onSubmit={create} onClose={onClose}>
      <TextField label={common("name")} hint={t("nameHint")} required disabled={exists} {...bind("name")} />
      {caller().may.list_users && <Checkbox label={t("withKey")} hint={t("withKeyHint")} {...bind("key")} />}
      <Checkbox
        label={t("versioning")}
        hint={t("versioningHint")}
        {...bind("versioning")}
        value={draft.versioning || draft.lock}
        disabled={draft.lock}
      />
      <Checkbox label={t("lock")} hint={`${t("lockHint")} ${t("lockAtCreation")}`} disabled={exists} {...bind("lock")} />
    </FormDialog>
  );
}

function Kind({ disk, usage }: { disk: boolean; usage: () => Promise<BucketUsage> }) {
  const { data } = useLoad(usage, [usage]);
  return (
    <>
      <Badge tone={disk ? "info" : undefined}>{t(disk ? "disk" : "bucket")}</Badge>{" "}
      {data?.publicPath && <Badge tone="warning">{t("publicBadge")}</Badge>}
    </>
  );
}

function Stored({ usage }: { usage: () => Promise<BucketUsage> }) {
  const { data, error } = useLoad(usage, [usage]);
  if (!data) return <>{error ? "–" : "…"}</>;
  return (
    <>
      {formatBytes(data.bytes)}
      {data.uploadBytes > 0 && <div class="muted small">{t("plusUnfinished", { size: formatBytes(data.uploadBytes) })}</div>}
    </>
  );
}

export function BucketList() {
  const buckets = useLoad(listBuckets, []);
  const create = (
    <Button
      kind="primary"
      icon={Plus}
      onClick={() => void openDialog((close) => <NewBucket onClose={close} />).then(buckets.reload)}
    >
      {t("create")}
    </Button>
  );
  return (
    <Page title={t("buckets")} subtitle={t("bucketsHint")} actions={create}>
      <Listing
        label={t("buckets")}
        link={({ name, label }) => <LinkTo part="buckets" {...{ name, label }} />}
        of={buckets}
        columns={[
          { title: t("kind"), cell: ({ disk, usage }) => <Kind disk={disk} usage={usage} /> },
          createdColumn(),
          { title: t("stored"), kind: "number", cell: ({ usage }) => <Stored usage={usage} /> },
        ]}
        empty={
          <Empty icon={Cylinder} title={t("noBuckets")}>
            {t("noBucketsHint")}
          </Empty>
        }
      />
    </Page>
  );
}
