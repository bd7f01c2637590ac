import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import { acceptsLosses } from "../files/losses";
import type * as Disk from "../generated/disk";
import { Checkbox, common, Dialog, FormDialog, Loaded, Notice, Select, TextField, toast, useLoad } from "../kit";
import { t } from "./texts";

export type Rules = Required<Disk.LinkRules>;

const CREATORS = ["nobody", "managers", "editors", "readers"] as const;

interface Props {
  disk: DiskStore;
  title: string;
  onClose: () => void;
}

/** Shows the dialog that `children` makes, once the disk's rules are known. */
export function WithRules({
  disk,
  title,
  onClose,
  children,
}: Props & { children: (rules: Rules, reload: () => void) => ComponentChildren }) {
  const rules = useLoad((signal) => disk.call<Rules>("GET", "link-rules", { signal }), []);
  if (rules.data) return <>{children(rules.data, rules.reload)}</>;
  if (!rules.error) return null;
  return (
    <Dialog {...{ title, onClose }}>
      <Loaded of={rules}>{() => null}</Loaded>
    </Dialog>
  );
}

function RulesForm({ disk, title, onClose, rules }: Props & { rules: Rules }) {
  const [creators, setCreators] = useState(rules.creators);
  const [codeRequired, setCodeRequired] = useState(rules.code_required);
  const [days, setDays] = useState(String(rules.max_days ?? ""));
  const [uploads, setUploads] = useState(rules.uploads);
  const onSubmit = async () => {
    const body = { creators, code_required: codeRequired, max_days: days ? Number(days) : null, uploads };
    const question = { title: t("changeRulesTitle"), submit: t("changeRules"), hint: t("rulesHint") };
    if (!(await acceptsLosses(disk.name, { link_rules: body }, question))) return false;
    await disk.call("PUT", "link-rules", { body });
    toast(common("saved"));
    return true;
  };
  return (
    <FormDialog {...{ title, onClose, onSubmit }} submit={common("save")}>
      <Select label={t("creators")} value={creators} options={CREATORS.map((one) => [one, t(one)])} onChange={setCreators} />
      <TextField
        type="number"
        min={1}
        max={36500}
        label={t("maxDays")}
        placeholder={t("unlimited")}
        value={days}
        onChange={setDays}
      />
      <Checkbox label={t("codeRequired")} value={codeRequired} onChange={setCodeRequired} />
      <Checkbox label={t("uploadsAllowed")} value={uploads} onChange={setUploads} />
      <Notice>{t("rulesHint")}</Notice>
    </FormDialog>
  );
}

/** For a disk's managers. */
export function RulesDialog({ disk, onClose }: Omit<Props, "title">) {
  const props = { disk, onClose, title: t("rulesTitle", { name: disk.title }) };
  return <WithRules {...props}>{(rules) => <RulesForm {...props} rules={rules} />}</WithRules>;
}
