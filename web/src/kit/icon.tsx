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
