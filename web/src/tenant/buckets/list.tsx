import { Cylinder, Plus } from "lucide";
import { useState } from "preact/hooks";
import { disk } from "../../api/disk";
import { bucketUsage, s3, s3Xml } from "../../api/s3";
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
    return { name, label, created: xmlText(bucket, "CreationDate"), disk: disks.has(name) };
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

function Stored({ bucket }: { bucket: string }) {
  const { data, error } = useLoad((signal) => bucketUsage(bucket, signal), [bucket]);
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
          { title: t("kind"), cell: ({ disk }) => <Badge tone={disk ? "info" : undefined}>{t(disk ? "disk" : "bucket")}</Badge> },
          createdColumn(),
          { title: t("stored"), kind: "number", cell: ({ name }) => <Stored bucket={name} /> },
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
