// The areas of the application, and the menu that each role sees.
import {
  Activity,
  Archive,
  Bell,
  Building2,
  ChartColumn,
  Clock,
  CircleArrowUp,
  Cloud,
  Cylinder,
  Folder,
  FolderSearch,
  Globe,
  HardDrive,
  HeartPulse,
  History,
  Import,
  KeyRound,
  Layers,
  Link,
  ListChecks,
  LockKeyhole,
  MonitorSmartphone,
  Palette,
  Receipt,
  Repeat,
  Rocket,
  ScrollText,
  Search,
  Server as ServerIcon,
  ShieldCheck,
  Star,
  Stethoscope,
  Trash2,
  User,
  Users,
  UsersRound,
} from "lucide";
import type { ComponentType } from "preact";
import type { Server, Session } from "../api/session";
import { type IconNode, storedChoice } from "../kit";
import { t } from "./texts";

export type AreaLoader = () => Promise<{ default: ComponentType }>;

const loadFiles = () => import("../files/index");
const loadFinding = () => import("../finding/index");
const loadBackup = () => import("../backup/index");

/** By the first segment of a route. Each is a chunk that loads when it is first shown. */
export const AREAS = new Map<string, AreaLoader>([
  ["files", loadFiles],
  ["shared", loadFiles],
  ["disks", loadFiles],
  ["buckets", loadFiles],
  ["trash", loadFinding],
  ["search", loadFinding],
  ["recent", loadFinding],
  ["favorites", loadFinding],
  ["edit", () => import("../editor/index")],
  ["links", () => import("../sharing/index")],
  ["account", () => import("../account/index")],
  ["connect", () => import("../account/connect")],
  ["setup", () => import("../setup/index")],
  ["tenant", () => import("../tenant/index")],
  ["cluster", () => import("../cluster/index")],
  ["backups", loadBackup],
  ["restores", loadBackup],
  ["replication", loadBackup],
  ["imports", loadBackup],
  ["remotes", loadBackup],
]);

/** The item with the longest path that begins the route is marked as current. */
export type Item = [path: string, label: string, icon: IconNode];

export interface Section {
  title: string;
  items: Item[];
}

const section = (title: string, items: (Item | false)[]): Section => ({ title, items: items.filter((item) => item !== false) });

/** Whether root has finished or dismissed the first steps in this browser. */
export const firstSteps = storedChoice("first-steps", ["open", "done"], "open");

export interface Menus {
  files: Item[];
  administration: Section[];
}

export function menusFor(server: Server, session: Session): Menus {
  const gateway = server.s3_url !== "" && session.tenant_state !== "suspended";
  const disks = gateway && server.disks;
  const buckets = gateway && (session.root || session.may.list_buckets);
  const users = gateway && (session.root || session.may.list_users);
  const usage = server.s3_url !== "" && session.may.view_usage;
  const { operator } = session;
  const files: (Item | false)[] = [
    disks && ["files", t("myFiles"), Folder],
    disks && ["shared", t("shared"), UsersRound],
    disks && ["disks", t("disks"), HardDrive],
    buckets && ["buckets", t("bucketFiles"), FolderSearch],
    disks && ["search", t("search"), Search],
    disks && ["recent", t("recent"), Clock],
    disks && ["favorites", t("favorites"), Star],
    disks && server.links && ["links", t("links"), Link],
    disks && ["trash", t("trash"), Trash2],
    disks && !session.root && ["connect", t("connect"), MonitorSmartphone],
  ];
  const administration = [
    section(t("tenant"), [
      gateway && session.root && ["setup", t("setup"), Rocket],
      buckets && ["tenant/buckets", t("buckets"), Cylinder],
      users && ["tenant/users", t("users"), User],
      users && ["tenant/groups", t("groups"), Users],
      users && ["tenant/roles", t("roles"), KeyRound],
      users && ["tenant/policies", t("policies"), ShieldCheck],
      usage && ["tenant/usage", t("usage"), ChartColumn],
      usage && ["tenant/bill", t("bill"), Receipt],
      gateway && !!session.may.configure_web && ["tenant/organization", t("organization"), Palette],
    ]),
    section(t("cluster"), [
      operator && ["cluster", t("health"), HeartPulse],
      operator && ["cluster/alarms", t("alarms"), Bell],
      operator && ["cluster/nodes", t("nodes"), ServerIcon],
      operator && ["cluster/traffic", t("traffic"), Activity],
      operator && ["cluster/jobs", t("jobs"), ListChecks],
      operator && ["cluster/tenants", t("tenants"), Building2],
      operator && ["cluster/audit", t("audit"), ScrollText],
      operator && ["cluster/classes", t("classes"), Layers],
      operator && ["cluster/edges", t("edges"), Globe],
      operator && ["cluster/keys", t("keys"), LockKeyhole],
      operator && ["cluster/upgrade", t("upgrade"), CircleArrowUp],
      operator && ["cluster/doctor", t("doctor"), Stethoscope],
    ]),
    section(t("backupAndTransfer"), [
      operator && ["backups", t("backups"), Archive],
      operator && ["restores", t("restores"), History],
      operator && ["replication", t("replication"), Repeat],
      operator && ["imports", t("imports"), Import],
      operator && ["remotes", t("remotes"), Cloud],
    ]),
  ].filter(({ items }) => items.length > 0);
  return { files: files.filter((item) => item !== false), administration };
}

export function startPage({ files, administration }: Menus, session: Session): string {
  const first = administration[0]?.items[0]?.[0];
  if (first === "setup" && session.tenant === "default" && firstSteps.value === "open") return first;
  return files[0]?.[0] ?? first ?? "account";
}
