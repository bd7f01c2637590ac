import { Repeat } from "lucide";
import { xmlAll, xmlText } from "../../api/xml";
import { Badge, Checkbox, FormDialog, Name, TextField, common, useDraft } from "../../kit";
import { parseCount } from "../shared";
import { type Parts, edited, element, field } from "./configuration";
import { type RuleDialogProps, Rules } from "./rules";
import { t } from "./texts";

const ARN_START = "arn:gabion:replication::";

/** REMOTE:BUCKET */
const destinationOf = (rule: Element) => xmlText(rule, "Destination/Bucket").replace(ARN_START, "");
const prefixOf = (rule: Element) => xmlText(rule, "Filter/Prefix") || xmlText(rule, "Filter/And/Prefix");
const hasTags = (rule: Element) => xmlAll(rule, "Filter/Tag").length + xmlAll(rule, "Filter/And/Tag").length > 0;
const isEnabled = (rule: Element) => xmlText(rule, "Status") === "Enabled";

function draftOf(rule: Element | undefined) {
  if (!rule) return { id: "", remote: "", bucket: "", prefix: "", priority: "1", markers: true, enabled: true };
  const [remote = "", ...bucket] = destinationOf(rule).split(":");
  return {
    id: xmlText(rule, "ID"),
    remote,
    bucket: bucket.join(":"),
    prefix: prefixOf(rule),
    priority: xmlText(rule, "Priority") || "0",
    markers: xmlText(rule, "DeleteMarkerReplication/Status") === "Enabled",
    enabled: isEnabled(rule),
  };
}

function partsOf(rule: Element | undefined, draft: ReturnType<typeof draftOf>): Parts {
  const status = (on: boolean) => field("Status", on ? "Enabled" : "Disabled");
  const Bucket = field("Bucket", `${ARN_START}${draft.remote.trim()}:${draft.bucket.trim()}`);
  return {
    ID: draft.id.trim() && field("ID", draft.id.trim()),
    Status: status(draft.enabled),
    Priority: field("Priority", parseCount(draft.priority, t("priority"))),
    Filter: element("Filter", draft.prefix && field("Prefix", draft.prefix)),
    DeleteMarkerReplication: element("DeleteMarkerReplication", status(draft.markers)),
    Destination: element("Destination", edited(rule && xmlAll(rule, "Destination")[0], {}, { Bucket })),
  };
}

function ReplicationDialog({ title, rule, save, onClose }: RuleDialogProps) {
  const [draft, bind] = useDraft(() => draftOf(rule));
  const tagged = rule && hasTags(rule);
  const submit = () => save(edited(rule, partsOf(rule, draftOf(rule)), partsOf(rule, draft)));
  return (
    <FormDialog {...{ title, onClose }} submit={common("save")} onSubmit={submit}>
      <TextField label={t("ruleName")} {...bind("id")} />
      <TextField required label={t("remote")} hint={t("remoteHint")} {...bind("remote")} />
      <TextField required label={t("targetBucket")} hint={t("targetBucketHint")} {...bind("bucket")} />
      <TextField
        label={t("prefix")}
        placeholder={t("prefixExample")}
        disabled={tagged}
        hint={tagged && t("taggedHint")}
        {...bind("prefix")}
      />
      <TextField required label={t("priority")} hint={t("priorityHint")} inputMode="numeric" {...bind("priority")} />
      <Checkbox label={t("sendMarkers")} hint={t("sendMarkersHint")} {...bind("markers")} />
      <Checkbox label={t("enabled")} {...bind("enabled")} />
    </FormDialog>
  );
}

export function Replication({ bucket }: { bucket: string }) {
  const destination = (rule: Element) => (
    <>
      <Name>{destinationOf(rule)}</Name> {!isEnabled(rule) && <Badge>{t("ruleOff")}</Badge>}
    </>
  );
  const selection = (rule: Element) => (
    <>
      <Name>{prefixOf(rule) || "–"}</Name> {hasTags(rule) && <Badge>{t("withTags")}</Badge>}
    </>
  );
  return (
    <Rules
      bucket={bucket}
      list="replication"
      title={t("replicationRules")}
      subtitle={t("replicationHint")}
      icon={Repeat}
      emptyHint={t("noReplicationHint")}
      dialog={ReplicationDialog}
      columns={[
        { title: t("destination"), cell: destination },
        { title: t("prefix"), cell: selection },
      ]}
    />
  );
}
