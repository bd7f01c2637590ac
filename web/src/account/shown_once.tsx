import type { ComponentChildren } from "preact";
import { Button, common, Dialog, Notice, openDialog } from "../kit";

/** A dialog for a secret that the server does not tell again. */
export const showOnce = (title: string, warning: string, content: ComponentChildren, buttons?: ComponentChildren) =>
  openDialog((close) => (
    <Dialog title={title} onClose={close}>
      <Notice tone="warning">{warning}</Notice>
      {content}
      <div class="row buttons">
        <Button kind="primary" onClick={close}>
          {common("done")}
        </Button>
        {buttons}
      </div>
    </Dialog>
  ));
