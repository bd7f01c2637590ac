// The routes search, recent, favorites and trash, which cover the user's own disks and what is shared with the user.
import { Clock, Search as SearchIcon, Star } from "lucide";
import { session } from "../api/session";
import { listDrafts } from "../editor/drafts";
import { editorHref } from "../editor/opening";
import { type DiskStore, listDisks } from "../files/disk_store";
import { loadFavorites } from "../files/favorites";
import { NoResults, SearchField, searchQuery } from "../files/search_field";
import { t as files } from "../files/texts";
import { common, Empty, Loaded, Name, Notice, Page, route, useLoad } from "../kit";
import { Collection, withFavorites } from "./collection";
import { fromAll } from "./overview";
import { recentFiles } from "./recent";
import { t } from "./texts";
import { Trash } from "./trash";

interface Props {
  disks: DiskStore[];
}

function Search({ disks }: Props) {
  const query = searchQuery();
  const source = fromAll(query ? disks : [], (disk, signal) => disk.search(query, signal));
  const empty = query ? (
    <NoResults />
  ) : (
    <Empty icon={SearchIcon} title={t("searchTitle")}>
      {t("searchHint")}
    </Empty>
  );
  return (
    <Page fill title={common("search")}>
      <Collection
        {...{ disks, empty }}
        subject={query}
        source={withFavorites(source)}
        tools={<SearchField label={files("searchAll")} everywhere />}
      />
    </Page>
  );
}

function Recent({ disks }: Props) {
  const drafts = listDrafts();
  const empty = <Empty icon={Clock} title={t("noRecent")} />;
  return (
    <Page fill title={t("recent")}>
      {drafts.length > 0 && (
        <Notice title={t("drafts")}>
          <div class="row">
            {drafts.map(({ key, disk, node, name }) => (
              <a key={key} href={editorHref(disk, node)}>
                <Name>{name}</Name>
              </a>
            ))}
          </div>
        </Notice>
      )}
      <Collection
        {...{ disks, empty }}
        subject="recent"
        source={withFavorites(recentFiles(disks))}
        dateTitle={t("changed")}
        tools={<p class="muted">{t("recentHint")}</p>}
      />
    </Page>
  );
}

async function* favoritesOf(disk: DiskStore, signal: AbortSignal) {
  yield { items: await loadFavorites(disk, signal, true) };
}

function Favorites({ disks }: Props) {
  const empty = (
    <Empty icon={Star} title={t("noFavorites")}>
      {t("noFavoritesHint")}
    </Empty>
  );
  return (
    <Page fill title={t("favorites")}>
      <Collection
        {...{ disks, empty }}
        subject="favorites"
        source={fromAll(disks, favoritesOf)}
        tools={<p class="muted">{t("favoritesHint")}</p>}
      />
    </Page>
  );
}

export default function Finding() {
  const [area] = route.value.path;
  const Shown = area === "search" ? Search : area === "recent" ? Recent : area === "trash" ? Trash : Favorites;
  const loaded = useLoad((signal) => listDisks(!!session.value?.root, signal), []);
  // An administrator can delete in disks without being a member, and then looks for that in the trash.
  const isCovered = (disk: DiskStore) => !(area === "trash" ? disk.closed : disk.administered);
  return <Loaded of={loaded}>{(disks) => <Shown disks={disks.filter(isCovered)} />}</Loaded>;
}
