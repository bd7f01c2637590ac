// The quotas and rate limits of a tenant, a user or a bucket.
import { Pencil } from "lucide";
import { admin } from "../api/admin";
import type * as Admin from "../generated/admin";
import { Button, Card, Facts, FormDialog, Loaded, Meter, TextField } from "../kit";
import { common, formatBytes, formatNumber, openDialog, parseLimit, toast, useDraft, useLoad } from "../kit";
import { caller, exactBytes, parseCount } from "./shared";
import { t } from "./texts";

type Limits = Partial<Admin.LimitList["items"][number]>;

interface Subject {
  of: "tenant" | "user" | "bucket";
  name: string;
}

const FIELDS = [
  { key: "bytes", size: true, used: "storedBytes", example: "500 GiB" },
  { key: "softBytes", size: true, used: "storedBytes" },
  { key: "objects", size: false, used: "storedObjects" },
  { key: "softObjects", size: false, used: "storedObjects" },
  { key: "buckets", size: false, used: "storedBuckets" },
  { key: "softBuckets", size: false, used: "storedBuckets" },
  { key: "bytesInPerSecond", size: true, example: "100 MiB" },
  { key: "bytesOutPerSecond", size: true },
  { key: "requestsPerSecond", size: false },
] as const;
type Field = (typeof FIELDS)[number];

const pathOf = ({ of, name }: Subject) => `tenants/${encodeURIComponent(of === "tenant" ? name : caller().tenant)}/limits`;

function textOf(limits: Limits, { key, size }: Field): string {
  const value = limits[key];
  if (value === undefined) return "";
  return size ? exactBytes(value) : formatNumber(value);
}

function LimitsDialog({ subject, limits, onClose }: { subject: Subject; limits: Limits; onClose: () => void }) {
  const fields = FIELDS.filter(({ key }) => subject.of !== "bucket" || !/buckets$/i.test(key));
  const [draft, bind] = useDraft(Object.fromEntries(fields.map((field) => [field.key, textOf(limits, field)])));
  // The API leaves alone what a request does not name, so only the edited fields are sent.
  const save = async () => {
    const changes = fields.flatMap((field): [string, string | number | null][] => {
      const text = draft[field.key]?.trim() ?? "";
      if (text === textOf(limits, field)) return [];
      if (!text) return [[field.key, null]];
      return [[field.key, field.size ? parseLimit(text) : parseCount(text, t(field.key))]];
    });
    if (changes.length === 0) return;
    if (subject.of !== "tenant") changes.push([subject.of, subject.name]);
    await admin("POST", pathOf(subject), Object.fromEntries(changes));
    toast(common("saved"));
  };
  return (
    <FormDialog title={t("limits")} submit={common("save")} onSubmit={save} onClose={onClose}>
      <p class="muted">{t("limitsHint")}</p>
      <div class="columns narrow">
        {fields.map((field) => (
          <TextField
            {...bind(field.key)}
            value={draft[field.key] ?? ""}
            label={t(field.key)}
            placeholder={"example" in field ? t("example", { text: field.example }) : ""}
          />
        ))}
      </div>
    </FormDialog>
  );
}

function Limit({ field, limits }: { field: Field; limits: Limits }) {
  const format = field.size ? formatBytes : formatNumber;
  const limit = limits[field.key] ?? 0;
  const used = "used" in field ? limits[field.used] : undefined;
  if (used === undefined) return <>{format(limit)}</>;
  const fraction = limit === 0 ? 1 : used / limit;
  return (
    <div class="stack tight">
      {t("usedOf", { used: format(used), limit: format(limit) })}
      <Meter label={t(field.key)} value={fraction} tone={fraction >= 1 ? "bad" : fraction >= 0.9 ? "warning" : undefined} />
      {field.size && !!limits.uploadBytes && (
        <span class="muted small">{t("ofThatUnfinished", { size: formatBytes(limits.uploadBytes) })}</span>
      )}
    </div>
  );
}

export function LimitsCard(subject: Subject) {
  const { of, name } = subject;
  const loaded = useLoad(
    async (signal): Promise<Limits> => {
      const { items } = await admin<Admin.LimitList>("GET", pathOf(subject), undefined, signal);
      return items.find((item) => item.of === of && item.name === name) ?? {};
    },
    [of, name],
    10_000,
  );
  const { data } = loaded;
  const editable = caller().operator || (of !== "tenant" && caller().root);
  const edit = (limits: Limits) =>
    void openDialog((close) => <LimitsDialog subject={subject} limits={limits} onClose={close} />).then(loaded.reload);
  return (
    <Card
      title={t("limits")}
      subtitle={editable ? of === "user" && t("userLimitsHint") : t(of === "tenant" ? "byOperator" : "byRoot")}
      actions={
        editable &&
        data && (
          <Button icon={Pencil} onClick={() => edit(data)}>
            {common("edit")}
          </Button>
        )
      }
    >
      <Loaded of={loaded}>
        {(limits) => {
          const set = FIELDS.filter(({ key }) => limits[key] !== undefined);
          if (set.length === 0) return <p class="muted">{t("noLimits")}</p>;
          return <Facts facts={set.map((field) => [t(field.key), <Limit field={field} limits={limits} />])} />;
        }}
      </Loaded>
    </Card>
  );
}
