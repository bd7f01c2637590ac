// Who changed what in a folder and below it.
import { Activity as ActivityIcon } from "lucide";
import { useState } from "preact/hooks";
import type { DiskStore } from "../files/disk_store";
import { authorOf } from "../files/person";
import { baseName, type Item } from "../files/store";
import type * as Disk from "../generated/disk";
import { Button, common, Dialog, Empty, formatDateTime, formatName, Loaded, Name, useLoad } from "../kit";
import { KindIcon } from "../preview/thumbnail";
import { t } from "./texts";
import "./activity.css";

const PAGE_EVENTS = 100;

interface Events {
  events: Disk.Event[];
  next?: string;
}

function Change({ event, folder }: { event: Disk.Event; folder: Item }) {
  const { action, node, path, former_path, time } = event;
  const author = authorOf(event);
  const shown = (of: string) => (of.startsWith(folder.path) && of !== folder.path ? of.slice(folder.path.length) : `/${of}`);
  const former = former_path && formatName(action === "renamed" ? baseName(former_path) : shown(former_path));
  return (
    <li>
      <KindIcon item={{ name: node.name, folder: node.kind === "folder" }} />
      <div class="grow">
        <Name>{shown(path)}</Name>
        <p class="muted small">
          {[t(`event_${action}`, { author: author ?? t("unknownAuthor") }), ...(former ? [t("former", { former })] : [])].join(
            " · ",
          )}
        </p>
      </div>
      <time class="muted small" dateTime={time}>
        {formatDateTime(time)}
      </time>
    </li>
  );
}

export function Activity({ disk, folder, onClose }: { disk: DiskStore; folder: Item; onClose: () => void }) {
  const [earlier, setEarlier] = useState<Events>({ events: [] });
  const loaded = useLoad(
    async (signal): Promise<Events> => {
      // A page is empty if the changes of its period were all elsewhere.
      for (let page = earlier.next; ;) {
        const { events, next } = await disk.call<Events>("GET", "activity", {
          query: { node: folder.id, page, limit: PAGE_EVENTS },
          signal,
        });
        if (events.length > 0 || !next) return { events: [...earlier.events, ...events], next };
        page = next;
      }
    },
    [earlier],
  );
  const { events } = loaded.data ?? earlier;
  return (
    <Dialog title={t("activityIn", { name: folder.name || disk.title })} size="wide" onClose={onClose}>
      {events.length > 0 && (
        <ol class="activity" tabIndex={0}>
          {events.map((event) => (
            <Change {...{ event, folder }} />
          ))}
        </ol>
      )}
      <Loaded of={loaded}>
        {(all) =>
          all.next ? (
            <Button onClick={() => setEarlier(all)}>{common("showMore")}</Button>
          ) : (
            events.length === 0 && <Empty icon={ActivityIcon} title={t("noActivity")} />
          )
        }
      </Loaded>
    </Dialog>
  );
}
