import { Globe } from "lucide";
import { xmlAll, xmlText } from "../../api/xml";
import { Checkbox, FormDialog, Name, TextArea, TextField, common, useDraft } from "../../kit";
import { Group, parseCount } from "../shared";
import { type Parts, edited, field } from "./configuration";
import { Lines, type RuleDialogProps, Rules } from "./rules";
import { t } from "./texts";

const METHODS = ["GET", "HEAD", "PUT", "POST", "DELETE"];

const valuesOf = (rule: Element, name: string) => xmlAll(rule, name).map((child) => child.textContent.trim());

function draftOf(rule: Element | undefined) {
  if (!rule) return { id: "", origins: "", methods: ["GET", "HEAD"], allowed: "*", exposed: "ETag", maxAge: "3600" };
  return {
    id: xmlText(rule, "ID"),
    origins: valuesOf(rule, "AllowedOrigin").join("\n"),
    methods: valuesOf(rule, "AllowedMethod"),
    allowed: valuesOf(rule, "AllowedHeader").join("\n"),
    exposed: valuesOf(rule, "ExposeHeader").join("\n"),
    maxAge: xmlText(rule, "MaxAgeSeconds"),
  };
}

function partsOf({ id, origins, methods, allowed, exposed, maxAge }: ReturnType<typeof draftOf>): Parts {
  const words = (text: string) => text.split(/[\s,]+/).filter(Boolean);
  const each = (name: string, values: string[]) => ({ [name]: values.map((value) => field(name, value)).join("") });
  // Browsers send an origin in lower case and without a slash, so it would never match as people copy it from the address bar.
  const sites = words(origins).map((origin) => origin.toLowerCase().replace(/\/$/, ""));
  return {
    ID: id.trim() && field("ID", id.trim()),
    ...each("AllowedOrigin", sites),
    ...each("AllowedMethod", methods),
    ...each("AllowedHeader", words(allowed)),
    ...each("ExposeHeader", words(exposed)),
    MaxAgeSeconds: maxAge.trim() && field("MaxAgeSeconds", parseCount(maxAge, t("maxAge"))),
  };
}

function CorsDialog({ title, rule, save, onClose }: RuleDialogProps) {
  const [draft, bind] = useDraft(() => draftOf(rule));
  const { methods } = draft;
  const submit = () => {
    if (methods.length === 0) throw new Error(t("noMethod"));
    return save(edited(rule, partsOf(draftOf(rule)), partsOf(draft)));
  };
  return (
    <FormDialog {...{ title, onClose }} submit={common("save")} onSubmit={submit}>
      <TextField label={t("ruleName")} {...bind("id")} />
      <TextArea label={t("origins")} hint={t("originsHint")} rows={3} required {...bind("origins")} />
      <Group title={t("methods")}>
        <div class="tenant-fields">
          {METHODS.map((method) => (
            <Checkbox
              label={method}
              value={methods.includes(method)}
              onChange={(on) => bind("methods").onChange(on ? [...methods, method] : methods.filter((other) => other !== method))}
            />
          ))}
        </div>
      </Group>
      <div class="tenant-fields">
        <TextArea label={t("allowedHeaders")} rows={2} {...bind("allowed")} />
        <TextArea label={t("exposedHeaders")} rows={2} {...bind("exposed")} />
      </div>
      <TextField label={t("maxAge")} inputMode="numeric" {...bind("maxAge")} />
    </FormDialog>
  );
}

export function Cors({ bucket }: { bucket: string }) {
  const origins = (rule: Element) => (
    <Lines
      lines={valuesOf(rule, "AllowedOrigin").map((origin) => (
        <Name>{origin}</Name>
      ))}
    />
  );
  return (
    <Rules
      bucket={bucket}
      list="cors"
      title={t("corsRules")}
      subtitle={t("corsHint")}
      icon={Globe}
      emptyHint={t("noCorsHint")}
      dialog={CorsDialog}
      columns={[
        { title: t("origins"), cell: origins },
        { title: t("methods"), cell: (rule) => valuesOf(rule, "AllowedMethod").join(", ") },
      ]}
    />
  );
}
