// The route connect: how to reach one's files from a computer or phone.
import { useState } from "preact/hooks";
import { sendJson } from "../api/http";
import { isLoopback } from "../api/loopback";
import { server } from "../api/session";
import { Card, Command, Copyable, Facts, Form, href, Notice, Page, route, Tabs, TextField } from "../kit";
import { t } from "./connect_texts";
import { WithEndpoint } from "./endpoint";
import { Installers } from "./installers";
import { NextcloudApps } from "./nextcloud_apps";
import { QrCode } from "./qr_code";
import { type System, systemOf } from "./user_agent";

const NAMES: Record<System, string> = { macOS: "Mac", Windows: "Windows", Linux: "Linux", iOS: "iPhone", Android: "Android" };
const SYSTEMS = Object.keys(NAMES) as System[];

function ownSystem(): System {
  const system = systemOf(navigator.userAgent) ?? "Windows";
  return system === "macOS" && navigator.maxTouchPoints > 1 ? "iOS" : system; // an iPad calls itself a Mac
}

function AppPassword({ system, address }: { system: System; address: string }) {
  const [name = NAMES[system], setName] = useState<string>();
  const [key, setKey] = useState<{ access_key: string; secret_key: string }>();
  const create = async () => setKey(await sendJson<typeof key>("POST", "devices", { body: { name } }));
  return (
    <>
      <p>{t(system)}</p>
      <Facts
        facts={[
          [t("address"), <Copyable text={system === "Linux" ? address.replace("http", "dav") : address} />],
          key && [t("user"), <Copyable text={key.access_key} />],
          key && [t("password"), <Copyable text={key.secret_key} />],
        ]}
      />
      {key ? (
        <Notice tone="warning">{t("shownOnce")}</Notice>
      ) : (
        <Form submit={t("create")} onSubmit={create}>
          <TextField required label={t("name")} hint={t("createHint")} value={name} onChange={setName} />
        </Form>
      )}
    </>
  );
}

function Ways({ system, url }: { system: System; url: string }) {
  const { web_url, webdav } = server.value!;
  const { hostname, protocol } = new URL(url);
  return (
    <>
      {(isLoopback(hostname) || protocol !== "https:") && <Notice tone="warning">{t("notPublic")}</Notice>}
      {(system === "Windows" || system === "Linux") && (
        <Card title={t("sync")} subtitle={t("syncHint")}>
          <Installers system={system} />
          <p>{t("startClient")}</p>
          <Copyable text={url} />
          <Command text={`gabion-sync login ${url} --browser`} />
        </Card>
      )}
      {webdav && <NextcloudApps url={url} phone={system === "iOS" || system === "Android" ? NAMES[system] : undefined} />}
      <div class="columns">
        <Card title={t("inApp")}>
          {webdav ? <AppPassword system={system} address={`${url}/_dav/`} /> : <Notice>{t("davOff")}</Notice>}
        </Card>
        <Card title={t("phone")} subtitle={t("phoneHint")}>
          <QrCode label={t("qrCode")} text={new URL("/console/#/connect", web_url || location.origin).href} />
        </Card>
      </div>
    </>
  );
}

export default function Connect() {
  const system = SYSTEMS.find((one) => one === route.value.query.get("system")) ?? ownSystem();
  const hrefOf = (one: System) => href(["connect"], { system: one });
  return (
    <Page title={t("title")}>
      <Tabs
        label={t("system")}
        tabs={SYSTEMS.map((one) => ({ label: NAMES[one], href: hrefOf(one) }))}
        current={hrefOf(system)}
      />
      <WithEndpoint>{(url) => <Ways {...{ system, url }} />}</WithEndpoint>
    </Page>
  );
}
