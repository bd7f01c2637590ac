import { signal } from "@preact/signals";

/** `#/tenant/users/alice?tab=keys` has the path ["tenant", "users", "alice"]. */
export interface Route {
  path: string[];
  query: URLSearchParams;
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

export function currentRoute(): Route {
  const [, path = "", query] = /^#?([^?]*)\??(.*)$/s.exec(location.hash) ?? [];
  return { path: path.split("/").filter(Boolean).map(decode), query: new URLSearchParams(query) };
}

export const route = signal(currentRoute());
addEventListener("hashchange", () => (route.value = currentRoute()));

/** The address of a page. Empty and undefined values are left out of the query. */
export function href(path: string[], query: Record<string, string | undefined> = {}): string {
  const search = new URLSearchParams(Object.entries(query).filter((pair): pair is [string, string] => !!pair[1])).toString();
  return `#/${path.map(encodeURIComponent).join("/")}${search && `?${search}`}`;
}

/** With `replace`, the Back button skips the page that is left. */
export function navigate(to: string, replace = false) {
  if (replace) location.replace(to);
  else location.assign(to);
}
