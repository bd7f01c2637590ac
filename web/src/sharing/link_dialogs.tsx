// An existing link, for its creator.
import { disk as callDisk } from "../api/disk";
import type { DiskStore } from "../files/disk_store";
import type * as Disk from "../generated/disk";
import {
  Checkbox,
  common,
  Dialog,
  formatBytes,
  formatDateTime,
  FormDialog,
  Loaded,
  Notice,
  parseLimit,
  Select,
  TextField,
  useDraft,
  useLoad,
} from "../kit";
import { type Rules, WithRules } from "./rules";
import { DAY_MS, DAYS, Result } from "./new_link";
import { t } from "./texts";

interface Props {
  disk: DiskStore;
  link: Disk.Link;
  title: string;
  onClose: () => void;
}

export function ShowLink({ disk, link, title, onClose }: Props) {
  const shown = useLoad((signal) => disk.call<Disk.ShownLink>("GET", "link", { query: { id: link.id }, signal }), []);
  return (
    <Dialog {...{ title, onClose }}>
      <Loaded of={shown}>
        {({ url, dead, has_code, depends_on_address }) => (
          <>
            {dead && (
              <Notice tone="warning" title={t("dead")}>
                {t(dead)}
              </Notice>
            )}
            {url && has_code && <Notice>{t("codeNotKept")}</Notice>}
            {url ? (
              <Result url={url} code={undefined} byAddress={depends_on_address} onClose={onClose} />
            ) : (
              <Notice>{t("urlNotKept")}</Notice>
            )}
          </>
        )}
      </Loaded>
    </Dialog>
  );
}

function EditForm({ disk, link, title, onClose, rules }: Props & { rules: Rules }) {
  const before = {
    access: link.access,
    days: "unchanged",
    needCode: link.has_code || rules.code_required,
    code: "",
    downloads: String(link.max_downloads ?? ""),
    files: String(link.max_files ?? ""),
    bytes: formatBytes(link.max_bytes ?? 0),
  };
  const [draft, bind] = useDraft(before);
  const showsLimit = draft.access === "download" || before.downloads !== "";
  // The rules count a lifetime from the link's creation.
  const latest = rules.max_days ? Date.parse(link.created) + rules.max_days * DAY_MS : Infinity;
  const endAfter = (days: number) => Math.min(Date.now() + days * DAY_MS, latest);
  const expiries: [string, string][] = [
    ["unchanged", t("unchanged", { value: link.expires ? formatDateTime(link.expires) : common("never") })],
    ...DAYS.filter((days) => endAfter(days) < latest).map((count): [string, string] => [String(count), t("inDays", { count })]),
  ];
  if (latest > Date.now()) expiries.push([String(Infinity), rules.max_days ? formatDateTime(latest) : common("never")]);

  // Only what the user has changed is sent: a size is shown rounded, and another tab may have changed the rest.
  const onSubmit = async () => {
    const { access, days, needCode, code, downloads, files, bytes } = draft;
    const end = endAfter(Number(days));
    const body: Disk.LinkChange = {
      ...(access !== before.access && { access }),
      ...(days !== before.days && { expires: end === Infinity ? null : new Date(end).toISOString() }),
      ...(needCode ? code && { code } : link.has_code && { code: null }),
      ...(showsLimit && downloads !== before.downloads && { max_downloads: downloads ? Number(downloads) : null }),
      ...(files !== before.files && { max_files: Number(files) }),
      ...(bytes !== before.bytes && { max_bytes: parseLimit(bytes) }),
    };
    if (Object.keys(body).length > 0) await callDisk("PUT", `${disk.name}/link`, { query: { id: link.id }, body });
  };
  return (
    <FormDialog {...{ title, onClose, onSubmit }} submit={common("save")}>
      {link.access !== "upload" && (
        <Select<Disk.Access>
          label={t("access")}
          options={[
            ["download", t("download")],
            ["view", t("view")],
          ]}
          {...bind("access")}
        />
      )}
      <Select
        label={t("expires")}
        hint={!!rules.max_days && t("maxDaysHint", { count: rules.max_days })}
        options={expiries}
        {...bind("days")}
      />
      {showsLimit && (
        <TextField
          type="number"
          min={1}
          label={t("maxDownloads")}
          hint={t("countedSoFar", { count: link.downloads })}
          placeholder={t("unlimited")}
          {...bind("downloads")}
        />
      )}
      {link.access === "upload" && (
        <div class="columns narrow">
          <TextField type="number" min={1} required label={t("maxFiles")} {...bind("files")} />
          <TextField required label={t("maxBytes")} {...bind("bytes")} />
        </div>
      )}
      <Checkbox
        label={t("needCode")}
        hint={rules.code_required && t("codeRequiredHint")}
        disabled={rules.code_required}
        {...bind("needCode")}
      />
      {draft.needCode && (
        <TextField
          required={!link.has_code}
          label={t("newCode")}
          hint={t(link.has_code ? "newCodeHint" : "codeHint")}
          {...bind("code")}
        />
      )}
    </FormDialog>
  );
}

export const EditLink = (props: Props) => <WithRules {...props}>{(rules) => <EditForm {...props} rules={rules} />}</WithRules>;
