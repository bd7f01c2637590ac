import type { ComponentType } from "preact";
import { useErrorBoundary } from "preact/hooks";
import { Failure, Loading, useLoad } from "../kit";
import type { AreaLoader } from "./navigation";
import { t } from "./texts";

function Guarded({ component: Component }: { component: ComponentType }) {
  const [error] = useErrorBoundary((thrown) => reportError(thrown)) as [unknown, unknown];
  return error ? <Failure error={error} retry={() => location.reload()} /> : <Component />;
}

/** Loads a chunk and renders its default export. A failure inside it leaves the rest of the application working. */
export function Area({ load }: { load: AreaLoader }) {
  const { data, error } = useLoad(load, [load]);
  // Browsers remember a failed import, so only a reload tries it again.
  if (error) return <Failure error={t("notLoaded")} retry={() => location.reload()} />;
  return data ? <Guarded component={data.default} /> : <Loading />;
}
