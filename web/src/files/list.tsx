// The list and the grid of files. Only the rows in view are rendered.
import { ArrowDown, ArrowUp, Ellipsis, LayoutGrid, List, Lock, Star, X } from "lucide";
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import {
  type Anchor,
  attempt,
  Button,
  common,
  Failure,
  formatBytes,
  formatDate,
  formatDateTime,
  formatName,
  Icon,
  Loading,
  Menu,
  type MenuItem,
  Name,
  Popup,
  storedChoice,
} from "../kit";
import type { Content } from "../preview/content";
import { kindOf } from "../preview/kinds";
import { Thumbnail } from "../preview/thumbnail";
import { ITEMS_MAX, type Listing, type Order, useSorted } from "./listing";
import { Marks } from "./marks";
import { AddressedPreview } from "./preview_address";
import { useRowDragging } from "./row_dragging";
import { useSelection } from "./selection";
import { isSystemFile, type Item, parentPath } from "./store";
import { t } from "./texts";
import "./list.css";

export interface Action extends MenuItem {
  /** The KeyboardEvent.key that runs it. */
  key?: string;
  /** Also a button above the list. */
  prominent?: boolean;
  /** Also a button of the viewer. */
  inViewer?: boolean;
  /** A selector for the part of a row that runs it when it is clicked. */
  part?: string;
}

interface ListProps {
  listing: Listing;
  /** What is listed. When it changes, the selection and the scroll position start afresh. */
  subject: string;
  /** What can be done with the selected items. */
  actions: (items: Item[]) => (Action | false | undefined)[];
  onOpen?: (item: Item) => unknown;
  /** Which items `onOpen` is for. Default: all. */
  opens?: (item: Item) => boolean;
  onUp?: () => void;
  /** Lets items be dragged into a folder. */
  onMove?: (items: Item[], folder: Item) => unknown;
  /** Whether files from the desktop can be dropped on a folder. Its element then has its id in `data-folder`. */
  takesFiles?: boolean;
  /** For thumbnails and previews. */
  content?: Content;
  /** Shows each item's folder below its name. */
  withPaths?: boolean;
  /** Starts as a grid if most files are photos or videos. */
  gallery?: boolean;
  isStarred?: (item: Item) => boolean;
  /** Who has it open. */
  holderOf?: (item: Item) => string | undefined;
  /** The title of the date column. With it, the newest item comes first. */
  dateTitle?: string;
  /** At the start of the bar above the list, while nothing is selected. */
  tools?: ComponentChildren;
  empty: ComponentChildren;
}

const ROW_HEIGHT = 48;
const TILE_HEIGHT = 176;
const TILE_WIDTH = 164;
const ROWS_BEYOND_VIEW = 4;

const view = storedChoice("view", ["auto", "list", "grid"], "auto");
const systemFiles = storedChoice("system-files", ["hidden", "shown"], "hidden");

function isMostlyPhotos(items: Item[]): boolean {
  const files = items.filter(({ folder }) => !folder);
  return files.filter((file) => ["image", "video"].includes(kindOf(file))).length * 2 > files.length;
}

