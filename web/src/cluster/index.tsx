import type { ComponentType } from "preact";
import { NotFound, route } from "../kit";
import { AuditPage } from "./audit";
import "./cluster.css";
import { HealthPage } from "./health";
import { JobsPage } from "./jobs";
import { NodesPage } from "./nodes";
import { TenantsPage } from "./tenants";
import { TrafficPage } from "./traffic";

const PAGES = new Map<string, ComponentType>([
  ["", HealthPage],
  ["nodes", NodesPage],
  ["traffic", TrafficPage],
  ["jobs", JobsPage],
  ["tenants", TenantsPage],
  ["audit", AuditPage],
]);

export default function Cluster() {
  const Shown = PAGES.get(route.value.path.slice(1).join("/")) ?? NotFound;
  return <Shown />;
}
