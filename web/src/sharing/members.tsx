import type { DiskStore } from "../files/disk_store";
import type * as Disk from "../generated/disk";
import { Dialog, Loaded, Name, useLoad } from "../kit";
import { AddMember, MemberRow } from "./people";
import { t } from "./texts";

/** For a disk's managers. */
export function Members({ disk, onClose }: { disk: DiskStore; onClose: () => void }) {
  const members = useLoad((signal) => disk.call<Disk.Members>("GET", "members", { signal }), []);
  const props = { disk, changed: members.reload };
  const list = (title: string, rows: Disk.Member[], node?: string) => (
    <section key={node} class="audience">
      <h3>
        <Name>{title}</Name>
      </h3>
      <ul>
        {rows.map((member) => (
          <MemberRow key={member.id} {...props} {...{ member, node }} />
        ))}
      </ul>
      {rows.length === 0 && <p class="muted">{t("noMembers")}</p>}
    </section>
  );
  return (
    <Dialog title={t("membersTitle", { name: disk.title })} size="wide" onClose={onClose}>
      <p>{t("wholeDisk")}</p>
      <AddMember {...props} />
      <Loaded of={members}>
        {(body) => (
          <>
            {list(t("members"), body.members)}
            {body.shares?.map((share) => list(share.path ?? t("deletedItem"), share.members, share.node))}
          </>
        )}
      </Loaded>
    </Dialog>
  );
}
