// Asks the server's policy engine what a user, a role or a single policy allows.
import { useState } from "preact/hooks";
import type { Query } from "../../api/http";
import { iamList } from "../../api/iam";
import { xmlAll, xmlText } from "../../api/xml";
import { Badge, Card, Form, Loaded, Name, Notice, Select, Table, TextArea, TextField, useDraft, useLoad } from "../../kit";
import { orElse } from "../shared";
import { listEntities } from "./accounts";
import { t } from "./texts";

const FIRST_QUESTION = { who: "", actions: "s3:GetObject s3:PutObject s3:DeleteObject", resource: "", context: "" };

function parametersOf({ actions, resource, context }: typeof FIRST_QUESTION): Query {
  const target = resource.trim().replace(/^s3:\/\//, "");
  const parameters: Query = {
    "ResourceArns.member.1": target === "*" || target.startsWith("arn:") ? target : `arn:aws:s3:::${target}`,
  };
  (actions.match(/[^\s,，"]+/g) ?? []).forEach((action, index) => {
    parameters[`ActionNames.member.${index + 1}`] = action.includes(":") ? action : `s3:${action}`;
  });
  (context.match(/\S.*/g) ?? []).forEach((text, index) => {
    const [, key, value = ""] = /^([^=]+)=(.*)$/.exec(text) ?? [];
    if (!key) throw new Error(t("badContext", { text }));
    const entry = `ContextEntries.member.${index + 1}`;
    parameters[`${entry}.ContextKeyName`] = key.trim();
    parameters[`${entry}.ContextKeyValues.member.1`] = value.trim();
    parameters[`${entry}.ContextKeyType`] = "string";
  });
  return parameters;
}

function Who(bound: { value: string; onChange: (arn: string) => void }) {
  const loaded = useLoad(async (signal) => {
    const lists = (["User", "Role"] as const).map((kind) => orElse(listEntities(kind, signal), "AccessDenied", []));
    return (await Promise.all(lists)).flat().filter(({ disabled }) => !disabled);
  }, []);
  return (
    <Loaded of={loaded}>
      {(all) => (
        <Select
          label={t("who")}
          options={[["", t("choose")], ...all.map(({ arn, kind, label }) => [arn, `${label} (${t(kind)})`] as const)]}
          {...bound}
        />
      )}
    </Loaded>
  );
}

function Decisions({ results }: { results: Element[] }) {
  const decision = (result: Element) => xmlText(result, "EvalDecision");
  const verdict = (result: Element) =>
    decision(result) === "allowed" ? <Badge tone="good">{t("allowed")}</Badge> : <Badge tone="bad">{t("denied")}</Badge>;
  const reason = (result: Element) =>
    t(
      decision(result) === "allowed"
        ? "becauseAllowed"
        : decision(result) === "explicitDeny"
          ? "becauseDenied"
          : "becauseNothing",
    );
  const missing = new Set(
    results.flatMap((result) => xmlAll(result, "MissingContextValues/member").map((key) => key.textContent)),
  );
  return (
    <Card title={t("result")} subtitle={results[0] && <Name>{xmlText(results[0], "EvalResourceName")}</Name>}>
      <Table
        label={t("result")}
        rows={results}
        rowKey={(result) => results.indexOf(result)}
        columns={[
          { title: t("action"), cell: (result) => <code>{xmlText(result, "EvalActionName")}</code> },
          { title: t("result"), cell: verdict },
          { title: t("reason"), cell: reason },
        ]}
      />
      {missing.size > 0 && <Notice>{t("dependsOn", { keys: [...missing].join(", ") })}</Notice>}
    </Card>
  );
}

/** Tests the user or role `arn`, or the policy `document`. With neither, it offers a choice of users and roles. */
export function Tester({ arn, document }: { arn?: string; document?: string }) {
  const [question, bind] = useDraft({ ...FIRST_QUESTION, who: arn ?? "" });
  const [answer, setAnswer] = useState<{ to: object; results: Element[] } | undefined>(undefined);
  const test = async () => {
    if (!document && !question.who) throw new Error(t("mustChoose"));
    const subject = document ? { "PolicyInputList.member.1": document } : { PolicySourceArn: question.who, AsRequest: "true" };
    const action = document ? "SimulateCustomPolicy" : "SimulatePrincipalPolicy";
    setAnswer({ to: question, results: await iamList(action, "EvaluationResults", { ...subject, ...parametersOf(question) }) });
  };
  return (
    <>
      <Card title={t(document ? "testPolicy" : "testHolder")} subtitle={t(document ? "policyTesterHint" : "testerHint")}>
        <Form submit={t("test")} onSubmit={test}>
          <div class="columns">
            {!arn && !document && <Who {...bind("who")} />}
            <TextField label={t("actions")} hint={t("actionsHint")} required {...bind("actions")} />
            <TextField label={t("resource")} hint={t("resourceHint")} required {...bind("resource")} />
            <TextArea label={t("context")} hint={t("contextHint")} rows={1} {...bind("context")} />
          </div>
        </Form>
      </Card>
      <div aria-live="polite">{answer?.to === question && <Decisions results={answer.results} />}</div>
    </>
  );
}
