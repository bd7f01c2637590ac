import type { ComponentChildren } from "preact";
import { Logo, Preferences, useWindowTitle } from "../kit";
import "./signin.css";
import { t } from "./texts";

export function Frame({ title, children }: { title: string; children: ComponentChildren }) {
  useWindowTitle(title);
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
