import { computed, signal } from "@preact/signals";
import { Languages, Moon, Sun } from "lucide";
import { type Language, LANGUAGES, language } from "../i18n";
import { Menu } from "./menu";
import { storedChoice } from "./stored";
import { t } from "./texts";

const THEMES = ["system", "light", "dark"] as const;
const LANGUAGE_NAMES: Record<Language, string> = { en: "English", "zh-CN": "简体中文" };

const theme = storedChoice("theme", THEMES, "system");
const query = matchMedia("(prefers-color-scheme: dark)");
const systemDark = signal(query.matches);
query.addEventListener("change", () => (systemDark.value = query.matches));

/** Whether the dark theme is in use. What draws on a canvas reads the CSS variables again when this changes. */
export const dark = computed(() => (theme.value === "system" ? systemDark.value : theme.value === "dark"));
dark.subscribe((value) => document.documentElement.classList.toggle("dark", value));

/** The menus for language and theme. */
export function Preferences() {
  return (
    <>
      <Menu
        label={t("language")}
        icon={Languages}
        items={LANGUAGES.map((one) => ({
          label: LANGUAGE_NAMES[one],
          checked: language.value === one,
          run: () => (language.value = one),
        }))}
      />
      <Menu
        label={t("theme")}
        icon={dark.value ? Moon : Sun}
        items={THEMES.map((one) => ({ label: t(one), checked: theme.value === one, run: () => (theme.value = one) }))}
      />
    </>
  );
}
