// Who may use a bucket: its policy, and the block on public access.
import { Pencil, Plus, Trash2 } from "lucide";
import { xmlText } from "../../api/xml";
import { lossesIn, LossNotice } from "../../files/losses";
import { Button, Card, Checkbox, Form, Loaded, Notice, attempt, common, confirm, toast, useDraft, useLoad } from "../../kit";
import { PolicyText, editPolicy } from "../policy_editor";
import { orElse } from "../shared";
import { element, field, ifUnchanged, readSetting, readXml, writeSetting } from "./configuration";
import { t } from "./texts";

interface Props {
  bucket: string;
  onChange: () => void;
}

export function BucketPolicy({ bucket, onChange }: Props) {
  const policy = useLoad(
    async (signal) => {
      const [reply, status] = await Promise.all([
        readSetting(bucket, "policy", signal),
        orElse(readXml(bucket, "policyStatus", signal), "AccessDenied", null),
      ]);
      return { reply, text: reply?.text ?? "", isPublic: !!status && xmlText(status, "IsPublic") === "true" };
    },
    [bucket],
  );
  const openEditor = async () => {
    const reply = await readSetting(bucket, "policy");
    const save = (document: string) => writeSetting(bucket, "policy", document, ifUnchanged(reply));
    await editPolicy({ title: t("policy"), kind: "bucket", bucket, read: () => Promise.resolve(reply?.text ?? ""), save });
  };
  const edit = () => void attempt(openEditor).then(policy.reload).then(onChange);
  const remove = () =>
    void confirm({
      title: t("deletePolicy"),
      body: t("deletePolicyHint"),
      submit: common("delete"),
      danger: true,
      action: () => writeSetting(bucket, "policy", "", ifUnchanged(policy.data?.reply)),
    })
      .then(policy.reload)
      .then(onChange);
  const exists = !!policy.data?.text;
  const actions = policy.data && (
    <>
      <Button icon={exists ? Pencil : Plus} onClick={edit}>
        {exists ? common("edit") : t("addPolicy")}
      </Button>
      {exists && <Button icon={Trash2} label={common("delete")} onClick={remove} />}
    </>
  );
  return (
    <Card title={t("policy")} subtitle={t("policyHint")} actions={actions}>
      <Loaded of={policy}>
        {({ text, isPublic }) => (
          <>
            {isPublic && <Notice tone="warning">{t("public")}</Notice>}
            {text ? <PolicyText text={text} /> : <p class="muted">{t("noPolicy")}</p>}
          </>
        )}
      </Loaded>
    </Card>
  );
}

const SWITCHES = ["BlockPublicPolicy", "RestrictPublicBuckets", "BlockPublicAcls", "IgnorePublicAcls"] as const;
type Block = Record<(typeof SWITCHES)[number], boolean>;

const stopsLinks = (block: Block) => block.IgnorePublicAcls || block.RestrictPublicBuckets;

function BlockForm({ bucket, disk, block, onChange }: Props & { disk: boolean; block: Block }) {
  const [draft, bind] = useDraft(block);
  const save = async () => {
    const links = disk && stopsLinks(draft) ? (await lossesIn(bucket, { nodes: ["root"] })).links : 0;
    const question = { title: t("block"), body: <LossNotice links={links} shares={0} />, submit: common("save"), danger: true };
    if (links > 0 && !(await confirm(question))) return;
    const fields = SWITCHES.map((name) => field(name, draft[name]));
    await writeSetting(bucket, "publicAccessBlock", element("PublicAccessBlockConfiguration", ...fields));
    toast(common("saved"));
    onChange();
  };
  return (
    <Form submit={common("save")} onSubmit={save}>
      <div class="stack tight">
        {SWITCHES.map((name) => (
          <Checkbox label={t(name)} {...bind(name)} />
        ))}
      </div>
    </Form>
  );
}

export function PublicAccessBlock({ bucket, disk, onChange }: Props & { disk: boolean }) {
  const loaded = useLoad(
    async (signal) => {
      const root = await readXml(bucket, "publicAccessBlock", signal);
      return Object.fromEntries(SWITCHES.map((name) => [name, xmlText(root, name) === "true"])) as Block;
    },
    [bucket],
  );
  return (
    <Card title={t("block")} subtitle={t("blockHint")}>
      <Loaded of={loaded}>{(block) => <BlockForm {...{ bucket, disk, block, onChange }} />}</Loaded>
    </Card>
  );
}
