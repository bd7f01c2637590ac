import { ChevronRight } from "lucide";
import type { ComponentChildren } from "preact";
import { useWindowTitle } from "./brand";
import { CopyButton } from "./button";
import { formatName } from "./format";
import { Icon } from "./icon";
import { t } from "./texts";

interface Children {
  children?: ComponentChildren;
}

export interface Place {
  label: string;
  href: string;
}

function Breadcrumb({ places }: { places: Place[] }) {
  return (
    <nav class="breadcrumb" aria-label={t("breadcrumb")}>
      {places.map(({ label, href }) => (
        <span key={href}>
          <a href={href}>
            <Name>{label}</Name>
          </a>
          <Icon of={ChevronRight} />
        </span>
      ))}
    </nav>
  );
}

interface PageProps extends Children {
  title: string;
  subtitle?: ComponentChildren;
  /** The pages above this one. */
  breadcrumb?: Place[];
  actions?: ComponentChildren;
  /** As wide and as high as the window; the content scrolls by itself. */
  fill?: boolean;
}

/** The frame of every page. It sets the window's title, and stacks its children. */
export function Page({ title, subtitle, breadcrumb, actions, fill, children }: PageProps) {
  useWindowTitle(title);
  return (
    <div class={`page ${fill ? "fill" : ""}`}>
      <header class="page-head">
        <div>
          {!!breadcrumb?.length && <Breadcrumb places={breadcrumb} />}
          <h1>
            <Name>{title}</Name>
          </h1>
          {subtitle && <p class="muted">{subtitle}</p>}
        </div>
        {actions && <div class="row">{actions}</div>}
      </header>
      {children}
    </div>
  );
}

interface CardProps extends Children {
  title?: string;
  subtitle?: ComponentChildren;
  actions?: ComponentChildren;
}

/** Stacks its children. A table that is a direct child reaches the edges. */
export function Card({ title, subtitle, actions, children }: CardProps) {
  return (
    <section class="card">
      {(title || actions) && (
        <header>
          <div>
            {title && <h2>{title}</h2>}
            {subtitle && <p class="muted">{subtitle}</p>}
          </div>
          {actions && <div class="row">{actions}</div>}
        </header>
      )}
      {children}
    </section>
  );
}

/** Links to the parts of a page. `current` is the href of the part that is shown. */
export function Tabs({ label, tabs, current }: { label: string; tabs: Place[]; current: string }) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map((tab) => (
        <a key={tab.href} href={tab.href} aria-current={tab.href === current ? "page" : undefined}>
          {tab.label}
        </a>
      ))}
    </nav>
  );
}

/** Text that a user chose. It cannot change the direction of the text around it. */
export const Name = ({ children }: { children: string }) => <bdi class="name">{formatName(children)}</bdi>;

/** Pairs of label and value. Entries that are false are left out. */
export function Facts({ facts }: { facts: (readonly [string, ComponentChildren] | false | undefined)[] }) {
  return (
    <dl class="facts">
      {facts.map(
        (fact) =>
          fact && (
            <div key={fact[0]}>
              <dt>{fact[0]}</dt>
              <dd>{fact[1]}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

/** A large figure in a card of its own. Put several into a `<div class="columns narrow">`. */
export function Stat({ label, value, children }: Children & { label: string; value: ComponentChildren }) {
  return (
    <div class="card stat">
      <span class="muted">{label}</span>
      <strong>{value}</strong>
      {children && <div class="muted small">{children}</div>}
    </div>
  );
}

/** Text to copy, such as a key or an address. */
export function Copyable({ text }: { text: string }) {
  return (
    <div class="copyable">
      <code>{text}</code>
      <CopyButton text={text} />
    </div>
  );
}

/** The command that does the same as a button or form. */
export function Command({ text }: { text: string }) {
  return (
    <div class="field">
      <span class="muted small">{t("command")}</span>
      <Copyable text={text} />
    </div>
  );
}
