import { Pencil } from "lucide";
import { useState } from "preact/hooks";
import { iam } from "../../api/iam";
import { Button, FormDialog, TextField, common, openDialog } from "../../kit";
import { type Entity, named } from "./accounts";
import { t } from "./texts";

export const DisplayNameField = (bound: { value: string; onChange: (text: string) => void; disabled?: boolean }) => (
  <TextField label={t("displayName")} hint={t("displayNameHint")} {...bound} />
);

function DisplayNameDialog({ entity, onClose }: { entity: Entity; onClose: () => void }) {
  const [text, setText] = useState(entity.displayName);
  const save = () => iam(`Update${entity.kind}`, { ...named(entity), DisplayName: text.trim() });
  return (
    <FormDialog title={entity.name} submit={common("save")} onSubmit={save} onClose={onClose}>
      <DisplayNameField value={text} onChange={setText} />
    </FormDialog>
  );
}

export const DisplayNameButton = ({ entity, reload }: { entity: Entity; reload: () => void }) => (
  <Button
    icon={Pencil}
    onClick={() => void openDialog((close) => <DisplayNameDialog entity={entity} onClose={close} />).then(reload)}
  >
    {t("displayName")}
  </Button>
);
