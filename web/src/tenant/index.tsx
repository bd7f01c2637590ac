// The pages of a tenant's administrators: #/tenant/PART, and #/tenant/PART/NAME for one bucket, user, group, role or policy.
import type { ComponentType } from "preact";
import { NotFound, route } from "../kit";
import { BucketList } from "./buckets/list";
import { BucketPage } from "./buckets/page";
import { GroupList, GroupPage } from "./identity/groups";
import { PolicyList, PolicyPage } from "./identity/policies";
import { RoleList, RolePage } from "./identity/roles";
import { UserList, UserPage } from "./identity/users";
import { OrganizationPage } from "./organization";
import { BillPage } from "./usage/bill";
import { UsagePage } from "./usage/usage";
import "./tenant.css";

const PARTS = new Map<string, [all: ComponentType, one?: ComponentType<{ name: string }>]>([
  ["buckets", [BucketList, BucketPage]],
  ["users", [UserList, UserPage]],
  ["groups", [GroupList, GroupPage]],
  ["roles", [RoleList, RolePage]],
  ["policies", [PolicyList, PolicyPage]],
  ["usage", [UsagePage]],
  ["bill", [BillPage]],
  ["organization", [OrganizationPage]],
]);

export default function Tenant() {
  const [, part = "buckets", name] = route.value.path;
  const [All = NotFound, One = NotFound] = PARTS.get(part) ?? [];
  return name === undefined ? <All /> : <One key={name} name={name} />;
}
