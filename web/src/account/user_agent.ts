// In this order, as each also names those after it.
const BROWSERS = { Edge: /Edg/, Firefox: /Firefox|FxiOS/, Chrome: /Chrome|CriOS/, Safari: /Safari/ };
const SYSTEMS = { Android: /Android/, iOS: /iPhone|iPad/, Windows: /Windows/, macOS: /Mac OS/, Linux: /Linux/ };
export type System = keyof typeof SYSTEMS;

const firstIn =
  <Name extends string>(known: Record<Name, RegExp>) =>
  (agent: string) =>
    (Object.keys(known) as Name[]).find((name) => known[name].test(agent));

export const browserOf = firstIn(BROWSERS);
export const systemOf = firstIn(SYSTEMS);
