import { useRef, useState } from "preact/hooks";
import { attempt } from "../kit";
import type { Item } from "./store";

/**
 * Dragging items into a folder of the same list. A selected item takes the whole selection along.
 * With `takesFiles`, a folder is also highlighted under files from the desktop, whose drop DropZone handles.
 */
export function useRowDragging(selected: Item[], onMove?: (items: Item[], folder: Item) => unknown, takesFiles = false) {
  const dragged = useRef(new Set<Item>());
  const [over, setOver] = useState<string | undefined>(undefined);
  const end = () => {
    dragged.current = new Set();
    setOver(undefined);
  };
  const accepts = (item: Item) => item.folder && dragged.current.size > 0 && !dragged.current.has(item);
  const propsOf = (item: Item) =>
    onMove && {
      draggable: true,
      onDragStart: (event: DragEvent) => {
        dragged.current = new Set(selected.includes(item) ? selected : [item]);
        event.dataTransfer!.setData("application/x-gabion-items", "");
        event.dataTransfer!.effectAllowed = "move";
      },
      onDragEnd: end,
      onDragLeave: () => setOver(undefined),
      onDragOver: (event: DragEvent) => {
        if (event.dataTransfer!.types.includes("Files")) return setOver(takesFiles && item.folder ? item.id : undefined);
        if (!accepts(item)) return;
        event.preventDefault();
        setOver(item.id);
      },
      onDrop: (event: DragEvent) => {
        const items = [...dragged.current];
        if (accepts(item) && !event.dataTransfer!.types.includes("Files")) void attempt(() => onMove(items, item));
        end();
      },
    };
  return { over, propsOf };
}
