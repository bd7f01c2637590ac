// The route edit/DISK/NODE: a text or Markdown file.
import { Copy, Download, Eye, Undo2 } from "lucide";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { session } from "../api/session";
import { DiskStore, listDisks } from "../files/disk_store";
import { mayArrange } from "../files/store";
import {
  Button,
  common,
  confirm,
  Failure,
  Field,
  href,
  Loaded,
  Loading,
  Menu,
  messageOf,
  navigate,
  Notice,
  Page,
  route,
  toast,
  useLoad,
} from "../kit";
import { kindOf } from "../preview/kinds";
import { type Draft, forgetDraft, keepDraft, listDrafts, newDraftKey } from "./drafts";
import { editorHref } from "./opening";
import { downloadDraft, readText, saveCopy, saveText } from "./saving";
import { describeFormat } from "./text_format";
import { t } from "./texts";
import "./editor.css";

function Formatted({ text }: { text: string }) {
  const loaded = useLoad(() => import("../preview/markdown"), []);
  return (
    <div class="card editor-preview" role="group" aria-label={t("preview")} tabIndex={0}>
      <Loaded of={loaded}>{({ default: Markdown }) => <Markdown text={text} />}</Loaded>
    </div>
  );
}

/** Each change is kept before it is rendered. */
function useKeptDraft(opened: Draft) {
  const latest = useRef(opened);
  const [state, setState] = useState({ draft: opened, durable: true });
  const change = (changes: Partial<Draft>) => {
    latest.current = { ...latest.current, ...changes };
    setState({ draft: latest.current, durable: keepDraft(latest.current) });
  };
  useLayoutEffect(() => {
    forgetDraft(opened);
    change({ key: newDraftKey() });
    // Again at the end, as another tab may have taken the draft over. Signing out has discarded it.
    return () => void (session.peek() && keepDraft(latest.current));
  }, []);
  return { ...state, latest, change };
}

