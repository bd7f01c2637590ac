import { useState } from "preact/hooks";
import type * as Admin from "../generated/admin";
import { Command, Copyable, Dialog, FormDialog, formatDateTime, TextField } from "../kit";
import { commandLine } from "./action";
import { post } from "./api";
import { t } from "./texts";

function joinCommand({ join, token }: Admin.JoinGrant, levels: number): string {
  const path = Array.from({ length: levels }, (_, level) => (levels === 1 ? "DOMAIN" : `DOMAIN${level + 1}`)).join(",");
  return `gabion serve --join ${join} --token ${token} --cluster-listen ADDRESS:9002${path && ` --domain-path ${path}`} DRIVE...`;
}

/** Creates a join token. A standalone node opens its cluster port first. Every node has `levels` levels of failure domain. */
export function JoinDialog({ clustered, levels, onClose }: { clustered: boolean; levels: number; onClose: () => void }) {
  const [open, setOpen] = useState(clustered);
  const [address, setAddress] = useState("");
  const [grant, setGrant] = useState<Admin.JoinGrant | undefined>(undefined);
  if (grant) {
    return (
      <Dialog title={t("addNode")} size="wide" onClose={onClose}>
        <p>{t("joinHint", { time: formatDateTime(grant.expires) })}</p>
        {levels > 0 && <p>{t("joinDomainHint")}</p>}
        <Copyable text={joinCommand(grant, levels)} />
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
