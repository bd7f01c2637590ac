import { Check, Ellipsis } from "lucide";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { ButtonProps } from "./button";
import { Icon, type IconNode } from "./icon";
import { attempt } from "./toast";

export interface MenuItem {
  label: string;
  icon?: IconNode;
  danger?: boolean;
  /** Makes it one of several choices. */
  checked?: boolean;
  /** Draws a line above it. */
  separated?: boolean;
  run: () => unknown;
}

export type MenuItems = (MenuItem | false | undefined)[];

/** Where a menu opens: below this rectangle, or above it if there is no room. */
export type Anchor = Pick<DOMRect, "left" | "right" | "top" | "bottom">;

/** An open menu, such as a context menu. */
export function Popup({ label, items, at, onClose }: { label: string; items: MenuItems; at: Anchor; onClose: () => void }) {
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const menu = element.current!;
    const focused = document.activeElement as HTMLElement | null;
    const { width, height } = menu.getBoundingClientRect();
    menu.style.left = `${Math.max(8, at.left + width + 8 < innerWidth ? at.left : at.right - width)}px`;
    menu.style.top = `${Math.max(8, at.bottom + height + 12 < innerHeight ? at.bottom + 4 : at.top - height - 4)}px`;
    menu.querySelector("button")?.focus();
    return () => focused?.focus({ preventScroll: true });
  }, []);
  const onKeyDown = (event: KeyboardEvent) => {
    const buttons = [...element.current!.querySelectorAll("button")];
    const index = buttons.indexOf(document.activeElement as HTMLButtonElement);
    const next = { ArrowDown: (index + 1) % buttons.length, ArrowUp: index - 1, Home: 0, End: -1 }[event.key];
    event.stopPropagation();
    if (next !== undefined) buttons.at(next)?.focus();
    else if (event.key === "Escape" || event.key === "Tab") onClose();
    else return;
    event.preventDefault();
  };
  const dismiss = (event: Event) => {
    event.preventDefault();
    event.stopPropagation();
    onClose();
  };
  // The item runs after the menu has given the focus back, so that a dialog returns it to the right place.
  const choose = (item: MenuItem) => setTimeout(() => void attempt(item.run));
  return (
    <div class="menu-layer" onClick={dismiss} onContextMenu={dismiss}>
      <div ref={element} class="menu" role="menu" aria-label={label} onKeyDown={onKeyDown}>
        {items.map(
          (item) =>
            item && (
              <button
                type="button"
                role={item.checked === undefined ? "menuitem" : "menuitemradio"}
                aria-checked={item.checked}
                class={`${item.danger ? "danger" : ""} ${item.separated ? "separated" : ""}`}
                onClick={() => choose(item)}
              >
                {item.icon && <Icon of={item.icon} />}
                <span>{item.label}</span>
                {item.checked && <Icon of={Check} />}
              </button>
            ),
        )}
      </div>
    </div>
  );
}

interface MenuProps {
  label: string;
  items: MenuItems;
  icon?: IconNode;
  kind?: ButtonProps["kind"];
  /** The button's text. Without it, the button shows only its icon. */
  children?: ComponentChildren;
}

/** A button that opens a menu. */
export function Menu({ label, items, icon = Ellipsis, kind, children }: MenuProps) {
  const [at, setAt] = useState<Anchor | undefined>(undefined);
  return (
    <>
      <button
        type="button"
        class={children ? `button ${kind ?? ""}` : `button square ${kind ?? "quiet"}`}
        aria-label={children ? undefined : label}
        title={children ? undefined : label}
        aria-haspopup="menu"
        aria-expanded={!!at}
        onClick={(event) => setAt(event.currentTarget.getBoundingClientRect())}
      >
        <Icon of={icon} />
        {children && <span>{children}</span>}
      </button>
      {at && <Popup {...{ label, items, at }} onClose={() => setAt(undefined)} />}
    </>
  );
}
