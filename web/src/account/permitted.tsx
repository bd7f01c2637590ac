import type { ComponentChildren } from "preact";
import { ApiError } from "../api/http";
import { type Load, Loaded } from "../kit";
import { t } from "./texts";

export const isDenied = (error: unknown) => error instanceof ApiError && error.code === "AccessDenied";

/** As Loaded, but a missing permission is explained calmly: many users have none for their own settings. */
export function Permitted<T>({ of, children }: { of: Load<T>; children: (data: T) => ComponentChildren }) {
  return isDenied(of.error) ? <p class="muted">{t("notAllowed")}</p> : <Loaded of={of}>{children}</Loaded>;
}
