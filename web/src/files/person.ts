import { formatName } from "../kit";
import { t } from "./texts";

type Named<Field extends string> = Partial<Record<Field | `${Field}_display_name`, string> & Record<`${Field}_departed`, true>>;

/** The person whom the disk API names in `field`. Somebody who has left is marked, as a namesake may have followed. */
export function personIn<Field extends string>(document: NoInfer<Named<Field>>, field: Field): string | undefined {
  const fields = document as Record<string, string | undefined>;
  const found = fields[`${field}_display_name`] ?? fields[field];
  const name = found && formatName(found);
  return name && fields[`${field}_departed`] ? t("departed", { name }) : name;
}

export const authorOf = (change: Named<"author"> & { visitor?: true }) =>
  change.visitor ? t("visitor") : personIn(change, "author");
