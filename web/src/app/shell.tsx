import { LogOut, Menu as MenuIcon } from "lucide";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { sendJson } from "../api/http";
import { loadSession, type Server, type Session, signOut } from "../api/session";
import { forgetDraft, listDrafts } from "../editor/drafts";
import { language } from "../i18n";
import { Button, closeDialogs, confirm, formatName, Logo, Name, navigate, NotFound, Preferences, route } from "../kit";
import { dockedPanel } from "../kit/dock";
import { currentRoute } from "../kit/router";
import { clear, unsentCount } from "../upload/queue";
import { Area } from "./area";
import { MainMenu } from "./menu";
import { AREAS, menusFor, startPage } from "./navigation";
import { OutageBanner } from "./outage";
import { Quota } from "./quota";
import { isOpenWhileSuspended, SuspendedPage, TenantStateBanner } from "./tenant_state";
import { t } from "./texts";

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
  const menus = menusFor(server, session);
  const [area] = route.value.path;
  const page = route.value.path.join("/");
  const load = AREAS.get(area ?? "");
  const suspended = session.tenant_state === "suspended";
  const closed = suspended && !isOpenWhileSuspended(page, session);
  const Docked = dockedPanel.value;

  useEffect(() => {
    // An effect runs after the paint, when the address may be another one already.
    if (currentRoute().path.length === 0 && !suspended) navigate(`#/${startPage(menus, session)}`, true);
  }, [area, suspended]);
  // Mail is written in the language that the user last had here.
  useEffect(() => {
    if (session.mail_language === undefined || session.mail_language === language.value) return;
    sendJson("POST", "contact", { body: { language: language.value } })
      .then(loadSession)
      .catch(() => {});
  }, [language.value]);
  useLayoutEffect(() => {
    main.current?.scrollTo(0, 0);
    return closeDialogs;
  }, [page, closed]);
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
        onClick={(event) => (event.target as Element).closest("a:not(.menu-switch a)") && setDrawer(false)}
        onKeyDown={(event) => event.key === "Escape" && setDrawer(false)}
      >
        <button type="button" class="skip button" onClick={() => main.current?.focus()}>
          {t("skip")}
        </button>
        <div class="brand">
          <Logo />
          <div>
            <Preferences />
          </div>
        </div>
        <MainMenu {...menus} />
        {server.disks && server.s3_url && !suspended && <Quota root={session.root} />}
        <footer>
          <a href="#/account" aria-current={area === "account" ? "page" : undefined} title={t("account")}>
            <span class="avatar" aria-hidden="true">
              {[...(session.display_name ?? session.user)][0]}
            </span>
            <span class="grow">
              <Name>{session.display_name ?? session.user}</Name>
              <small>
                {t("account")}
                {session.tenant !== "default" && ` · ${session.tenant}`}
              </small>
            </span>
          </a>
          <Button kind="quiet" icon={LogOut} label={t("signOut")} onClick={confirmSignOut} />
        </footer>
      </aside>
      <div class="scrim" onClick={() => setDrawer(false)} />
      <div class="content">
        {server.insecure && <p class="insecure">{t("insecure")}</p>}
        <TenantStateBanner session={session} />
        {session.may.view_health && area && page !== "cluster" && <OutageBanner hasPages={session.operator} />}
        <main ref={main} tabIndex={-1}>
          {closed ? <SuspendedPage /> : load ? <Area key={area} load={load} /> : area && <NotFound />}
        </main>
        {Docked && <Docked />}
      </div>
    </div>
  );
}
