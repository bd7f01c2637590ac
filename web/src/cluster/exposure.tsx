// What a stolen drive reveals, and what to do about it.
import { Copyable, Loaded, Notice, useLoad } from "../kit";
import { ServerText } from "./action";
import { get, REFRESH_MS } from "./api";
import { t } from "./key_texts";

/** By the ending of the server's sentence, as in docs/operate/keys.md. */
const REMEDIES = [
  ["gabion recovery-code", "saveCode"],
  ["can keep its key", "addDevice"],
  ["all that opens it", "separateDevices"],
  ["all drives work", "finishUpgrade"],
  ["more are encrypted", "converting"],
] as const;

export function Exposure({ text }: { text: string | undefined }) {
  if (!text) return <p>{t("exposureUnknown")}</p>;
  if (text.endsWith("reveals nothing")) return <p>{t("revealsNothing")}</p>;
  const remedy = REMEDIES.find(([ending]) => text.endsWith(ending))?.[1];
  return (
    <>
      <Notice tone="warning">
        <ServerText>{text}</ServerText>
      </Notice>
      {remedy && <p>{t(remedy)}</p>}
      {remedy === "saveCode" && (
        <>
          <Copyable text="gabion recovery-code" />
          <p>{t("confirmCode")}</p>
          <Copyable text="gabion recovery-code --confirm" />
        </>
      )}
    </>
  );
}

export function CurrentExposure() {
  const status = useLoad(() => get("cluster"), [], REFRESH_MS);
  return <Loaded of={status}>{({ exposure }) => <Exposure text={exposure} />}</Loaded>;
}
