import { type Signal, signal } from "@preact/signals";

/** One of a few choices, remembered in this browser. Where storage is blocked, the choice lasts until the page is closed. */
export function storedChoice<T extends string>(name: string, choices: readonly T[], initial: T): Signal<T> {
  const key = `gabion.${name}`;
  let stored: string | null;
  try {
    stored = localStorage.getItem(key);
  } catch {
    return signal(initial);
  }
  const choice = signal(choices.find((one) => one === stored) ?? initial);
  choice.subscribe((value) => {
    if (value === (stored ?? initial)) return;
    stored = value;
    localStorage.setItem(key, value);
  });
  return choice;
}
