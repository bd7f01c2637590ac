// The files and folders of a bucket or disk as a backup has them at some time, to choose one for a restore.
import { CornerLeftUp, File, Folder } from "lucide";
import { useEffect, useState } from "preact/hooks";
import { post } from "../cluster/api";
import type * as Admin from "../generated/admin";
import { Button, Loaded, Name, Notice, formatBytes, formatDateTime, useLoad } from "../kit";
import "./backup_browser.css";
import type { Binding } from "./shared";
import { t } from "./texts";

/** With its final slash, or empty. */
const folderOf = (path: string) => path.slice(0, path.lastIndexOf("/") + 1);

function Entries({
  request,
  first,
  value,
  onChange,
}: Binding & { request: Admin.BackupFolderRequest; first: Admin.BackupFolder }) {
  const [pages, setPages] = useState([first]);
  const { next } = pages.at(-1)!;
  const more = async () => setPages([...pages, await post("restores/folders", { ...request, after: next })]);
  const entries = pages.flatMap(({ items }) => items);
  return (
    <>
      {pages.some(({ damaged }) => damaged) && <Notice tone="warning">{t("folderDamaged")}</Notice>}
      {entries.length === 0 && <p class="muted">{t("folderEmpty")}</p>}
      {entries.map(({ key, bytes, modified }) => (
        <div class="row" key={key}>
          <Button
            small
            kind="quiet"
            icon={modified ? File : Folder}
            pressed={modified ? key === value : undefined}
            onClick={() => onChange(key === value ? folderOf(key) : key)}
          >
            <Name>{key.slice(request.prefix?.length)}</Name>
          </Button>
          {modified && <span class="muted small">{`${formatBytes(bytes ?? 0)} · ${formatDateTime(modified)}`}</span>}
        </div>
      ))}
      {next && (
        <Button small onClick={more}>
          {t("showMore")}
        </Button>
      )}
    </>
  );
}

interface Props extends Binding {
  source: Admin.BackupFolderRequest;
  /** Called when the source turns out to be a disk. */
  onDisk: () => void;
}

/** `value` is a file, a folder with its final slash, or empty for everything. The folder of the choice is shown. */
export function BackupBrowser({ source, onDisk, value, onChange }: Props) {
  const prefix = folderOf(value);
  const request = { ...source, prefix };
  const first = useLoad(() => post("restores/folders", request), [JSON.stringify(request)]);
  useEffect(() => void (first.data?.disk && onDisk()), [first.data]);
  return (
    <div class="backup-browser" role="group" aria-label={t("contents")}>
      {prefix && (
        <div class="row">
          <Button small kind="quiet" icon={CornerLeftUp} onClick={() => onChange(folderOf(prefix.slice(0, -1)))}>
            {t("parentFolder")}
          </Button>
        </div>
      )}
      <Loaded of={first}>{(page) => <Entries first={page} {...{ request, value, onChange }} />}</Loaded>
    </div>
  );
}
