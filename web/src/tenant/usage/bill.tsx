import { Download, Receipt } from "lucide";
import { admin } from "../../api/admin";
import type * as Admin from "../../generated/admin";
import { language } from "../../i18n";
import { Button, Card, Empty, Loaded, Name, Notice, Page, Select, Stat, Table, formatNumber, useLoad } from "../../kit";
import { caller, orElse, pageOf } from "../shared";
import { TenantChoice, inAddress, periodStart, shownTenant, tenantPath } from "./scope";
import { t } from "./texts";

type Charge = Admin.Bill["items"][number];

const MONTHS_OFFERED = 24;
const STORAGE = "storage-";
const ITEMS = new Map<string, "reads" | "writes" | "deletes" | "bytesIn" | "bytesOut">([
  ["requests-read", "reads"],
  ["requests-write", "writes"],
  ["requests-delete", "deletes"],
  ["traffic-in", "bytesIn"],
  ["traffic-out", "bytesOut"],
]);

const formatAmount = (amount: number, most: number, least: number) =>
  amount.toLocaleString(language.value, { minimumFractionDigits: least, maximumFractionDigits: most });

function itemOf({ item }: Charge): string {
  const known = ITEMS.get(item);
  return known ? t(known) : t("storageIn", { name: item.slice(STORAGE.length) });
}

const isRequests = ({ item }: Charge) => item.startsWith("requests-");

function quantityOf(charge: Charge): string {
  if (isRequests(charge)) return formatNumber(charge.quantity * 1000);
  const quantity = formatNumber(charge.quantity, 6);
  return charge.item.startsWith(STORAGE) ? t("gigabyteMonths", { quantity }) : `${quantity} GB`;
}

function statusOf({ final, to }: Admin.Bill): string {
  return t(final ? "final" : Date.parse(to) > Date.now() ? "soFar" : "notFinal");
}

function Charges({ bill }: { bill: Admin.Bill }) {
  const { items, currency } = bill;
  const rows = items.toSorted((a, b) => a.bucket.localeCompare(b.bucket));
  // The server has rounded the amounts for the currency.
  const decimals = bill.amountDue.split(".")[1]?.length ?? 0;
  const rounded = (amount: number) => formatAmount(amount, decimals, decimals);
  const money = (amount: number) => `${rounded(amount)} ${currency}`;
  const costOf = (kind: string) => items.reduce((sum, { item, amount }) => sum + (item.startsWith(kind) ? Number(amount) : 0), 0);
  const priceOf = (charge: Charge) =>
    t(isRequests(charge) ? "perThousand" : "perGigabyte", { price: formatAmount(charge.price, 12, decimals) });
  return (
    <>
      {caller().operator && bill.notFinalBecause && Date.parse(bill.to) <= Date.now() && (
        <Notice tone="warning" title={t("notFinal")}>
          {bill.notFinalBecause}
        </Notice>
      )}
      <div class="columns narrow">
        <Stat label={t("total")} value={money(Number(bill.amountDue))}>
          {statusOf(bill)}
        </Stat>
        {(["storage", "requests", "traffic"] as const).map((kind) => (
          <Stat label={t(kind)} value={money(costOf(kind))} />
        ))}
      </div>
      <Card title={t("charges")} subtitle={t("issuedBy", { issuer: bill.issuer })}>
        <Table
          label={t("charges")}
          rows={rows}
          rowKey={(charge) => rows.indexOf(charge)}
          columns={[
            {
              title: t("bucket"),
              cell: ({ bucket }) => (bucket ? <Name>{bucket}</Name> : <span class="muted">{t("noBucket")}</span>),
            },
            { title: t("item"), cell: itemOf },
            { title: t("quantity"), kind: "number", optional: true, cell: quantityOf },
            { title: t("price"), kind: "number", optional: true, cell: priceOf },
            { title: `${t("cost")} (${currency})`, kind: "number", cell: ({ amount }) => rounded(Number(amount)) },
          ]}
          empty={<Empty icon={Receipt} title={t("noCharges")} />}
        />
      </Card>
    </>
  );
}

async function download(month: string) {
  const { tenant, csv = "" } = await admin<Admin.Bill>("POST", tenantPath("bill"), { month, csv: true });
  const href = URL.createObjectURL(new Blob([csv], { type: "text/csv" }));
  Object.assign(document.createElement("a"), { href, download: `bill-${tenant}-${month}.csv` }).click();
  URL.revokeObjectURL(href);
}

export function BillPage() {
  const tenant = shownTenant();
  const months = Array.from({ length: MONTHS_OFFERED }, (_, index) => {
    const start = periodStart("month", index, new Date());
    const label = start.toLocaleDateString(language.value, { year: "numeric", month: "long", timeZone: "UTC" });
    return [start.toISOString().slice(0, 7), label] as const;
  });
  const chosen = inAddress("month", months[0]![0]);
  const month = chosen.value;
  const loaded = useLoad(
    (signal) => orElse(admin<Admin.Bill>("POST", tenantPath("bill"), { month }, signal), "not_found", null),
    [tenant, month],
  );
  const actions = loaded.data !== null && (
    <>
      <TenantChoice />
      <Select label={t("billingMonth")} hideLabel options={months} {...chosen} />
      <Button icon={Download} disabled={!loaded.data} onClick={() => download(month)}>
        {t("download")}
      </Button>
    </>
  );
  const noPrices = (
    <Card>
      <Empty icon={Receipt} title={t("noPrices")} action={<Button href={pageOf("usage")}>{t("seeUsage")}</Button>}>
        {t(caller().operator ? "noPricesOperator" : "noPricesTenant")}
      </Empty>
    </Card>
  );
  return (
    <Page title={t("bill")} subtitle={t("billHint", { tenant })} actions={actions}>
      <Loaded of={loaded}>{(bill) => (bill ? <Charges bill={bill} /> : noPrices)}</Loaded>
    </Page>
  );
}
