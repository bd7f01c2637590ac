// The admin API with the types of its OpenAPI description: a path that it lacks, or a wrong body, does not compile.
import { admin } from "../api/admin";
import type { paths } from "../generated/admin";

type Json<T> = T extends { content: { "application/json": infer Body } } ? Body : undefined;
type PathOf<Method extends string> = {
  [Path in keyof paths]: paths[Path] extends Record<Method, object>
    ? Path extends `/admin/v1/${infer Rest}`
      ? Rest
      : never
    : never;
}[keyof paths];
type Operation<Path extends string, Method extends string> =
  paths extends Record<`/admin/v1/${Path}`, Record<Method, infer Found>> ? Found : never;
type ResponseOf<Of> = Of extends { responses: { 200: infer Success } } ? Json<Success> : never;
type BodyOf<Of> = Of extends { requestBody: infer Request } ? Json<Request> : undefined;
/** One value for each `{name}` of the path. */
type Segments<Path> = Path extends `${string}{${string}}${infer Rest}` ? [string | number, ...Segments<Rest>] : [];

const fill = (path: string, segments: (string | number)[]) =>
  path.replace(/\{\w+\}/g, () => encodeURIComponent(segments.shift()!));

export const get = <Path extends PathOf<"get">>(path: Path, ...segments: Segments<Path>) =>
  admin<ResponseOf<Operation<Path, "get">>>("GET", fill(path, segments));

export const post = <Path extends PathOf<"post">>(
  path: Path,
  body: BodyOf<Operation<Path, "post">>,
  ...segments: Segments<Path>
) => admin<ResponseOf<Operation<Path, "post">>>("POST", fill(path, segments), body);

/** How often pages ask again. */
export const REFRESH_MS = 5000;
