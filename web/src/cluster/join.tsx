import { useState } from "preact/hooks";
import type * as Admin from "../generated/admin";
import { Command, Copyable, Dialog, FormDialog, formatDateTime, TextField } from "../kit";
import { commandLine } from "./action";
import { post } from "./api";
import { t } from "./texts";

/** Creates a join token. A standalone node opens its cluster port first. */
export function JoinDialog({ clustered, onClose }: { clustered: boolean; onClose: () => void }) {
  const [open, setOpen] = useState(clustered);
  const [address, setAddress] = useState("");
  const [grant, setGrant] = useState<Admin.JoinGrant | undefined>(undefined);
  if (grant) {
    return (
      <Dialog title={t("addNode")} size="wide" onClose={onClose}>
        <p>{t("joinHint", { time: formatDateTime(grant.expires) })}</p>
        <Copyable text={`gabion serve --join ${grant.join} --token ${grant.token} --cluster-listen ADDRESS:9002 DRIVE...`} />
        <p class="muted">{t("joinAfter")}</p>
      </Dialog>
    );
  }
  const listen = address.trim() || undefined;
  const create = async () => {
    if (!open) await post("cluster/init", { listen });
    setOpen(true);
    setGrant(await post("cluster/tokens", {}));
    return false;
  };
  const add = commandLine("node", "add");
  return (
    <FormDialog title={t("addNode")} submit={t("createToken")} onSubmit={create} onClose={onClose}>
      <p>{t(open ? "addNodeHint" : "initHint")}</p>
      {!open && (
        <TextField
          label={t("clusterPort")}
          hint={t("clusterPortHint")}
          placeholder="10.0.0.1:9002"
          value={address}
          onChange={setAddress}
        />
      )}
      <Command text={open ? add : `${commandLine("cluster", "init", listen && "--listen", listen)}\n${add}`} />
    </FormDialog>
  );
}
