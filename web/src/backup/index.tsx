import type { ComponentType } from "preact";
import { NotFound, route } from "../kit";
import { BackupPage } from "./backup";
import { BackupsPage } from "./backups";
import { ImportsPage } from "./imports";
import { RemotesPage } from "./remotes";
import { ReplicationPage } from "./replication";
import { RestorePage, RestoresPage } from "./restores";

const PAGES = new Map<string, [list: ComponentType, item?: ComponentType<{ name: string }>]>([
  ["backups", [BackupsPage, BackupPage]],
  ["restores", [RestoresPage, RestorePage]],
  ["replication", [ReplicationPage]],
  ["imports", [ImportsPage]],
  ["remotes", [RemotesPage]],
]);

export default function Backup() {
  const [part = "", name] = route.value.path;
  const [List = NotFound, Item = NotFound] = PAGES.get(part) ?? [];
  return name === undefined ? <List /> : <Item key={name} name={name} />;
}
