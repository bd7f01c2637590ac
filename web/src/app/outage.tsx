import { admin } from "../api/admin";
import { ApiError } from "../api/http";
import type * as Admin from "../generated/admin";
import { useLoad } from "../kit";
import { t } from "./texts";

const REFRESH_MS = 20_000;

/** Warns an operator on the pages that do not show the cluster. Warnings that are no outage stay on the health page. */
export function OutageBanner() {
  const { data, error } = useLoad((signal) => admin<Admin.ClusterStatus>("GET", "cluster", undefined, signal), [], REFRESH_MS);
  const unknown = error instanceof ApiError && (error.status >= 500 || error.status === 200);
  const down = data?.health === "warn" && (data.nodesUp < data.nodes || data.drivesUp < data.drives);
  const problem = unknown ? "healthUnknown" : data?.health === "error" ? "healthError" : down && "partlyDown";
  if (!problem) return null;
  return (
    <p class="outage" role="status">
      {t(problem)} <a href="#/cluster">{t("showHealth")}</a>
    </p>
  );
}
