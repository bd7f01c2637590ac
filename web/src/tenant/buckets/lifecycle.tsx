import { CalendarClock, Plus, X } from "lucide";
import type { ComponentChildren } from "preact";
import { Badge, Button, Checkbox, FormDialog, Name, Notice, Select, TextField, common, useDraft } from "../../kit";
import { Group, explained } from "../shared";
import { t as shared } from "../texts";
import { edited } from "./configuration";
import { type Move, describeActions, describeFilter, draftOf, partsOf } from "./lifecycle_rule";
import { Lines, type RuleDialogProps, Rules } from "./rules";
import { t } from "./texts";

/** In the order in which objects may move through them. */
const CLASSES = ["REDUCED_REDUNDANCY", "STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR"];

type Bind<Item> = (key: keyof Item) => { value: string; onChange: (value: string) => void };

interface RowsProps<Item> {
  value: Item[];
  onChange: (items: Item[]) => void;
  add: string;
  blank: Item;
  children: (bind: Bind<Item>, item: Item) => ComponentChildren;
}

/** A row of fields for each item of a list, with buttons to add and remove rows. */
function Rows<Item extends Partial<Record<keyof Item, string>>>({ value, onChange, add, blank, children }: RowsProps<Item>) {
  const bind = (item: Item, index: number) => (key: keyof Item) => ({
    value: item[key] ?? "",
    onChange: (text: string) => onChange(value.with(index, { ...item, [key]: text })),
  });
  return (
    <>
      {value.map((item, index) => (
        <div class="tenant-fields">
          {children(bind(item, index), item)}
          <Button kind="quiet" icon={X} label={common("remove")} onClick={() => onChange(value.toSpliced(index, 1))} />
        </div>
      ))}
      <div>
        <Button small icon={Plus} onClick={() => onChange([...value, blank])}>
          {add}
        </Button>
      </div>
    </>
  );
}

function Moves({ old, byDate, ...list }: Pick<RowsProps<Move>, "value" | "onChange"> & { old?: boolean; byDate?: boolean }) {
  return (
    <Rows {...list} add={t("addMove")} blank={{ to: "REDUCED_REDUNDANCY", days: "", keep: "", date: byDate ? "" : undefined }}>
      {(bind, move) => (
        <>
          <Select label={t("moveTo")} options={CLASSES.map((name) => [name, name])} {...bind("to")} />
          {move.date === undefined ? (
            <TextField label={t("afterDays")} inputMode="numeric" required {...bind("days")} />
          ) : (
            <TextField label={t("date")} type="date" required {...bind("date")} />
          )}
          {old && <TextField label={t("keepNewest")} inputMode="numeric" {...bind("keep")} />}
        </>
      )}
    </Rows>
  );
}

function LifecycleDialog({ title, rule, save, onClose }: RuleDialogProps) {
  const [draft, bind] = useDraft(() => draftOf(rule));
  const { expiration } = draft;
  const submit = () => {
    const parts = partsOf(draft);
    if (describeActions(draft).length === 0) throw new Error(t("noAction"));
    return explained(save(edited(rule, partsOf(draftOf(rule)), parts)), { InvalidStorageClass: t("noSuchClass") });
  };
  const deletesAll = draft.enabled && (expiration === "Days" || expiration === "Date") && describeFilter(draft).length === 0;
  return (
    <FormDialog size="wide" {...{ title, onClose }} submit={common("save")} onSubmit={submit}>
      <TextField label={t("ruleName")} {...bind("id")} />
      <Checkbox label={t("enabled")} {...bind("enabled")} />
      <Group title={t("appliesTo")}>
        <div class="tenant-fields">
          <TextField label={t("prefix")} placeholder={t("prefixExample")} {...bind("prefix")} />
          <TextField label={t("larger")} placeholder={shared("example", { text: "10 MiB" })} {...bind("larger")} />
          <TextField label={t("smaller")} {...bind("smaller")} />
        </div>
        <Rows {...bind("tags")} add={t("addTag")} blank={{ key: "", value: "" }}>
          {(bindTag) => (
            <>
              <TextField label={t("tagKey")} required {...bindTag("key")} />
              <TextField label={t("tagValue")} {...bindTag("value")} />
            </>
          )}
        </Rows>
      </Group>
      <Group title={t("current")}>
        <div class="tenant-fields">
          <Select
            label={t("expiration")}
            options={[
              ["", common("never")],
              ["Days", t("byDays")],
              ["Date", t("byDate")],
              ["ExpiredObjectDeleteMarker", t("markers")],
            ]}
            {...bind("expiration")}
          />
          {expiration === "Days" && <TextField label={t("afterDays")} inputMode="numeric" required {...bind("days")} />}
          {expiration === "Date" && <TextField label={t("date")} type="date" required {...bind("date")} />}
        </div>
        <Moves {...bind("moves")} byDate={expiration === "Date" || draft.moves[0]?.date !== undefined} />
      </Group>
      <Group title={t("old")}>
        <div class="tenant-fields">
          <TextField label={t("deleteOldAfter")} placeholder={common("never")} inputMode="numeric" {...bind("oldDays")} />
          <TextField label={t("keepNewest")} inputMode="numeric" {...bind("oldKeep")} />
        </div>
        <Moves old {...bind("oldMoves")} />
      </Group>
      <Group title={t("uploads")}>
        <TextField label={t("abortAfter")} placeholder={common("never")} inputMode="numeric" {...bind("abortDays")} />
      </Group>
      {deletesAll && <Notice tone="warning">{t("deletesAll")}</Notice>}
    </FormDialog>
  );
}

function scopeOf(rule: Element) {
  const conditions = describeFilter(draftOf(rule));
  return conditions.length > 0 ? (
    <Lines
      lines={conditions.map((text) => (
        <Name>{text}</Name>
      ))}
    />
  ) : (
    t("allObjects")
  );
}

function effectOf(rule: Element) {
  const draft = draftOf(rule);
  return <Lines lines={[!draft.enabled && <Badge tone="warning">{t("inactive")}</Badge>, ...describeActions(draft)]} />;
}

export function Lifecycle({ bucket, disk }: { bucket: string; disk: boolean }) {
  return (
    <>
      {disk && <Notice>{t("diskLifecycle")}</Notice>}
      <Rules
        bucket={bucket}
        list="lifecycle"
        title={t("lifecycleRules")}
        subtitle={t("lifecycleHint")}
        icon={CalendarClock}
        emptyHint={t("noLifecycleHint")}
        dialog={LifecycleDialog}
        columns={[
          { title: t("appliesTo"), cell: scopeOf },
          { title: t("does"), cell: effectOf },
        ]}
      />
    </>
  );
}
