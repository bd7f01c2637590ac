import assert from "node:assert/strict";
import { button, dialog, diskOf, downloaded, entry, picture, see, widthOf } from "./files_support.mjs";
import { client, eventually, given, inspect, open, run } from "./harness.mjs";

const { alice, root } = given;
const family = diskOf(alice, "family");
const FOLDER = "/disks/family?path=Holiday";
const linkTo = async (path, options) => (await family.call("POST", "links", { path, access: "download", ...options })).url;
const showsWidth = (scope, width) => eventually(() => widthOf(scope.locator("img")), width);

async function seeThumbnails(page) {
  for (const name of ["1 beach.jpg", "2 sunset.heic", "5 tickets.pdf"]) await showsWidth(entry(page, name), 360);
}

/** For each thumbnail that the page has got, whether the browser asked the server. */
const fromNetwork = (page) =>
  page.evaluate(() =>
    performance
      .getEntriesByType("resource")
      .filter(({ name, responseStatus }) => name.includes("/thumbnail?") && responseStatus === 200)
      .map(({ transferSize }) => transferSize > 0),
  );

async function swipe(page, from, to) {
  const devtools = await page.context().newCDPSession(page);
  const touch = (type, ...points) =>
    devtools.send("Input.dispatchTouchEvent", { type, touchPoints: points.map(([x, y]) => ({ x, y })) });
  await touch("touchStart", from);
  await touch("touchMove", to);
  await touch("touchEnd");
}

async function visitorOnPhone() {
  const page = await open(null, await linkTo("Holiday", { code: "Tulip-42" }), { phone: true });
  const requested = [];
  page.on("request", (request) => requested.push(request.url()));
  await page.getByLabel("Access code").fill("Tulip-42");
  await button(page, "Open").tap();
  await seeThumbnails(page);
  await inspect(page, "gallery-phone-grid");

  const viewer = dialog(page);
  const forward = () => swipe(page, [300, 620], [80, 630]);
  await entry(page, "1 beach.jpg").locator("img").tap();
  await showsWidth(viewer, 1600);
  await inspect(page, "gallery-phone-picture");
  const saved = await downloaded(page, async () => {
    assert.ok(!requested.some((url) => url.includes("/content?")), "an original was fetched");
    await button(viewer, "Download").tap();
  });
  assert.ok(saved.bytes.equals(await family.read("Holiday/1 beach.jpg")));
  await swipe(page, [250, 600], [180, 200]); // upwards, which is no step
  await forward();
  await showsWidth(viewer, 640);
  await forward();
  await viewer.locator("video").evaluate((video) => video.play());
  await eventually(() => viewer.locator("video").evaluate((video) => [video.videoWidth, video.ended]), [320, true]);
  await forward();
  const { y } = await viewer.getByRole("cell", { name: "Lisbon" }).boundingBox();
  await inspect(page, "gallery-phone-table");
  await swipe(page, [300, y + 5], [80, y + 5]); // scrolls the table
  await forward();
  await see(viewer, "5 / 7");
  await button(viewer, "Show more pages").click();
  await see(viewer, "The preview ends here.");
  assert.equal(await viewer.locator("img").count(), 6);
  await inspect(page, "gallery-phone-pages");
  await forward();
  await see(viewer, "There is no preview");
  await swipe(page, [80, 620], [300, 620]);
  await see(viewer, "5 / 7");
  await page.goBack();
  await viewer.waitFor({ state: "detached" });

  // Another page of this origin lacks the session, and must not get the pictures from the browser's cache.
  const tile = requested.find((url) => url.includes("beach") && url.includes("size=360"));
  assert.equal(await page.evaluate(async (url) => (await fetch(url, { cache: "force-cache" })).ok, tile), false);
}

async function limitedLink() {
  const page = await open(null, await linkTo("Holiday", { max_downloads: 5 }), { phone: true, language: "zh-CN" });
  await entry(page, "1 beach.jpg").locator(".name").tap();
  await button(page, "预览").tap();
  await showsWidth(dialog(page), 1600);
  await dialog(page).locator("img").tap();
  await showsWidth(dialog(page), 2000);
  await inspect(page, "gallery-phone-zh");
  const { links } = await family.call("GET", "links");
  assert.equal(links.find((link) => link.max_downloads).downloads, 1);
}

async function secondVisit() {
  await family.put({ "Cached/a.heic": await family.read("Holiday/2 sunset.heic") });
  const pages = [await open(alice, "/disks/family?path=Cached"), await open(null, await linkTo("Cached"))];
  for (const page of pages) {
    await showsWidth(entry(page, "a.heic"), 360);
    await eventually(() => fromNetwork(page), [true]);
    const tab = await page.context().newPage();
    await tab.goto(page.url());
    await eventually(() => fromNetwork(tab), [false]);
    await tab.close();
  }
  await family.write("Cached/a.heic", await picture(pages[0], 90, 90));
  for (const page of pages) {
    await page.reload();
    await showsWidth(entry(page, "a.heic"), 90);
  }
}

async function scaledInBrowser() {
  const { s3 } = client(root);
  await s3("PUT", "photos");
  await s3("PUT", "photos/a.jpg", await family.read("Holiday/1 beach.jpg"));
  const page = await open(root, "/buckets/photos");
  await button(page, "Show as a grid").click();
  await showsWidth(entry(page, "a.jpg"), 360);
  await entry(page, "a.jpg").locator("img").click();
  await showsWidth(dialog(page), 2000);
}

async function postersAndDocuments() {
  const member = await open(alice, FOLDER);
  await button(member, "Show as a grid").click();
  for (const page of [member, await open(null, await linkTo("Holiday", { access: "view" }))]) {
    await seeThumbnails(page);
    await showsWidth(entry(page, "3 waves.mov"), 360);
    await inspect(page, "gallery-grid");
    await entry(page, "1 beach.jpg").locator("img").click();
    await showsWidth(dialog(page), 1600);
    await page.keyboard.press("ArrowLeft");
    const reader = () => page.frames().find((frame) => frame.url().startsWith("chrome-extension:"));
    await eventually(() => reader().locator("#pagelength").innerText(), "1");
    await inspect(page, "gallery-office");
  }
  const options = { phone: true, language: "zh-CN" };
  const letter = await open(null, await linkTo("Holiday/7 letter.rtf"), options);
  await letter.getByAltText("第 1 页").waitFor();
  await inspect(letter, "gallery-office-zh");
  await family.put({ "old.avi": await family.read("Holiday/3 waves.mov") });
  const film = await open(null, await linkTo("old.avi"), options);
  await see(film, "无法播放");
  await showsWidth(film.locator(".preview"), 1600);
  await inspect(film, "gallery-poster-zh");
}

const groups = {
  basics: [visitorOnPhone, limitedLink, secondVisit, scaledInBrowser],
  conversions: [postersAndDocuments],
};
await run(...groups[given.group]);
