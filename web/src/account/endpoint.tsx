// Gives its children the address of the S3 port, for other programs. If that cannot be found out, it asks once in each browser.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { s3Address } from "../api/addresses";
import { defineTexts } from "../i18n";
import { Loaded, TextField, useLoad } from "../kit";

const t = defineTexts({
  label: ["Address of the S3 port", "S3 端口的地址"],
  hint: [
    "The server cannot tell where its S3 port is published. Enter the address, or ask the operator to set web.s3_url.",
    "服务器无法得知其 S3 端口对外的地址。请输入该地址，或请运维人员设置 web.s3_url。",
  ],
});

const STORED_ITEM = "gabion.s3-address";
const PLACEHOLDER = `${location.protocol}//S3-ADDRESS`;

/** Without a scheme, it has that of the page. */
function originOf(typed: string): string {
  try {
    const { origin } = new URL(typed.includes("://") ? typed : `${location.protocol}//${typed.trim()}`);
    return /^https?:\/\/[\w.:[\]-]+$/.test(origin) ? origin : PLACEHOLDER;
  } catch {
    return PLACEHOLDER;
  }
}

interface Props {
  children: (url: string) => ComponentChildren;
}

function Asked({ children }: Props) {
  const [typed, setTyped] = useState(localStorage.getItem(STORED_ITEM) ?? "");
  const keep = (value: string) => {
    localStorage.setItem(STORED_ITEM, value);
    setTyped(value);
  };
  return (
    <>
      <TextField label={t("label")} hint={t("hint")} value={typed} onChange={keep} />
      {children(originOf(typed))}
    </>
  );
}

export function WithEndpoint({ children }: Props) {
  return <Loaded of={useLoad(s3Address, [])}>{(url) => (url === null ? <Asked>{children}</Asked> : children(url))}</Loaded>;
}
