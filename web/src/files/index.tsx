// The routes files, shared[/NAME], disks[/NAME], buckets[/NAME] and trash.
import { useEffect, useMemo, useState } from "preact/hooks";
import { server, session } from "../api/session";
import { attempt, Failure, Loaded, Page, route, useLoad } from "../kit";
import { Browser } from "./browser";
import { BucketStore } from "./bucket_store";
import { type DiskStore, listDisks } from "./disk_store";
import { failure } from "./errors";
import { Buckets, Disks, SharedWithMe, Welcome } from "./places";
import { Trash } from "./trash";
import "./files.css";

const loadDisks = async (signal?: AbortSignal) => (server.value?.disks ? listDisks(!!session.value?.root, signal) : []);

function Pages({ loaded }: { loaded: DiskStore[] }) {
  const [disks, setDisks] = useState(loaded);
  const reload = async () => setDisks(await loadDisks());
  const [area, name] = route.value.path;
  const bucket = useMemo(() => (area === "buckets" && name ? new BucketStore(name) : undefined), [area, name]);
  useEffect(() => {
    if (area === "shared" && !name) void attempt(reload);
  }, [area, name]);
  const store = disks.find((one) => (area === "files" ? one.mine : one.name === name)) ?? bucket;

  if (area === "trash") return <Trash disks={disks} />;
  if (store) return <Browser key={store.name} {...{ store, disks }} />;
  if (area === "buckets") return <Buckets disks={disks} />;
  if (area === "files" && session.value?.root) return <Welcome reload={reload} />;
  if (area === "shared" && !name) return <SharedWithMe disks={disks} />;
  if (!name) return <Disks {...{ disks, reload }} />;
  return (
    <Page title={name}>
      <Failure error={failure("NoSuchDisk")} retry={reload} />
    </Page>
  );
}

export default function Files() {
  return <Loaded of={useLoad(loadDisks, [])}>{(loaded) => <Pages loaded={loaded} />}</Loaded>;
}
