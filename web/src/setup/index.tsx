// The route setup: what a new installation still needs.
import { useEffect } from "preact/hooks";
import { session } from "../api/session";
import { firstSteps } from "../app/navigation";
import { ServerText } from "../cluster/action";
import { Badge, Button, Card, Loaded, navigate, Notice, openDialog, Page, useLoad } from "../kit";
import { loadSteps, type Step } from "./steps";
import { t } from "./texts";
import "./setup.css";

function StepItem({ name, done, findings, dialog, changed }: Step & { changed: () => void }) {
  return (
    <li class="setup-step">
      <div class="stack tight">
        <div class="row">
          <h2>{t(name)}</h2>
          <Badge tone={done ? "good" : "warning"}>{t(done ? "done" : "open")}</Badge>
        </div>
        <p class="muted">{t(`${name}_hint`)}</p>
        {findings?.map(({ message }) => (
          <ServerText key={message}>{message}</ServerText>
        ))}
      </div>
      <Button onClick={() => void openDialog(dialog).then(changed)}>{t(`${name}_action`)}</Button>
    </li>
  );
}

export default function Setup() {
  const steps = useLoad(loadSteps, []);
  const isComplete = steps.data?.every(({ done }) => done);
  useEffect(() => {
    if (isComplete) firstSteps.value = "done";
  }, [isComplete]);
  const dismiss = () => {
    firstSteps.value = "done";
    navigate("#/");
  };
  return (
    <Page
      title={t("title")}
      subtitle={t("hint")}
      actions={firstSteps.value === "open" && <Button onClick={dismiss}>{t("dismiss")}</Button>}
    >
      <Card>
        <Loaded of={steps}>
          {(all) => (
            <ul class="cluster-list">
              {all.map((step) => (
                <StepItem key={step.name} {...step} changed={steps.reload} />
              ))}
            </ul>
          )}
        </Loaded>
      </Card>
      {session.value?.operator ? (
        <a href="#/cluster/doctor">{t("allChecks")}</a>
      ) : (
        session.value?.tenant === "default" && <Notice>{t("moreAtAdminPort")}</Notice>
      )}
    </Page>
  );
}
