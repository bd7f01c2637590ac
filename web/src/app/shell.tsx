import { LogOut, Menu as MenuIcon } from "lucide";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { disk, sharesSeen } from "../api/disk";
import { type Server, type Session, signOut } from "../api/session";
import { forgetDraft, listDrafts } from "../editor/drafts";
import type { Disk } from "../generated/disk";
import {
  Button,
  closeDialogs,
  confirm,
  formatName,
  Icon,
  Logo,
  Name,
  navigate,
  NotFound,
  Preferences,
  route,
  useLoad,
} from "../kit";
import { dockedPanel } from "../kit/dock";
import { currentRoute } from "../kit/router";
import { clear, unsentCount } from "../upload/queue";
import { Area } from "./area";
import { AREAS, type Section, sectionsFor } from "./navigation";
import { OutageBanner } from "./outage";
import { Quota } from "./quota";
import { t } from "./texts";

const NEWS_REFRESH_MS = 60_000;

/** The items of the menu that lead to a share that the user has not opened yet. */
async function loadNews(signal: AbortSignal): Promise<string[]> {
  const { disks } = await disk<{ disks: Disk[] }>("GET", "disks", { query: { marks: true }, signal });
  return disks.filter((one) => one.new).map(({ shared }) => (shared ? "shared" : "disks"));
}

function Navigation({ sections }: { sections: Section[] }) {
  const hasShares = sections.some(({ items }) => items.some(([path]) => path === "shared"));
  const news = useLoad<string[]>(async (signal) => (hasShares ? loadNews(signal) : []), [sharesSeen.value], NEWS_REFRESH_MS).data;
  const here = `${route.value.path.join("/")}/`;
  const current = sections
    .flatMap(({ items }) => items.map(([path]) => path))
    .filter((path) => here.startsWith(`${path}/`))
    .sort((a, b) => b.length - a.length)[0];
  const menu = useRef<HTMLElement>(null);
  useEffect(() => void menu.current?.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest" }), [current]);
  return (
    <nav ref={menu} aria-label={t("menu")}>
      {sections.map(({ title, items }) => (
        <div key={title} role="group" aria-label={title}>
          {sections.length > 1 && <p>{title}</p>}
          {items.map(([path, label, icon]) => (
            <a
              key={path}
              href={`#/${path}`}
              aria-current={path === current ? "page" : undefined}
              title={news?.includes(path) ? t("newShares") : undefined}
            >
              <Icon of={icon} />
              {label}
              {news?.includes(path) && <span class="news" />}
            </a>
          ))}
        </div>
      ))}
    </nav>
  );
}

async function confirmSignOut() {
  const count = unsentCount();
  const question = { title: t("signOutTitle"), body: t("signOutUnsent", { count }), submit: t("signOut"), danger: true };
  if (count > 0 && !(await confirm(question))) return;
  const drafts = listDrafts();
  const body = t("signOutDrafts", { names: drafts.map(({ name }) => formatName(name)).join(", ") });
  if (drafts.length > 0 && !(await confirm({ ...question, title: t("signOutDraftsTitle"), body }))) return;
  drafts.forEach(forgetDraft);
  clear();
  await signOut();
}

/** The frame around every page of a signed-in user. */
export function Shell({ server, session }: { server: Server; session: Session }) {
  const [drawer, setDrawer] = useState(false);
  const main = useRef<HTMLElement>(null);
  const sections = sectionsFor(server, session);
  const [area] = route.value.path;
  const page = route.value.path.join("/");
  const load = AREAS.get(area ?? "");
  const Docked = dockedPanel.value;

  useEffect(() => {
    // An effect runs after the paint, when the address may be another one already.
    if (currentRoute().path.length === 0) navigate(`#/${sections[0]?.items[0]?.[0] ?? "account"}`, true);
  }, [area]);
  useLayoutEffect(() => {
    main.current?.scrollTo(0, 0);
    return closeDialogs;
  }, [page]);
  // The element that had the focus may have gone with the previous page.
  const previousPage = useRef("");
  useEffect(() => {
    if (previousPage.current && document.activeElement === document.body) main.current?.focus({ preventScroll: true });
    previousPage.current = page;
  }, [page]);

  return (
    <div class={`shell ${drawer ? "drawer" : ""}`}>
      <header class="top-bar">
        <Button kind="quiet" icon={MenuIcon} label={t("menu")} pressed={drawer} onClick={() => setDrawer(!drawer)} />
        <Logo />
      </header>
      <aside
        class="sidebar"
        onClick={(event) => (event.target as Element).closest("a") && setDrawer(false)}
        onKeyDown={(event) => event.key === "Escape" && setDrawer(false)}
      >
        <button type="button" class="skip button" onClick={() => main.current?.focus()}>
          {t("skip")}
        </button>
        <div class="brand">
          <Logo />
          <Preferences />
        </div>
        <Navigation sections={sections} />
        {server.disks && server.s3_url && <Quota root={session.root} />}
        <footer>
          <a href="#/account" aria-current={area === "account" ? "page" : undefined} title={t("account")}>
            <span class="avatar" aria-hidden="true">
              {[...(session.display_name ?? session.user)][0]}
            </span>
            <span class="grow">
              <Name>{session.display_name ?? session.user}</Name>
              <small>
                {t("account")} · {session.tenant}
              </small>
            </span>
          </a>
          <Button kind="quiet" icon={LogOut} label={t("signOut")} onClick={confirmSignOut} />
        </footer>
      </aside>
      <div class="scrim" onClick={() => setDrawer(false)} />
      <div class="content">
        {server.insecure && <p class="insecure">{t("insecure")}</p>}
        {session.operator && area && area !== "cluster" && <OutageBanner />}
        <main ref={main} tabIndex={-1}>
          {load ? <Area key={area} load={load} /> : area && <NotFound />}
        </main>
        {Docked && <Docked />}
      </div>
    </div>
  );
}
