import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { Logo, Preferences } from "../kit";
import "./signin.css";
import { t } from "./texts";

export function Frame({ title, children }: { title: string; children: ComponentChildren }) {
  useEffect(() => void (document.title = `${title} · Gabion`), [title]);
  return (
    <main class="signin">
      <div class="row">
        <span class="row grow">
          <Logo />
        </span>
        <Preferences />
      </div>
      <div class="card">
        <h1>{title}</h1>
        {children}
      </div>
      <a class="muted small" href="licenses.txt">
        {t("licenses")}
      </a>
    </main>
  );
}
