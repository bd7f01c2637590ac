import { Button, Dialog, common, openDialog, toast } from "../kit";
import { Messages } from "./shared";
import { t } from "./texts";

/** Reports that a request succeeded: with a toast, or in a dialog if the server has warnings. */
export async function reportSuccess(title: string, { notes = [] }: { notes?: string[] }): Promise<void> {
  if (notes.length === 0) return toast(title);
  await openDialog((close) => (
    <Dialog title={title} onClose={close}>
      <Messages tone="warning" title={t("notes")} of={notes} />
      <div class="row buttons">
        <Button kind="primary" onClick={close}>
          {common("done")}
        </Button>
      </div>
    </Dialog>
  ));
}
