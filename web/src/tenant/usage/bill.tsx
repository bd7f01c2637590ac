import { Download, Receipt } from "lucide";
import { admin } from "../../api/admin";
import type * as Admin from "../../generated/admin";
import { language } from "../../i18n";
import { Button, Card, Empty, Loaded, Name, Page, Select, Stat, Table, formatNumber, useLoad } from "../../kit";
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

/** Bills count millionths, which matter for small amounts. */
const formatAmount = (amount: number, most: number, least = 2) =>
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

function Charges({ bill }: { bill: Admin.Bill }) {
  const { items, currency } = bill;
  const rows = items.toSorted((a, b) => a.bucket.localeCompare(b.bucket));
  const money = (amount: number) => `${formatAmount(amount, amount < 1 ? 6 : 2)} ${currency}`;
  const costOf = (kind: string) => items.reduce((sum, { item, cost }) => sum + (item.startsWith(kind) ? Number(cost) : 0), 0);
  const priceOf = (charge: Charge) =>
    t(isRequests(charge) ? "perThousand" : "perGigabyte", { price: formatAmount(charge.price, 12) });
  return (
    <>
      <div class="columns narrow">
        <Stat label={t("total")} value={money(Number(bill.total))}>
          {Date.parse(bill.to) > Date.now() && t("soFar")}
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
            { title: `${t("cost")} (${currency})`, kind: "number", cell: ({ cost }) => formatAmount(Number(cost), 6, 6) },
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