/** A copy goes to `home` if the user cannot add files to `disk`. */
function Editor({ disk, home, opened }: { disk: DiskStore; home: DiskStore; opened: Draft }) {
  const { draft, durable, latest, change } = useKeptDraft(opened);
  const [recovered, setRecovered] = useState(opened.text !== opened.base);
  const [theirs, setTheirs] = useState<string | undefined>(undefined);
  const [{ busy, error }, setProgress] = useState<{ busy?: "saving" | "copying"; error?: unknown }>({});
  const [previewed, setPreviewed] = useState(false);
  const unsaved = draft.text !== draft.base;
  const folder = disk.href({ id: draft.parent, path: draft.parent === "root" ? "" : "/" });

  const write = async (doing: typeof busy, action: (sent: Draft) => Promise<void>) => {
    if (busy) return;
    setProgress({ busy: doing });
    setRecovered(false);
    await action(latest.current).then(
      () => setProgress({}),
      (failed: unknown) => setProgress({ error: failed }),
    );
  };
  const saveOver = (expected: string) =>
    write("saving", async (sent) => {
      const found = await saveText(disk, sent, expected);
      setTheirs(found);
      if (found === undefined) change({ base: sent.text });
    });
  const copy = () =>
    write("copying", async (sent) => {
      const target = mayArrange(disk) ? disk : home;
      const node = await saveCopy(target, target === disk ? sent : { ...sent, parent: "root" });
      change({ base: sent.text });
      toast(t("copied"));
      navigate(editorHref(target.name, node), true);
    });
  const discard = async () => {
    if (!(await confirm({ title: t("discardTitle"), submit: t("discard"), danger: true }))) return;
    change({ text: latest.current.base });
    navigate(folder);
  };

  useLayoutEffect(() => {
    const abort = new AbortController();
    const onKeyDown = (event: KeyboardEvent) => {
      if (event.key !== "s" || !(event.ctrlKey || event.metaKey) || event.altKey) return;
      event.preventDefault();
      if (unsaved) void saveOver(latest.current.base);
    };
    addEventListener("keydown", onKeyDown, { signal: abort.signal });
    addEventListener("beforeunload", (event) => unsaved && event.preventDefault(), { signal: abort.signal });
    return () => abort.abort();
  });

  const more = [
    { label: t("saveCopy"), icon: Copy, run: copy },
    { label: t("download"), icon: Download, run: () => downloadDraft(latest.current) },
    unsaved && { label: t("discard"), icon: Undo2, danger: true, separated: true, run: () => void discard() },
  ];
  const close = async () => {
    if (!unsaved || (await confirm({ title: t("closeTitle"), body: t("closeBody"), submit: t("keepDraft") }))) navigate(folder);
  };
  const actions = (
    <>
      <Button kind="primary" busy={!!busy} disabled={!unsaved} onClick={() => saveOver(draft.base)}>
        {common("save")}
      </Button>
      {kindOf({ name: draft.name, folder: false }) === "markdown" && (
        <Button icon={Eye} label={t("preview")} pressed={previewed} onClick={() => setPreviewed(!previewed)}>
          {t("preview")}
        </Button>
      )}
      <Button onClick={() => void close()}>{common("close")}</Button>
      <Menu label={common("actions")} items={more} />
    </>
  );
  const status = <span role="status">{`${unsaved ? t("unsaved") : common("saved")} · ${describeFormat(draft.format)}`}</span>;
  return (
    <Page fill title={draft.name} subtitle={status} actions={actions}>
      {recovered && <Notice>{t("recovered")}</Notice>}
      {!durable && <Notice tone="warning">{t("notKept")}</Notice>}
      {(!!error || theirs !== undefined) && (
        <Notice tone="bad" title={t("notSaved")}>
          <p>{error ? messageOf(error) : t("conflict")}</p>
          <div class="row editor-choices">
            <Button small onClick={copy}>
              {t("saveCopy")}
            </Button>
            {theirs === undefined ? (
              <Button small onClick={() => downloadDraft(draft)}>
                {t("download")}
              </Button>
            ) : (
              <Button small onClick={() => saveOver(theirs)}>
                {t("saveMerged")}
              </Button>
            )}
          </div>
        </Notice>
      )}
      <div class="editor-panes">
        <Field label={t("yours")} hideLabel={theirs === undefined}>
          {({ id }) => (
            <textarea
              id={id}
              ref={focus}
              value={draft.text}
              readOnly={busy === "copying"}
              spellcheck={false}
              onInput={(event) => change({ text: event.currentTarget.value })}
            />
          )}
        </Field>
        {theirs !== undefined && <Field label={t("theirs")}>{({ id }) => <textarea id={id} readOnly value={theirs} />}</Field>}
        {previewed && <Formatted text={draft.text} />}
      </div>
    </Page>
  );
}

function focus(area: HTMLTextAreaElement | null) {
  area?.setSelectionRange(0, 0);
  area?.focus();
}

/** A draft opens without the server, as its file or the user's rights may be gone. */
async function openFile(name: string, node: string, signal: AbortSignal) {
  const disks = await listDisks(!!session.value?.root, signal).catch((): DiskStore[] => []);
  const disk = disks.find((one) => one.name === name) ?? new DiskStore({ name, role: "reader", home: false }, false);
  const home = disks.find(({ mine }) => mine) ?? disk;
  const kept = listDrafts().find((one) => one.disk === name && one.node === node);
  if (kept) return { disk, home, opened: kept };
  // The address came from somebody who reaches the file through another disk.
  if (disks.length > 0 && (!disks.includes(disk) || disk.closed)) return navigate(href(["disks", name], { preview: node }), true);
  const { entry, text, format } = await readText(disk, node, signal);
  return {
    disk,
    home,
    opened: { key: newDraftKey(), disk: name, node, parent: entry.parent!, name: entry.name, format, text, base: text },
  };
}

export default function Edit() {
  const [, disk = "", node = ""] = route.value.path;
  const { data, error, reload } = useLoad((signal) => openFile(disk, node, signal), [disk, node]);
  if (data) return <Editor key={data.opened.key} {...data} />;
  return (
    <Page title={common("edit")} actions={<Button onClick={() => history.back()}>{common("close")}</Button>}>
      {error ? <Failure error={error} retry={reload} /> : <Loading />}
    </Page>
  );
}
