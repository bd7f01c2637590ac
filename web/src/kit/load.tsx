import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { messageOf } from "./format";
import { Failure, Loading, Notice } from "./status";

export interface Load<T> {
  /** Undefined until the first result. It stays during a reload, and after a reload has failed. */
  data: T | undefined;
  error: unknown;
  reload: () => void;
}

/** Calls `load` when `inputs` change, and again `everyMs` after each result while the page is visible. */
export function useLoad<T>(load: (signal: AbortSignal) => Promise<T>, inputs: unknown[], everyMs?: number): Load<T> {
  const subject = useMemo(() => ({}), inputs);
  const [round, setRound] = useState(0);
  const [state, setState] = useState<{ subject?: object; data?: T; error?: unknown }>({});
  useEffect(() => {
    const abort = new AbortController();
    let timer: number | undefined;
    const run = async () => {
      const result = await load(abort.signal).then(
        (data) => ({ data, error: undefined }),
        (error: unknown) => ({ error }),
      );
      if (abort.signal.aborted) return;
      setState((before) => ({ ...(before.subject === subject ? before : { subject }), ...result }));
      schedule();
    };
    const schedule = () => {
      if (everyMs) timer = setTimeout(() => (document.hidden ? schedule() : void run()), everyMs);
    };
    void run();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [subject, round, everyMs]);
  const { data, error } = state.subject === subject ? state : { data: undefined, error: undefined };
  return { data, error, reload: () => setRound((before) => before + 1) };
}

/** Shows that `of` is loading, its failure with a button to try again, or its data. */
export function Loaded<T>({ of, children }: { of: Load<T>; children: (data: T) => ComponentChildren }) {
  if (of.data === undefined) return of.error ? <Failure error={of.error} retry={of.reload} /> : <Loading />;
  return (
    <>
      {!!of.error && <Notice tone="warning">{messageOf(of.error)}</Notice>}
      {children(of.data)}
    </>
  );
}
