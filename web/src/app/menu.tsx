// The main menu. It shows either the files or the administration, whichever has the open page.
import { useEffect, useRef } from "preact/hooks";
import { disk, sharesSeen } from "../api/disk";
import type { Disk } from "../generated/disk";
import { Icon, route, useLoad } from "../kit";
import type { Item, Menus } from "./navigation";
import { t } from "./texts";

const NEWS_REFRESH_MS = 60_000;

/** The items of the menu that lead to a share that the user has not opened yet. */
async function loadNews(signal: AbortSignal): Promise<string[]> {
  const { disks } = await disk<{ disks: Disk[] }>("GET", "disks", { query: { marks: true }, signal });
  return disks.filter((one) => one.new).map(({ shared }) => (shared ? "shared" : "disks"));
}

export function MainMenu({ files, administration }: Menus) {
  const hasShares = files.some(([path]) => path === "shared");
  const news = useLoad<string[]>(
    async (signal) => (hasShares ? loadNews(signal) : []),
    [sharesSeen.value, hasShares],
    NEWS_REFRESH_MS,
  ).data;
  const here = `${route.value.path.join("/")}/`;
  const current = [...files, ...administration.flatMap(({ items }) => items)]
    .filter(([path]) => here.startsWith(`${path}/`))
    .sort(([a], [b]) => b.length - a.length)[0];
  const open = administration.find(({ items }) => current && items.includes(current));
  const administers = !!open || files.length === 0;
  const menu = useRef<HTMLElement>(null);
  useEffect(() => void menu.current?.querySelector("[aria-current=page]")?.scrollIntoView({ block: "nearest" }), [current?.[0]]);
  const link = ([path, label, icon]: Item) => (
    <a
      key={path}
      href={`#/${path}`}
      aria-current={path === current?.[0] ? "page" : undefined}
      title={news?.includes(path) ? t("newShares") : undefined}
    >
      <Icon of={icon} />
      {label}
      {news?.includes(path) && <span class="news" />}
    </a>
  );
  return (
    <nav ref={menu} aria-label={t("menu")}>
      {files[0] && administration[0] && (
        <div class="menu-switch">
          <a href={`#/${files[0][0]}`} aria-current={!administers || undefined}>
            {t("files")}
          </a>
          <a href={`#/${administration[0].items[0]![0]}`} aria-current={administers || undefined}>
            {t("administration")}
          </a>
        </div>
      )}
      {administers
        ? administration.map((section) => (
            <details key={section.title} open={section === (open ?? administration[0])}>
              <summary>{section.title}</summary>
              {section.items.map(link)}
            </details>
          ))
        : files.map(link)}
    </nav>
  );
}
