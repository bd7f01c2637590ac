import { signal } from "@preact/signals";
import type { ComponentType } from "preact";

/** What the shell shows below every page. The uploader sets it, so that the shell does not have to load the uploader. */
export const dockedPanel = signal<ComponentType | undefined>(undefined);
