// Who can open a file or folder and why, with the means to change that.
import { Inbox, Link as LinkIcon, Plus } from "lucide";
import { useState } from "preact/hooks";
import { server } from "../api/session";
import { addressOf } from "../files/address";
import type { DiskStore } from "../files/disk_store";
import { personIn } from "../files/person";
import { baseName, type Item } from "../files/store";
import type * as Disk from "../generated/disk";
import { Button, CopyButton, Dialog, formatDate, formatName, Icon, Loaded, Notice, useLoad } from "../kit";
import { LinkButtons, linkName, linkState } from "./link_parts";
import { NewLink } from "./new_link";
import { AddMember, MemberRow } from "./people";
import { t } from "./texts";
import "./sharing.css";

interface Props {
  disk: DiskStore;
  item: Item;
  changed: () => void;
}

function reasons(disk: DiskStore, grant: Disk.Grant): string[] {
  const { via, path, people = [], people_count: count } = grant;
  const addedBy = personIn(grant, "added_by");
  const names = [...people.map(formatName), ...(count !== undefined && count > people.length ? ["…"] : [])].join(", ");
  return [
    path === undefined
      ? via !== "item" && t(`via_${via}`)
      : t("throughFolder", { name: formatName(baseName(path) || disk.title) }),
    addedBy && t("addedBy", { name: addedBy }),
    count !== undefined && (count ? t("groupPeople", { count, names }) : !grant.from_directory && t("emptyGroup")),
    grant.from_directory && t("fromDirectory"),
    grant.restricted && t("restricted"),
  ].flatMap((text) => text || []);
}

function LinkRow({ disk, item, changed, link }: Props & { link: Disk.Link }) {
  const terms = [
    link.node !== item.id && t("throughFolder", { name: formatName(linkName(disk, link)) }),
    !link.mine && t("addedBy", { name: personIn(link, "creator")! }),
    t(link.has_code ? "withCode" : "withoutCode"),
    link.expires ? t("until", { date: formatDate(link.expires) }) : t("neverExpires"),
  ];
  return (
    <li>
      <Icon of={link.access === "upload" ? Inbox : LinkIcon} class="muted" />
      <div class="grow">
        {t(link.access)}
        <p class="muted small">{terms.filter(Boolean).join(" · ")}</p>
        {(link.dead || link.depends_on_address) && linkState(link)}
      </div>
      <LinkButtons {...{ disk, link, changed }} />
    </li>
  );
}

export function ShareDialog({ disk, item, onClose, ...outer }: Props & { onClose: () => void }) {
  const audience = useLoad((signal) => disk.call<Disk.Audience>("GET", "access", { query: { node: item.id }, signal }), []);
  const [makesLink, setMakesLink] = useState(false);
  const changed = () => {
    audience.reload();
    outer.changed();
  };
  if (makesLink) {
    const close = () => {
      outer.changed();
      onClose();
    };
    return <NewLink {...{ disk, item }} onClose={close} />;
  }
  const props = { disk, node: item.path ? item.id : undefined, changed };
  const lists = ({ grants, unnamed, links, other_links, public: isPublic, outsiders, conditional }: Disk.Audience) => (
    <>
      {isPublic && <Notice tone="warning">{t("publicByPolicy")}</Notice>}
      {outsiders && <Notice tone="warning">{t("outsiders", { names: outsiders.join(", ") })}</Notice>}
      {conditional && <Notice>{t("conditional")}</Notice>}
      <section class="audience">
        <h3>{t("whoHasAccess")}</h3>
        <ul>
          {grants.map((grant) => (
            <MemberRow
              key={`${grant.id} ${grant.via} ${grant.path}`}
              {...props}
              member={grant}
              notes={reasons(disk, grant)}
              fixed={!disk.managed || grant.via !== "item"}
            />
          ))}
        </ul>
        {unnamed > 0 && <p>{t("unnamed", { count: unnamed })}</p>}
        <p class="muted small">{t(disk.managed ? "administratorsHint" : "askToShare")}</p>
      </section>
      {server.value?.links && (
        <section class="audience">
          <h3>{t("publicLinks")}</h3>
          <ul>
            {links.map((link) => (
              <LinkRow key={link.id} {...{ disk, item, link, changed }} />
            ))}
          </ul>
          {other_links > 0 && <p>{t("otherLinks", { count: other_links })}</p>}
          <p class="muted small">{t(links.length + other_links > 0 ? "linksHint" : "noLinkHere")}</p>
        </section>
      )}
    </>
  );
  return (
    <Dialog title={t("shareTitle", { name: item.name || disk.title })} size="wide" onClose={onClose}>
      {disk.managed && !item.path && <Notice tone="warning">{t("wholeDisk")}</Notice>}
      {disk.managed && <AddMember {...props} />}
      <Loaded of={audience}>{lists}</Loaded>
      <div class="row">
        {server.value?.links && !disk.share && (
          <Button icon={Plus} onClick={() => setMakesLink(true)}>
            {t("newLink")}
          </Button>
        )}
        <CopyButton text={new URL(addressOf(disk, item), location.href).href}>{t("copyAddress")}</CopyButton>
      </div>
    </Dialog>
  );
}
