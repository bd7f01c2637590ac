import { storedChoice } from "../kit/stored";

export const LANGUAGES = ["en", "zh-CN"] as const;
export type Language = (typeof LANGUAGES)[number];

const preferred = navigator.languages.find((tag) => /^(en|zh)\b/i.test(tag)) ?? "en";

/** Components that show a text or a formatted value render again when the language changes. */
export const language = storedChoice<Language>("language", LANGUAGES, /^zh/i.test(preferred) ? "zh-CN" : "en");
language.subscribe((value) => (document.documentElement.lang = value));

type Pair = readonly [english: string, chinese: string];
type Placeholders<S> = S extends `${string}{${infer Name}}${infer Rest}` ? Name | Placeholders<Rest> : never;
type Values<P extends Pair> = [Placeholders<P[number]>] extends [never]
  ? []
  : [values: Record<Placeholders<P[number]>, string | number>];

/**
 * Returns the function that looks up a folder's texts. `{name}` is replaced by a value, and numbers are formatted. A text with
 * `{count}` may have two forms, "singular|plural".
 */
export function defineTexts<const Texts extends Record<string, Pair>>(texts: Texts) {
  return <Key extends keyof Texts>(key: Key, ...rest: Values<Texts[Key]>): string => {
    const values = (rest as Record<string, string | number>[])[0] ?? {};
    const text = (texts[key] as Pair)[language.value === "en" ? 0 : 1];
    const [one = text, many = one] = "count" in values ? text.split("|") : [text];
    return (values.count === 1 ? one : many).replace(/\{(\w+)\}/g, (_, name: string) => {
      const value = values[name] ?? "";
      return typeof value === "number" ? value.toLocaleString(language.value) : value;
    });
  };
}
