// The space that a bucket's unfinished uploads take, and the button that frees it.
import { useState } from "preact/hooks";
import { s3 } from "../../api/s3";
import { parseXml, xmlAll, xmlText } from "../../api/xml";
import { Button, Checkbox, FormDialog, Stat, formatBytes, openDialog, toast } from "../../kit";
import { orElse } from "../shared";
import { t } from "./texts";

const ACTIVE_MILLISECONDS = 3_600_000;

interface Upload {
  key: string;
  uploadId: string;
  started: number;
}

// XML cannot hold every key, so they are listed in the encoding of URLs.
const decoded = (text: string) => decodeURIComponent(text.replaceAll("+", " "));

async function listUploads(bucket: string): Promise<{ uploads: Upload[]; serverTime: number }> {
  const uploads: Upload[] = [];
  for (let after = {}; ;) {
    const { text, headers } = await s3("GET", bucket, { query: { uploads: "", "encoding-type": "url", ...after } });
    const page = parseXml(text);
    for (const upload of xmlAll(page, "Upload")) {
      const [key, uploadId] = [decoded(xmlText(upload, "Key")), xmlText(upload, "UploadId")];
      uploads.push({ key, uploadId, started: Date.parse(xmlText(upload, "Initiated")) });
    }
    if (xmlText(page, "IsTruncated") !== "true")
      return { uploads, serverTime: Date.parse(headers.get("date") ?? "") || Date.now() };
    after = { "key-marker": decoded(xmlText(page, "NextKeyMarker")), "upload-id-marker": xmlText(page, "NextUploadIdMarker") };
  }
}

async function isActiveSince(bucket: string, { key, uploadId, started }: Upload, since: number): Promise<boolean> {
  if (started > since) return true;
  for (let after = "0"; ;) {
    const page = parseXml((await s3("GET", bucket, { key, query: { uploadId, "part-number-marker": after } })).text);
    if (xmlAll(page, "Part").some((part) => Date.parse(xmlText(part, "LastModified")) > since)) return true;
    if (xmlText(page, "IsTruncated") !== "true") return false;
    after = xmlText(page, "NextPartNumberMarker");
  }
}

function DiscardDialog({ bucket, onClose }: { bucket: string; onClose: () => void }) {
  const [alsoActive, setAlsoActive] = useState(false);
  const discard = async () => {
    const { uploads, serverTime } = await listUploads(bucket);
    let kept = 0;
    for (const upload of uploads) {
      if (!alsoActive && (await orElse(isActiveSince(bucket, upload, serverTime - ACTIVE_MILLISECONDS), "NoSuchUpload", false)))
        kept++;
      else
        await orElse(s3("DELETE", bucket, { key: upload.key, query: { uploadId: upload.uploadId } }), "NoSuchUpload", undefined);
    }
    const done = t("discarded", { count: uploads.length - kept });
    toast(kept > 0 ? `${done} ${t("keptActive", { count: kept })}` : done);
  };
  return (
    <FormDialog title={t("discardUploads")} submit={t("discard")} danger onSubmit={discard} onClose={onClose}>
      <p>{t("discardHint")}</p>
      <Checkbox label={t("alsoActive")} hint={t("alsoActiveHint")} value={alsoActive} onChange={setAlsoActive} />
    </FormDialog>
  );
}

export function UnfinishedUploads({ bucket, bytes, onChange }: { bucket: string; bytes: number; onChange: () => void }) {
  const ask = () => void openDialog((close) => <DiscardDialog bucket={bucket} onClose={close} />).then(onChange);
  return (
    <Stat label={t("uploads")} value={formatBytes(bytes)}>
      <Button onClick={ask}>{t("discard")}</Button>
    </Stat>
  );
}
