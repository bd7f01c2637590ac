import type { IconNode } from "lucide";
import { h } from "preact";

export type { IconNode };

/** `of` is an icon of the lucide package. It is decoration: a label must stand next to it or on its button. */
export function Icon({ of, class: extra = "" }: { of: IconNode; class?: string }) {
  return (
    <svg class={`icon ${extra}`} viewBox="0 0 24 24" aria-hidden="true">
      {of.map(([tag, attributes]) => h(tag, attributes))}
    </svg>
  );
}

export function Logo() {
  return (
    <span class="logo">
      <svg viewBox="0 0 32 32" aria-hidden="true">
        <rect width="32" height="32" rx="8" fill="#0b6e6e" />
        <g fill="#fff">
          <rect x="7" y="7" width="11" height="8" rx="2.5" />
          <rect x="20" y="7" width="5" height="8" rx="2.5" opacity=".7" />
          <rect x="7" y="17" width="5" height="8" rx="2.5" opacity=".7" />
          <rect x="14" y="17" width="11" height="8" rx="2.5" />
        </g>
      </svg>
      Gabion
    </span>
  );
}
