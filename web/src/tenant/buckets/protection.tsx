// Versioning and Object Lock, which depend on each other.
import { Pencil } from "lucide";
import { xmlText } from "../../api/xml";
import { Badge, Button, Card, FormDialog, Loaded, Notice, Select, TextField } from "../../kit";
import { common, confirm, openDialog, toast, useDraft, useLoad } from "../../kit";
import { parseCount } from "../shared";
import { element, field, readXml, writeSetting } from "./configuration";
import { t } from "./texts";

/** MFA delete stays as it is, because the request does not name it. */
export const setVersioning = (bucket: string, status: "Enabled" | "Suspended") =>
  writeSetting(bucket, "versioning", element("VersioningConfiguration", field("Status", status)));

interface Lock {
  enabled: boolean;
  mode: "" | "GOVERNANCE" | "COMPLIANCE";
  period: string;
  unit: "Days" | "Years";
}

async function readLock(bucket: string, signal: AbortSignal): Promise<Lock> {
  const root = await readXml(bucket, "object-lock", signal);
  const retention = (name: string) => xmlText(root, `Rule/DefaultRetention/${name}`);
  const unit = retention("Years") ? "Years" : "Days";
  return {
    enabled: xmlText(root, "ObjectLockEnabled") === "Enabled",
    mode: retention("Mode") as Lock["mode"],
    period: retention(unit),
    unit,
  };
}

function LockDialog({ bucket, lock, onClose }: { bucket: string; lock: Lock; onClose: () => void }) {
  const [{ mode, period, unit }, bind] = useDraft(lock);
  const save = async () => {
    const rule =
      mode && element("Rule", element("DefaultRetention", field("Mode", mode), field(unit, parseCount(period, t("period")))));
    await writeSetting(bucket, "object-lock", element("ObjectLockConfiguration", field("ObjectLockEnabled", "Enabled"), rule));
    toast(common("saved"));
  };
  return (
    <FormDialog title={t("lock")} submit={lock.enabled ? common("save") : t("turnOn")} onSubmit={save} onClose={onClose}>
      {!lock.enabled && <Notice tone="warning">{t("lockForever")}</Notice>}
      <Select
        label={t("retention")}
        hint={t("retentionHint")}
        options={[
          ["", common("none")],
          ["GOVERNANCE", t("GOVERNANCE")],
          ["COMPLIANCE", t("COMPLIANCE")],
        ]}
        {...bind("mode")}
      />
      {mode && (
        <div class="tenant-fields">
          <TextField label={t("period")} inputMode="numeric" required {...bind("period")} />
          <Select label={t("unit")} options={(["Days", "Years"] as const).map((one) => [one, t(one)])} {...bind("unit")} />
        </div>
      )}
      {mode === "GOVERNANCE" && <Notice>{t("governanceHint")}</Notice>}
      {mode === "COMPLIANCE" && <Notice tone="warning">{t("complianceHint")}</Notice>}
    </FormDialog>
  );
}

export function Protection({ bucket, disk }: { bucket: string; disk: boolean }) {
  const versioning = useLoad(
    async (signal) => {
      const root = await readXml(bucket, "versioning", signal);
      return { status: xmlText(root, "Status"), mfa: xmlText(root, "MfaDelete") === "Enabled" };
    },
    [bucket],
  );
  const locking = useLoad((signal) => readLock(bucket, signal), [bucket]);
  const versioned = versioning.data?.status === "Enabled";
  const lock = locking.data;
  const fixed = (disk && "diskVersioning") || (lock?.enabled && "lockedVersioning") || (versioning.data?.mfa && "mfaDelete");
  const verb = t(versioned ? "suspend" : "turnOn");
  const toggle = () =>
    void confirm({
      title: t("versioning"),
      body: t(versioned ? "suspendVersioning" : "enableVersioning"),
      submit: verb,
      action: () => setVersioning(bucket, versioned ? "Suspended" : "Enabled"),
    }).then(versioning.reload);
  const lockButton = lock && versioned && (
    <Button
      icon={lock.enabled ? Pencil : undefined}
      onClick={() => void openDialog((close) => <LockDialog {...{ bucket, lock }} onClose={close} />).then(locking.reload)}
    >
      {lock.enabled ? common("edit") : t("turnOn")}
    </Button>
  );
  return (
    <div class="columns">
      <Card
        title={t("versioning")}
        subtitle={t("versioningHint")}
        actions={versioning.data && !fixed && <Button onClick={toggle}>{verb}</Button>}
      >
        <Loaded of={versioning}>
          {({ status }) => (
            <div class="row">
              <Badge tone={versioned ? "good" : undefined}>{t(versioned ? "on" : status ? "suspended" : "off")}</Badge>
              {fixed && <span class="muted">{t(fixed)}</span>}
            </div>
          )}
        </Loaded>
      </Card>
      {!disk && (
        <Card title={t("lock")} subtitle={t("lockHint")} actions={lockButton}>
          <Loaded of={locking}>
            {({ enabled, mode, period, unit }) => (
              <div class="row">
                <Badge tone={enabled ? "good" : undefined}>{t(enabled ? "on" : "off")}</Badge>
                {mode && `${t(mode)} · ${t(`count${unit}`, { count: Number(period) })}`}
                {versioning.data && !versioned && <span class="muted">{t("lockNeedsVersioning")}</span>}
              </div>
            )}
          </Loaded>
        </Card>
      )}
    </div>
  );
}
