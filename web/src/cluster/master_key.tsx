// The master key and its rotation.
import type * as Admin from "../generated/admin";
import { Button, Card, Command, Facts, FormDialog, Loaded, Notice, TextField } from "../kit";
import { openDialog, useDraft, useLoad } from "../kit";
import { commandLine, ServerText } from "./action";
import { get, post, REFRESH_MS } from "./api";
import { t } from "./key_texts";

function RotationDialog({ byHand, onClose }: { byHand: boolean; onClose: () => void }) {
  const [{ key, repeated }, bind] = useDraft({ key: "", repeated: "" });
  const exposed = byHand && !isSecureContext;
  const rotate = () => {
    if (key.trim() !== repeated.trim()) throw new Error(t("keysDiffer"));
    return post("cluster/master-key", byHand ? { masterKey: key.trim() } : {});
  };
  return (
    <FormDialog danger title={t("rotateMaster")} submit={t("rotate")} disabled={exposed} onSubmit={rotate} onClose={onClose}>
      <p>{t("rotateMasterHint")}</p>
      <Notice tone="warning">{t(byHand ? "supplyNewKey" : "copyNewKey")}</Notice>
      {exposed && <Notice tone="bad">{t("needsTls")}</Notice>}
      {byHand && !exposed && (
        <>
          <TextField required type="password" label={t("newMasterKey")} hint={t("newMasterKeyHint")} {...bind("key")} />
          <TextField required type="password" label={t("repeatKey")} {...bind("repeated")} />
        </>
      )}
      <Command text={commandLine("cluster", "rotate-master-key", ...(byHand ? ["--key-file", "FILE"] : []))} />
    </FormDialog>
  );
}

function MasterKeyState({ name, step, changing, waitsFor }: Admin.MasterKey) {
  return (
    <>
      <Facts facts={[[t("identifier"), <code class="name">{name}</code>]]} />
      {changing && (
        <Notice title={t("rotating")}>
          <ServerText>{step}</ServerText>
          {waitsFor.length > 0 && <p>{t("waitsFor", { nodes: waitsFor.join(", ") })}</p>}
        </Notice>
      )}
    </>
  );
}

export function MasterKeyCard() {
  const master = useLoad(() => get("cluster/master-key"), [], REFRESH_MS);
  const { data } = master;
  const rotate = (byHand: boolean) =>
    openDialog((close) => <RotationDialog byHand={byHand} onClose={close} />).then(master.reload);
  const actions = data && !data.changing && <Button onClick={() => void rotate(data.byHand)}>{t("rotateMaster")}</Button>;
  return (
    <Card title={t("masterKey")} subtitle={t("masterKeyHint")} actions={actions}>
      <Loaded of={master}>{(state) => <MasterKeyState {...state} />}</Loaded>
    </Card>
  );
}
