// The routes files, shared[/NAME], disks[/NAME] and buckets[/NAME].
import { useEffect, useMemo, useState } from "preact/hooks";
import { server, session } from "../api/session";
import { attempt, Failure, href, Loaded, Loading, navigate, Page, route, useLoad } from "../kit";
import { ALL_NODES, useRedirect } from "./address";
import { Browser } from "./browser";
import { BucketStore } from "./bucket_store";
import { type DiskStore, listDisks } from "./disk_store";
import { Buckets, ClosedHome, Disks, SharedWithMe, Welcome } from "./places";
import { t } from "./texts";
import "./files.css";

const loadDisks = async (signal?: AbortSignal) => (server.value?.disks ? listDisks(!!session.value?.root, signal) : []);

function Pages({ loaded }: { loaded: DiskStore[] }) {
  const [disks, setDisks] = useState(loaded);
  const reload = async () => {
    const fresh = await loadDisks();
    setDisks(fresh);
    return fresh;
  };
  const { path, query } = route.value;
  const [area] = path;
  const name = area === "files" ? query.get("disk") : path[1];
  const bucket = useMemo(() => (area === "buckets" && name ? new BucketStore(name) : undefined), [area, name]);
  useEffect(() => {
    if ((area === "shared" || area === "disks") && !name) void attempt(reload);
  }, [area, name]);
  const disk = disks.find((one) => (name ? one.name === name : area === "files" && one.mine));
  const store = disk ?? bucket;
  // "My files" in a colleague's address is one of the user's other disks.
  const isColleagues = area === "files" && !!disk && !disk.mine;
  useEffect(() => {
    if (isColleagues) navigate(href(["disks", disk.name], { ...Object.fromEntries(query), disk: undefined }), true);
  }, [isColleagues]);
  const isLost = disk ? disk.closed && !isColleagues : !bucket && (!!name || query.has("folder"));
  const isLooking = useRedirect(isLost ? ALL_NODES : [], reload);

  if (isLooking || isColleagues) return <Loading />;
  if (disk?.closed) return <ClosedHome disk={disk} />;
  if (store) return <Browser key={store.name} {...{ store, disks }} />;
  if (area === "buckets") return <Buckets disks={disks} />;
  if (area === "files" && !name && session.value?.root) return <Welcome reload={reload} />;
  if (area === "shared" && !name) return <SharedWithMe disks={disks} />;
  if (!name) return <Disks {...{ disks, reload }} />;
  return (
    <Page title={t("noAccess")}>
      <Failure error={t("noAccessHint")} retry={() => (route.value = { path, query })} />
    </Page>
  );
}

export default function Files() {
  return <Loaded of={useLoad(loadDisks, [])}>{(loaded) => <Pages loaded={loaded} />}</Loaded>;
}
