import { useRef } from "preact/hooks";

const DISTANCE_MIN = 50;
const CONTROLS_HEIGHT = 80;

/** Whether a sideways move from here already scrolls, pans or seeks. */
function isTaken(event: TouchEvent, { clientY }: Touch): boolean {
  const path = event.composedPath();
  const inside = path.slice(0, path.indexOf(event.currentTarget!) + 1) as Element[];
  const seeks = (one: Element) =>
    one instanceof HTMLMediaElement && clientY > one.getBoundingClientRect().bottom - CONTROLS_HEIGHT;
  return (visualViewport?.scale ?? 1) > 1.01 || inside.some((one) => one.scrollWidth > one.clientWidth + 1 || seeks(one));
}

/** Handlers for an element. A swipe of one finger to the left steps by 1, and to the right by -1. */
export function useSwipe(step?: (by: number) => void) {
  const start = useRef<{ x: number; y: number } | undefined>(undefined);
  return {
    onTouchStart(event: TouchEvent) {
      const touch = event.touches[0]!;
      start.current = event.touches.length === 1 && !isTaken(event, touch) ? { x: touch.clientX, y: touch.clientY } : undefined;
    },
    onTouchEnd({ changedTouches }: TouchEvent) {
      if (!start.current) return;
      const { clientX, clientY } = changedTouches[0]!;
      const left = start.current.x - clientX;
      if (Math.abs(left) >= Math.max(DISTANCE_MIN, 2 * Math.abs(start.current.y - clientY))) step?.(Math.sign(left));
    },
  };
}
