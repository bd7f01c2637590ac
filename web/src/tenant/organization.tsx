// The tenant's name and logo, and whether its users may stay signed in.
import { changeOrganization, organization } from "../api/session";
import { defineTexts } from "../i18n";
import { Button, Card, Checkbox, common, Form, Page, TextField, toast, useDraft } from "../kit";
import { pick } from "../upload/picking";

const t = defineTexts({
  title: ["Name and sign-in", "名称与登录"],
  name: ["Name of the organization", "单位名称"],
  nameHint: ["Colleagues and the visitors of links see it, with the logo.", "同事和链接访客会看到此名称和标志。"],
  logo: ["Logo", "标志"],
  chooseLogo: ["Choose a logo", "选择标志"],
  notAPicture: ["This file is not a picture that the browser can read.", "浏览器无法将此文件识别为图片。"],
  stay: ["Users may stay signed in for 30 days", "允许用户 30 天内保持登录"],
  stayHint: [
    "Otherwise sessions last 12 hours, including those that have begun.",
    "否则会话只持续 12 小时，已开始的会话也不例外。",
  ],
});

const LOGO = { width: 288, height: 96, urlLength: 32_000 };

/** Draws any picture as a PNG that is small enough for the server. */
async function logoFrom(file: File): Promise<string> {
  const image = Object.assign(new Image(), { src: URL.createObjectURL(file) });
  await image
    .decode()
    .catch(() => Promise.reject(new Error(t("notAPicture"))))
    .finally(() => URL.revokeObjectURL(image.src));
  for (let scale = Math.min(LOGO.width / image.width, LOGO.height / image.height); ; scale *= 0.8) {
    const size = { width: Math.ceil(image.width * scale), height: Math.ceil(image.height * scale) };
    const canvas = Object.assign(document.createElement("canvas"), size);
    canvas.getContext("2d")!.drawImage(image, 0, 0, size.width, size.height);
    const url = canvas.toDataURL("image/png");
    if (url.length <= LOGO.urlLength) return url;
  }
}

export function OrganizationForm({ onSaved }: { onSaved: () => void }) {
  const stored = organization.value!;
  const [changes, bind] = useDraft<Parameters<typeof changeOrganization>[0]>({});
  const { name, logo, stay_signed_in } = { ...stored, ...changes };
  const setLogo = bind("logo").onChange;
  return (
    <Form submit={common("save")} onSubmit={() => changeOrganization(changes).then(onSaved)}>
      <TextField label={t("name")} hint={t("nameHint")} {...bind("name")} value={name} />
      <div class="row">
        {logo && (
          <span class="logo">
            <img src={logo} alt={t("logo")} />
          </span>
        )}
        <Button onClick={() => pick("file", async ([one]) => one && setLogo(await logoFrom(one.file)))}>{t("chooseLogo")}</Button>
        {logo && <Button onClick={() => setLogo("")}>{common("remove")}</Button>}
      </div>
      <Checkbox label={t("stay")} hint={t("stayHint")} {...bind("stay_signed_in")} value={stay_signed_in} />
    </Form>
  );
}

export const OrganizationPage = () => (
  <Page title={t("title")}>
    <Card>
      <OrganizationForm onSaved={() => toast(common("saved"))} />
    </Card>
  </Page>
);
