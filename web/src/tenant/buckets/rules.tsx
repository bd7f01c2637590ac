// A card that lists, adds, edits and deletes the lifecycle, CORS or replication rules of a bucket.
import { Pencil, Plus, Trash2 } from "lucide";
import type { ComponentChildren, ComponentType } from "preact";
import { xmlText } from "../../api/xml";
import { Button, Card, type Column, Empty, type IconNode, Loaded, Menu, Name, Table } from "../../kit";
import { common, confirm, openDialog, toast, useLoad } from "../../kit";
import { type RuleList, changeRule, readRules } from "./configuration";
import { t } from "./texts";

export interface RuleDialogProps {
  title: string;
  /** Undefined for a rule that is being added. */
  rule: Element | undefined;
  /** Takes the XML inside the rule's element. */
  save: (content: string) => Promise<void>;
  onClose: () => void;
}

interface RulesProps {
  bucket: string;
  list: RuleList;
  title: string;
  subtitle: string;
  icon: IconNode;
  emptyHint: string;
  /** Those between the name and the actions. */
  columns: Column<Element>[];
  dialog: ComponentType<RuleDialogProps>;
}

export const Lines = ({ lines }: { lines: ComponentChildren[] }) => <>{lines.map((line) => line && <div>{line}</div>)}</>;

export function Rules({ bucket, list, title, subtitle, icon, emptyHint, columns, dialog: RuleDialog }: RulesProps) {
  const loaded = useLoad((signal) => readRules(bucket, list, signal), [bucket, list]);
  const edit = (rule?: Element) => {
    const save = async (content: string) => {
      await changeRule(bucket, list, rule, content);
      toast(common("saved"));
    };
    const title = t(rule ? "editRule" : "addRule");
    void openDialog((close) => <RuleDialog {...{ title, rule, save }} onClose={close} />).then(loaded.reload);
  };
  const remove = (rule: Element) =>
    confirm({
      title: t("deleteRule"),
      body: t("otherRulesStay"),
      submit: common("delete"),
      danger: true,
      action: () => changeRule(bucket, list, rule),
    }).then(loaded.reload);
  const add = loaded.data && (
    <Button icon={Plus} onClick={() => edit()}>
      {t("addRule")}
    </Button>
  );
  return (
    <Card title={title} subtitle={subtitle} actions={add}>
      <Loaded of={loaded}>
        {({ rules }) => {
          const nameOf = (rule: Element) => xmlText(rule, "ID") || t("ruleNumber", { number: rules.indexOf(rule) + 1 });
          const menu = (rule: Element) => (
            <Menu
              label={common("actionsFor", { name: nameOf(rule) })}
              items={[
                { label: common("edit"), icon: Pencil, run: () => edit(rule) },
                { label: common("delete"), icon: Trash2, danger: true, run: () => remove(rule) },
              ]}
            />
          );
          return (
            <Table
              label={title}
              rows={rules}
              rowKey={(rule) => rules.indexOf(rule)}
              columns={[
                { title: common("name"), optional: true, cell: (rule) => <Name>{nameOf(rule)}</Name> },
                ...columns,
                { title: common("actions"), kind: "actions", cell: menu },
              ]}
              empty={
                <Empty icon={icon} title={t("noRules")}>
                  {emptyHint}
                </Empty>
              }
            />
          );
        }}
      </Loaded>
    </Card>
  );
}
