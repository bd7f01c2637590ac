import { Download } from "lucide";
import { hasCode } from "../files/errors";
import { Button, Empty, messageOf } from "../kit";
import type { Shown } from "./content";
import { iconOf } from "./icons";
import { t } from "./texts";

/** Whether the server has said that it makes no preview, so that trying again does not help. */
export const isDeclined = (error: unknown) => hasCode(error, "NoPreview", "PreviewsUnavailable");

/** `cause` is the server's error, which may name a limit. */
export function NoPreview({ item, content: { download }, cause }: Shown & { cause?: unknown }) {
  const button = download && (
    <Button kind="primary" icon={Download} onClick={() => download(item)}>
      {t("download")}
    </Button>
  );
  return (
    <Empty icon={iconOf(item)} title={t(item.size === 0 ? "emptyFile" : "noPreview")} action={item.size > 0 && button}>
      {item.size > 0 && t(download ? "downloadInstead" : "askForDownload")}{" "}
      {hasCode(cause, "PreviewsUnavailable") ? t("notOnThisServer") : !!cause && <span lang="en">{messageOf(cause)}</span>}
    </Empty>
  );
}
