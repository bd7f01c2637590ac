// Whether a file or folder is new, and who else can see it.
import { CircleHelp, Globe, Inbox, Link, Users } from "lucide";
import type { Mark } from "../generated/disk";
import { Badge, Icon } from "../kit";
import { t } from "./texts";

/** Each icon shows the first of its marks that applies. */
const ICONS = [
  [Globe, "public"],
  [Users, "shared", "policy", "shared_above"],
  [Link, "link", "link_above"],
  [Inbox, "upload_link"],
  [CircleHelp, "unknown"],
] as const;

/** `spelled` is for the open folder, and adds the words. */
export function Marks({ marks, spelled }: { marks: Mark[]; spelled?: boolean }) {
  return (
    <span class="marks">
      {!spelled && marks.includes("new") && <Badge tone="info">{t("mark_new")}</Badge>}
      {ICONS.map(([icon, ...shown]) => {
        const mark = shown.find((one) => marks.includes(one));
        if (!mark) return null;
        const label = t(`mark_${mark}`);
        return (
          <span key={mark} class={`mark ${mark.endsWith("_above") ? "above" : ""}`} role="img" aria-label={label} title={label}>
            <Icon of={icon} />
            {spelled && label}
          </span>
        );
      })}
    </span>
  );
}
