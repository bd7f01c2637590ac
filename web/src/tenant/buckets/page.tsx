import { FolderOpen, Trash2 } from "lucide";
import { WithEndpoint } from "../../account/endpoint";
import { bucketUsage, s3 } from "../../api/s3";
import { server } from "../../api/session";
import { post } from "../../cluster/api";
import { DiskLosses } from "../../files/losses";
import { Button, Card, Copyable, Facts, Loaded, Notice, Page, Stat } from "../../kit";
import { common, confirm, formatBytes, formatNumber, href, navigate, toast, useLoad } from "../../kit";
import { LimitsCard } from "../limits";
import { Sections, caller, explained, mayViewUsage, orElse, pageOf } from "../shared";
import { t as shared } from "../texts";
import { BucketPolicy, PublicAccessBlock } from "./access";
import { Cors } from "./cors";
import { Lifecycle } from "./lifecycle";
import { diskTitles } from "./list";
import { Protection } from "./protection";
import { Replication } from "./replication";
import { t } from "./texts";
import { UnfinishedUploads } from "./unfinished";

async function deleteBucket(name: string, disk: boolean) {
  const action = () => explained(s3("DELETE", name), { BucketNotEmpty: t(disk ? "diskNotEmpty" : "notEmpty") });
  if (
    !(await confirm({
      title: shared("deleteNamed", { name }),
      body: (
        <>
          <p>{t("deleteHint")}</p>
          {disk && <DiskLosses disk={name} change={{ nodes: ["root"] }} />}
        </>
      ),
      submit: common("delete"),
      danger: true,
      action,
    }))
  )
    return;
  toast(shared("deleted", { name }));
  navigate(pageOf("buckets"), true);
}

async function destroyDisk(name: string) {
  const confirmed = await confirm({
    title: t("destroyNamed", { name }),
    body: (
      <>
        <p>{t("destroyHint")}</p>
        <DiskLosses disk={name} change={{ nodes: ["root"] }} />
      </>
    ),
    submit: t("destroyDisk"),
    danger: true,
    typed: name,
    action: () => post("kms/destructions", { tenant: caller().tenant, bucket: name }),
  });
  if (!confirmed) return;
  toast(t("destroying", { name }));
  navigate(pageOf("buckets"), true);
}

const PublicAddress = ({ url }: { url: string }) => (
  <>
    <Copyable text={url} />
    <div class="muted small">{t("publicAddressHint")}</div>
  </>
);

export function BucketPage({ name }: { name: string }) {
  const bucket = useLoad(
    async (signal) => {
      // A response to HEAD has no error code. Settings may be open to a caller who may not list the bucket.
      const usage = explained(orElse(bucketUsage(name, signal), "Http403", undefined), { Http404: t("noSuchBucket") });
      const [stored, disks] = await Promise.all([usage, diskTitles(signal)]);
      return { stored, disk: disks.has(name) };
    },
    [name],
  );
  const actions = bucket.data && (
    <>
      <Button icon={FolderOpen} href={href([bucket.data.disk ? "disks" : "buckets", name])}>
        {t("browse")}
      </Button>
      <Button icon={Trash2} onClick={() => void deleteBucket(name, bucket.data!.disk)}>
        {t("deleteBucket")}
      </Button>
      {bucket.data.disk && caller().operator && (
        <Button icon={Trash2} onClick={() => void destroyDisk(name)}>
          {t("destroyDisk")}
        </Button>
      )}
    </>
  );
  return (
    <Page title={name} breadcrumb={[{ label: t("buckets"), href: pageOf("buckets") }]} actions={actions}>
      <Loaded of={bucket}>
        {({ stored, disk }) => {
          const general = (
            <>
              {stored?.publicPath && <Notice tone="warning">{t("publicNotice")}</Notice>}
              {stored && (
                <div class="columns narrow">
                  <Stat label={t("stored")} value={formatBytes(stored.bytes)} />
                  <Stat label={t("objects")} value={formatNumber(stored.objects)} />
                  {stored.uploadBytes > 0 && (
                    <UnfinishedUploads bucket={name} bytes={stored.uploadBytes} onChange={bucket.reload} />
                  )}
                </div>
              )}
              <Protection bucket={name} disk={disk} />
              <Card title={t("connect")}>
                <WithEndpoint>
                  {(url) => (
                    <Facts
                      facts={[
                        [t("endpoint"), <Copyable text={url} />],
                        [t("region"), <Copyable text={server.value!.region} />],
                        ["ARN", <Copyable text={`arn:aws:s3:::${name}`} />],
                        !!stored?.publicPath && [t("publicAddress"), <PublicAddress url={url + stored.publicPath} />],
                      ]}
                    />
                  )}
                </WithEndpoint>
              </Card>
            </>
          );
          const access = { bucket: name, onChange: bucket.reload };
          return (
            <Sections
              sections={[
                ["general", t("general"), general],
                ["access", t("access"), [<BucketPolicy {...access} />, <PublicAccessBlock {...access} disk={disk} />]],
                ["lifecycle", t("lifecycle"), <Lifecycle bucket={name} disk={disk} />],
                ["cors", t("cors"), <Cors bucket={name} />],
                !disk && ["replication", t("replication"), <Replication bucket={name} />],
                mayViewUsage() && ["quota", t("quota"), <LimitsCard of="bucket" name={name} />],
              ]}
            />
          );
        }}
      </Loaded>
    </Page>
  );
}