function useViewport() {
  const element = useRef<HTMLDivElement>(null);
  const [box, setBox] = useState({ top: 0, width: 0, height: 0 });
  useLayoutEffect(() => {
    const scroller = element.current!;
    const measure = () => setBox({ top: scroller.scrollTop, width: scroller.clientWidth, height: scroller.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(scroller);
    scroller.addEventListener("scroll", measure, { passive: true });
    measure();
    return () => observer.disconnect();
  }, []);
  return { element, ...box };
}

type Selection = ReturnType<typeof useSelection>;

interface RowsProps extends ListProps {
  items: Item[];
  tiles: boolean;
  selection: Selection;
  header: ComponentChildren;
  openMenu: (at: Anchor) => void;
  hadFocus: { current: boolean };
}

function Rows(props: RowsProps) {
  const { items, selection, header, openMenu, hadFocus, actions, onOpen, onUp, onMove, takesFiles, content, withPaths } = props;
  const id = useId();
  const { element, top, width, height } = useViewport();
  const dragging = useRowDragging(selection.selected, onMove, takesFiles);
  const { tiles } = props;
  const columns = tiles ? Math.max(2, Math.floor(width / TILE_WIDTH)) : 1;
  const rowHeight = tiles ? TILE_HEIGHT : ROW_HEIGHT;
  const rowCount = Math.ceil(items.length / columns);
  const firstRow = Math.max(0, Math.floor(top / rowHeight) - ROWS_BEYOND_VIEW);
  const endRow = Math.min(rowCount, Math.ceil((top + height) / rowHeight) + ROWS_BEYOND_VIEW);
  const { cursor } = selection;

  const reveal = (index: number) => {
    const scroller = element.current!;
    const rowTop = Math.floor(index / columns) * rowHeight;
    const headerHeight = (scroller.firstElementChild as HTMLElement).offsetHeight;
    scroller.scrollTop = Math.min(rowTop, Math.max(scroller.scrollTop, rowTop + rowHeight + headerHeight - height));
  };

  // Opening a folder replaces the element that has the focus.
  useLayoutEffect(() => {
    const grid = element.current!;
    if (hadFocus.current && document.activeElement === document.body) grid.focus({ preventScroll: true });
    return () => void (hadFocus.current = grid.contains(document.activeElement));
  }, []);

  const onKeyDown = (event: KeyboardEvent) => {
    if ((event.target as Element).closest("[role=columnheader]") || event.altKey) return;
    const { key, shiftKey } = event;
    const command = event.ctrlKey || event.metaKey;
    const page = Math.max(1, Math.floor(height / rowHeight) - 1) * columns;
    const steps: Record<string, number> = { ArrowDown: columns, ArrowUp: -columns, PageDown: page, PageUp: -page };
    const step = { ...steps, Home: -Infinity, End: Infinity, ...(tiles && { ArrowRight: 1, ArrowLeft: -1 }) }[key];
    const action = selection.selected.length > 0 && actions(selection.selected).find((one) => one && one.key === key);
    const item = items[cursor];
    if (step !== undefined) {
      const next = cursor < 0 && key !== "End" ? 0 : Math.min(items.length - 1, Math.max(0, cursor + step));
      selection.choose(next, shiftKey ? "range" : command ? "cursor" : "only");
      reveal(next);
    } else if (key === " ") selection.choose(Math.max(cursor, 0), "toggle");
    else if (key === "a" && command) selection.setAll(true);
    else if (key === "Escape") selection.setAll(false);
    else if (key === "Enter" && item) void attempt(() => onOpen?.(item));
    else if (key === "Backspace" && !command) onUp?.();
    else if ((key === "ContextMenu" || (key === "F10" && shiftKey)) && item) {
      selection.choose(cursor, "include");
      openMenu((document.getElementById(`${id}-${cursor}`) ?? element.current!).getBoundingClientRect());
    } else if (action) void attempt(action.run);
    else return;
    event.preventDefault();
  };

  const entry = (item: Item, index: number) => {
    const selected = selection.has(item);
    const opens = onOpen && (props.opens?.(item) ?? true);
    const onClick = (event: MouseEvent) => {
      const target = event.target as Element;
      const touched = (event as PointerEvent).pointerType === "touch";
      element.current?.focus({ preventScroll: true });
      const ofPart = actions([item]).find((one) => one && one.part && target.closest(one.part));
      if (ofPart) void attempt(ofPart.run);
      else if (target.closest(".more")) {
        selection.choose(index, "include");
        openMenu(target.closest(".more")!.getBoundingClientRect());
      } else if (event.shiftKey) selection.choose(index, "range");
      else if (target.closest(".pick") || event.ctrlKey || event.metaKey) selection.choose(index, "toggle");
      else if (touched && selection.selected.length > 0) selection.choose(index, "toggle");
      // After a click on a folder's name, the second half of a double click lands in that folder.
      else if (opens && (event.detail === 2 ? selected : touched || target.closest(".name, .thumbnail"))) {
        selection.choose(index, "cursor");
        void attempt(() => onOpen(item));
      } else selection.choose(index, "only");
    };
    const onContextMenu = (event: MouseEvent) => {
      event.preventDefault();
      selection.choose(index, "include");
      openMenu({ left: event.clientX, right: event.clientX, top: event.clientY, bottom: event.clientY });
    };
    const holder = props.holderOf?.(item);
    const cell = tiles ? undefined : "gridcell";
    return (
      <div
        key={item.id}
        id={`${id}-${index}`}
        role={tiles ? "gridcell" : "row"}
        aria-rowindex={tiles ? undefined : index + 2}
        aria-selected={selected}
        data-folder={takesFiles && item.folder ? item.id : undefined}
        class={`entry ${opens ? "opens" : ""} ${index === cursor ? "cursor" : ""} ${dragging.over === item.id ? "target" : ""}`}
        style={{ height: `${rowHeight}px` }}
        {...{ onClick, onContextMenu }}
        {...dragging.propsOf(item)}
      >
        <div role={cell} class="pick">
          <input type="checkbox" tabIndex={-1} checked={selected} aria-label={t("select", { name: formatName(item.name) })} />
        </div>
        <div role={cell} class="title" title={formatName(item.name)}>
          <Thumbnail {...{ item, content }} small={!tiles} />
          <span class="label">
            <Name>{item.name}</Name>
            {withPaths ? (
              <small class="muted">
                {props.dateTitle && !tiles && <span class="on-phone">{formatDate(item.modified)} · </span>}
                {item.deletedBy && `${t("deletedBy", { name: item.deletedBy })} · `}
                {formatName(`${item.place ?? ""}/${parentPath(item.path)}`)}
              </small>
            ) : (
              !tiles &&
              !item.folder && <small class="muted on-phone">{`${formatBytes(item.size)} · ${formatDate(item.modified)}`}</small>
            )}
          </span>
          {item.marks && <Marks marks={item.marks} />}
          {holder && (
            <span class="badge warning holder">
              <Icon of={Lock} />
              <span>{t("openBy", { name: holder })}</span>
            </span>
          )}
          {props.isStarred?.(item) && (
            <span class="starred" role="img" aria-label={t("favorite")}>
              <Icon of={Star} />
            </span>
          )}
        </div>
        {!tiles && (
          <>
            <div role="gridcell" class="date optional">
              {item.modified ? formatDateTime(item.modified) : "–"}
            </div>
            <div role="gridcell" class="size optional">
              {item.folder ? "–" : formatBytes(item.size)}
            </div>
          </>
        )}
        <div role={cell} class="more">
          <button
            type="button"
            class="button quiet square"
            tabIndex={-1}
            aria-haspopup="menu"
            aria-label={common("actionsFor", { name: formatName(item.name) })}
          >
            <Icon of={Ellipsis} />
          </button>
        </div>
      </div>
    );
  };

  const rows = [];
  for (let row = firstRow; row < endRow; row++) {
    const entries = items.slice(row * columns, (row + 1) * columns).map((item, offset) => entry(item, row * columns + offset));
    const style = { gridTemplateColumns: `repeat(${columns}, minmax(0, 1fr))` };
    rows.push(
      tiles ? (
        <div key={row} role="row" aria-rowindex={row + 2} style={style}>
          {entries}
        </div>
      ) : (
        entries[0]
      ),
    );
  }
  const cursorRendered = cursor >= firstRow * columns && cursor < endRow * columns;
  return (
    <div
      ref={element}
      class={`entries ${tiles ? "tiles" : "rows"}`}
      role="grid"
      tabIndex={0}
      aria-label={t("files")}
      aria-multiselectable
      aria-rowcount={rowCount + 1}
      aria-activedescendant={cursorRendered ? `${id}-${cursor}` : undefined}
      onKeyDown={onKeyDown}
    >
      {header}
      <div role="rowgroup" style={{ height: `${rowCount * rowHeight}px`, paddingTop: `${firstRow * rowHeight}px` }}>
        {rows}
      </div>
    </div>
  );
}

interface HeaderProps {
  order: Order;
  setOrder: (order: Order) => void;
  dateTitle: string;
  grid: boolean;
  all: boolean;
  setAll: (all: boolean) => void;
}

function Header({ order, setOrder, dateTitle, grid, all, setAll }: HeaderProps) {
  const column = (by: Order["by"], title: string, className: string) => {
    const current = order.by === by;
    return (
      <div
        role="columnheader"
        class={className}
        aria-sort={current ? (order.descending ? "descending" : "ascending") : undefined}
      >
        <button type="button" onClick={() => setOrder({ by, descending: current ? !order.descending : by !== "name" })}>
          {title}
          {current && <Icon of={order.descending ? ArrowDown : ArrowUp} />}
        </button>
      </div>
    );
  };
  return (
    <div role="row" aria-rowindex={1} class="head">
      <div role="columnheader" class="pick">
        <input type="checkbox" checked={all} aria-label={t("selectAll")} onChange={() => setAll(!all)} />
      </div>
      {grid && (
        <div role="columnheader" class="sort-by muted">
          {t("sortBy")}
        </div>
      )}
      {column("name", common("name"), "title")}
      {column("modified", dateTitle, "date")}
      {column("size", common("size"), "size")}
      <div role="columnheader" class="more">
        <span class="unseen">{common("actions")}</span>
      </div>
    </div>
  );
}

export function FileList(props: ListProps) {
  const { listing, subject, actions, dateTitle, tools, empty } = props;
  const [order, setOrder] = useState<Order>({ by: dateTitle ? "modified" : "name", descending: !!dateTitle });
  const [menuAt, setMenuAt] = useState<Anchor | undefined>(undefined);
  const hadFocus = useRef(false);
  const ordinary = useMemo(() => listing.items?.filter((item) => !isSystemFile(item)), [listing.items]);
  const systemCount = (listing.items?.length ?? 0) - (ordinary?.length ?? 0);
  const hides = systemFiles.value === "hidden";
  const items = useSorted(hides ? ordinary : listing.items, order);
  const selection = useSelection(items, subject);
  const count = selection.selected.length;
  const offered = count > 0 ? actions(selection.selected).filter((one) => !!one) : [];
  const isGallery = useMemo(() => !!props.gallery && isMostlyPhotos(items), [items]);
  const grid = view.value === "auto" ? isGallery : view.value === "grid";
  const summary = useMemo(() => items.reduce((sum, item) => sum + item.size, 0), [items]);

  const header = (
    <Header
      {...{ order, setOrder, grid }}
      dateTitle={dateTitle ?? t("modified")}
      all={count > 0 && count === items.length}
      setAll={selection.setAll}
    />
  );
  return (
    <section class="file-list">
      <div class="bar">
        <div class="row grow" hidden={count > 0}>
          {tools}
        </div>
        {count > 0 && (
          <div class="row grow">
            <Button kind="quiet" icon={X} label={t("selectNone")} onClick={() => selection.setAll(false)} />
            <strong class="nowrap">{t("selected", { count })}</strong>
            {offered.map(
              ({ prominent, icon, label, run }) =>
                prominent && (
                  <Button key={label} kind="quiet" icon={icon} label={label} onClick={run}>
                    {label}
                  </Button>
                ),
            )}
            {offered.some(({ prominent }) => !prominent) && <Menu label={t("moreActions")} items={offered} />}
          </div>
        )}
        {count === 0 && (
          <Button
            kind="quiet"
            icon={grid ? List : LayoutGrid}
            label={t(grid ? "listView" : "gridView")}
            onClick={() => (view.value = grid ? "list" : "grid")}
          />
        )}
      </div>
      {listing.error ? (
        <div class="blank">
          <Failure error={listing.error} retry={listing.reload} />
        </div>
      ) : items.length > 0 ? (
        <Rows key={subject} {...props} {...{ items, selection, header, hadFocus }} tiles={grid} openMenu={setMenuAt} />
      ) : (
        <div class="blank">{listing.state === "loading" ? <Loading /> : empty}</div>
      )}
      {items.length + systemCount > 0 && (
        <footer class="muted small">
          {listing.state === "loading" && <span class="spinner" />}
          {listing.state === "cut" ? t("cut", { max: ITEMS_MAX }) : t("itemCount", { count: items.length })}
          {summary > 0 && ` · ${formatBytes(summary)}`}
          {systemCount > 0 && (
            <button type="button" onClick={() => (systemFiles.value = hides ? "shown" : "hidden")}>
              {t(hides ? "showSystem" : "hideSystem", { count: systemCount })}
            </button>
          )}
        </footer>
      )}
      {props.content && <AddressedPreview {...{ items, listing, actions }} content={props.content} />}
      {menuAt && offered.length > 0 && (
        <Popup label={common("actions")} items={offered} at={menuAt} onClose={() => setMenuAt(undefined)} />
      )}
    </section>
  );
}
