// The choices of the usage and bill pages. They live in the address, so that a view can be bookmarked.
import { admin } from "../../api/admin";
import type * as Admin from "../../generated/admin";
import { Select, href, navigate, route, useLoad } from "../../kit";
import { caller } from "../shared";
import { t } from "./texts";

/** The properties that tie a field to a parameter of the address. */
export function inAddress(name: string, fallback: string) {
  const { path, query } = route.value;
  return {
    value: query.get(name) ?? fallback,
    onChange: (value: string) => navigate(href(path, { ...Object.fromEntries(query), [name]: value }), true),
  };
}

/** An operator can look at any tenant. */
export const shownTenant = () => (caller().operator && route.value.query.get("tenant")) || caller().tenant;

export const tenantPath = (rest: string) => `tenants/${encodeURIComponent(shownTenant())}/${rest}`;

export function TenantChoice() {
  const { data } = useLoad(
    async (signal) => caller().operator && admin<Admin.TenantList>("GET", "tenants", undefined, signal),
    [],
  );
  if (!data || data.items.length < 2) return null;
  const choose = (tenant: string) =>
    navigate(href(route.value.path, { ...Object.fromEntries(route.value.query), tenant, bucket: "" }), true);
  return (
    <Select
      label={t("tenant")}
      hideLabel
      options={data.items.map(({ name }) => [name, name])}
      value={shownTenant()}
      onChange={choose}
    />
  );
}

/** The beginning of the UTC hour, day or month that lies `count` of them before the current one. */
export function periodStart(unit: "hour" | "day" | "month", count: number, now: Date): Date {
  const [year, month, day] = [now.getUTCFullYear(), now.getUTCMonth(), now.getUTCDate()];
  if (unit === "month") return new Date(Date.UTC(year, month - count));
  return new Date(unit === "day" ? Date.UTC(year, month, day - count) : Date.UTC(year, month, day, now.getUTCHours() - count));
}
