// A user's mail address as an administrator sees and corrects it, and the invitation that goes there.
import { useState } from "preact/hooks";
import { iam } from "../../api/iam";
import { xmlText } from "../../api/xml";
import { Badge, Button, Card, FormDialog, type Load, Loaded, Name, TextField, common, openDialog } from "../../kit";
import { createPasswordLink } from "./password_link";
import { t } from "./texts";

export async function loadMailAddress(user: string, signal?: AbortSignal) {
  const result = await iam("GetUser", { UserName: user }, signal);
  return { address: xmlText(result, "Email"), confirmed: xmlText(result, "EmailConfirmed") === "true" };
}

const setMailAddress = (UserName: string, Email: string) => iam("UpdateLoginProfile", { UserName, Email });

interface DialogProps {
  user: string;
  address: string;
  onClose: () => void;
}

function AddressDialog({ user, address, onClose }: DialogProps) {
  const [text, setText] = useState(address);
  const save = () => setMailAddress(user, text.trim());
  return (
    <FormDialog title={t("mailAddressOf", { name: user })} submit={common("save")} onSubmit={save} onClose={onClose}>
      <TextField label={t("email")} hint={t("changeAddressHint")} value={text} onChange={setText} />
    </FormDialog>
  );
}

function InvitationDialog({ user, address, onClose }: DialogProps) {
  const [text, setText] = useState(address);
  const recipient = text.trim();
  const invite = async () => {
    if (address && !recipient) await setMailAddress(user, ""); // or the server would mail the link there
    await createPasswordLink(user, false, recipient);
  };
  const submit = t(recipient ? "sendInvitation" : "createLink");
  return (
    <FormDialog title={t("inviteNamed", { name: user })} submit={submit} onSubmit={invite} onClose={onClose}>
      <TextField label={t("email")} hint={t("invitationHint")} value={text} onChange={setText} />
    </FormDialog>
  );
}

/** Shows where the invitation will be mailed, and sends it only when asked to. */
export async function askToInvite(user: string): Promise<void> {
  const { address } = await loadMailAddress(user);
  await openDialog((close) => <InvitationDialog {...{ user, address }} onClose={close} />);
}

export function MailAddress({ user, loaded }: { user: string; loaded: Load<{ address: string; confirmed: boolean }> }) {
  const change = (address: string) =>
    void openDialog((close) => <AddressDialog {...{ user, address }} onClose={close} />).then(loaded.reload);
  return (
    <Card title={t("mailAddress")} subtitle={t("mailAddressHint")}>
      <Loaded of={loaded}>
        {({ address, confirmed }) => (
          <div class="row">
            <span class="grow">
              {address && <Name>{address}</Name>}{" "}
              <Badge tone={confirmed ? "good" : address ? "warning" : undefined}>
                {t(confirmed ? "confirmed" : address ? "notConfirmed" : "notSet")}
              </Badge>
            </span>
            <Button onClick={() => change(address)}>{t("changeAddress")}</Button>
          </div>
        )}
      </Loaded>
    </Card>
  );
}
