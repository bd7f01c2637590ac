import { sendJson } from "../api/http";
import { loadSession } from "../api/session";
import { Badge, Button, Card, common, confirm, formatDateTime, formatRelative, Loaded, Table, useLoad } from "../kit";
import { t } from "./texts";
import { browserOf, systemOf } from "./user_agent";

interface Listed {
  id: string;
  created: string;
  expires: string;
  address: string;
  user_agent: string;
  current: boolean;
}

const browserName = (agent: string) => [browserOf(agent), systemOf(agent)].filter(Boolean).join(" · ") || t("unknownBrowser");

/** `renewed` changes when this browser gets a new session. */
export function Sessions({ renewed }: { renewed: string }) {
  const list = useLoad((signal) => sendJson<{ sessions: Listed[] }>("GET", "sessions", { signal }), [renewed]);
  const end = (id: string) => sendJson("POST", "sessions/end", { body: { id } }).finally(list.reload);
  const endAll = () =>
    void confirm({
      title: t("endAllQuestion"),
      body: t("endAllHint"),
      submit: t("endAll"),
      danger: true,
      action: () => sendJson("POST", "sessions/end-all", { body: {} }).then(loadSession),
    });
  return (
    <Card title={t("sessions")} subtitle={t("sessionsHint")} actions={<Button onClick={endAll}>{t("endAll")}</Button>}>
      <Loaded of={list}>
        {({ sessions }) => (
          <Table
            label={t("sessions")}
            rows={[...sessions].reverse()}
            rowKey={({ id }) => id}
            columns={[
              {
                title: t("browser"),
                cell: ({ user_agent, address }) => (
                  <>
                    {browserName(user_agent)}
                    <div class="muted small name">{address}</div>
                  </>
                ),
              },
              { title: t("signedIn"), cell: ({ created }) => formatRelative(created) },
              { title: t("expires"), cell: ({ expires }) => formatDateTime(expires), optional: true },
              {
                title: common("actions"),
                kind: "actions",
                cell: ({ id, current }) =>
                  current ? (
                    <Badge tone="good">{t("thisBrowser")}</Badge>
                  ) : (
                    <Button small onClick={() => end(id)}>
                      {t("endSession")}
                    </Button>
                  ),
              },
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
