import assert from "node:assert/strict";
import {
  act,
  button,
  choose,
  dialog,
  diskOf,
  downloaded,
  entry,
  homeOf,
  picture,
  see,
  shownNames,
  submit,
  unzipped,
  widthOf,
} from "./files_support.mjs";
import { client, eventually, given, go, HOSTILE_NAMES, inspect, open, run } from "./harness.mjs";

const { alice, bob, boss } = given;
const home = await homeOf(alice);

async function name(page, text, action) {
  await dialog(page).getByLabel("Name").fill(text);
  await submit(page, action);
}

async function organizing() {
  await home.put({ "work/report 10.txt": "ten", "work/report 9.txt": "nine!", "work/old/a.txt": "a", "work/old/empty/": "" });
  const page = await open(alice);
  await entry(page, "work").getByText("work").click();
  await eventually(() => shownNames(page), ["old", "report 9.txt", "report 10.txt"]);
  await inspect(page, "files-list");
  await button(page, "Name").click();
  await eventually(() => shownNames(page), ["old", "report 10.txt", "report 9.txt"]);
  await button(page, "Name").click();

  await button(page, "New folder").click();
  for (const [text, error] of [
    ["a/b", "at most 255 bytes"],
    ["old", "exists already"],
  ]) {
    await dialog(page).getByLabel("Name").fill(text);
    await button(dialog(page), "Create").click();
    await see(dialog(page), error);
  }
  await name(page, "  drafts ", "Create");

  await act(page, "report 9.txt", "Rename");
  await dialog(page).waitFor();
  await page.keyboard.type("summary"); // the extension is not selected
  await submit(page, "Rename");
  await act(page, "summary.txt", "Copy");
  await submit(page, "Copy here");
  await act(page, "summary (2).txt", "Move");
  await button(dialog(page), "drafts").click();
  await inspect(page, "files-move");
  await submit(page, "Move here");
  await entry(page, "report 10.txt").dragTo(entry(page, "drafts"));
  await eventually(() => home.names("work/drafts"), ["report 10.txt", "summary (2).txt"]);
  await eventually(() => shownNames(page), ["drafts", "old", "summary.txt"]);

  const file = await downloaded(page, () => act(page, "summary.txt", "Download"));
  assert.deepEqual([file.name, String(file.bytes)], ["summary.txt", "nine!"]);
  const folder = unzipped(await downloaded(page, () => act(page, "old", "Download as a zip")));
  assert.ok(Object.entries(folder).some(([path, text]) => path.endsWith("a.txt") && text === "a"));
  await entry(page, "summary.txt").getByRole("checkbox").click();
  const selection = unzipped(await downloaded(page, () => button(page, "Download as a zip").click()));
  assert.deepEqual(selection, { "old/": "", "old/a.txt": "a", "old/empty/": "", "summary.txt": "nine!" });
  await inspect(page, "files-selection");

  // Changes from elsewhere appear, also a rename of the open folder.
  await home.put({ "work/later.txt": "" });
  await entry(page, "later.txt").waitFor();
  const { id } = await home.entry("work");
  await home.call("POST", "operations", { operations: [{ op: "move", node: id, if_revision: "*", path: "job" }] });
  await page.getByRole("heading", { name: "job" }).waitFor();

  await button(page, "Clear the selection").click();
  for (const [text, names] of [
    ["10 REPORT", ["report 10.txt"]],
    ["sum*.txt", ["summary (2).txt", "summary.txt"]],
    ["*.tx", []],
    ["*.txt later", ["later.txt"]],
  ]) {
    await page.getByRole("searchbox").fill(text);
    if (names.length === 0) await see(page, "No name contains");
    await eventually(() => shownNames(page), names);
  }
  await page.getByRole("searchbox").fill(" SUMMARY ");
  await eventually(() => shownNames(page), ["summary (2).txt", "summary.txt"]);
  await act(page, "summary (2).txt", "Show in its folder");
  await page.getByRole("heading", { name: "drafts" }).waitFor();
  await page.getByRole("searchbox").fill("nothing like it");
  await see(page, "No name contains");
  await go(page, "/files?path=missing");
  await see(page, "moved or deleted");
}

async function keyboard() {
  await home.put({ "keys/inner/x": "", "keys/a": "", "keys/b": "", "keys/c": "" });
  const page = await open(alice, "/files?path=keys");
  const press = async (...keys) => {
    for (const key of keys) await page.keyboard.press(key);
  };
  const showing = async (names) => {
    await eventually(() => shownNames(page), names);
    await eventually(() => page.evaluate(() => document.activeElement.role), "grid");
  };
  await page.getByRole("grid").focus();
  await press("ArrowDown", "Enter");
  await showing(["x"]);
  await press("Backspace");
  await showing(["inner", "a", "b", "c"]);
  await press("End", "F2");
  await dialog(page).waitFor();
  await press("d", "Enter");
  await showing(["inner", "a", "b", "d"]);
  await press("Shift+ArrowUp", "Delete");
  await showing(["inner", "a"]);
  await button(page, "Undo").click();
  await eventually(() => shownNames(page), ["inner", "a", "b", "d"]);
  await page.getByRole("grid").focus();
  await press("Control+a");
  await see(page, "4 selected");
  await press("Shift+F10");
  await page.getByRole("menu").waitFor();
  await press("Escape", "Escape", "/");
  await eventually(() => page.evaluate(() => document.activeElement.type), "search");
}

async function recovering() {
  await home.put({ "past/plan.txt": "first", "past/gone/x.txt": "x", "past/junk.txt": "" });
  await home.write("past/plan.txt", "second");
  const page = await open(alice, "/files?path=past");
  await act(page, "plan.txt", "Versions");
  const earlier = dialog(page).getByRole("row").last();
  await button(earlier, "Restore").waitFor();
  await inspect(page, "files-versions");
  assert.equal(String((await downloaded(page, () => button(earlier, "Download").click())).bytes), "first");
  await button(earlier, "Preview").click();
  await see(page.locator(".preview"), "first");
  await inspect(page, "files-version-preview");
  await page.keyboard.press("Escape");
  await button(earlier, "Restore").click();
  await eventually(() => home.text("past/plan.txt"), "first");
  await page.keyboard.press("Escape");

  await act(page, "gone", "Delete");
  await act(page, "junk.txt", "Delete");
  await eventually(() => shownNames(page), ["plan.txt"]);
  await page.getByRole("link", { name: "Trash" }).click();
  await see(page, "restored for 30 days");
  await inspect(page, "files-trash");
  await act(page, "gone", "Restore");
  await eventually(() => home.names("past/gone"), ["x.txt"]);
  await act(page, "junk.txt", "Delete forever");
  await submit(page, "Delete forever");
  await entry(page, "junk.txt").waitFor({ state: "detached" });

  // The field has whole seconds.
  const moment = Math.floor(Date.now() / 1000) * 1000 + 1000;
  await eventually(() => Date.now() > moment + 50);
  await home.write("past/plan.txt", "encrypted");
  await home.write("past/ransom.txt", "pay");
  await go(page, "/files?path=past");
  await choose(page, "Actions for this folder", "Rewind…");
  assert.equal(await dialog(page).getByLabel("Go back to").inputValue(), "");
  await dialog(page).getByLabel("Go back to").fill(new Date(moment).toISOString().slice(0, 19).replace(/:00$/, ""));
  await button(dialog(page), "Show the changes").click();
  await see(dialog(page), "ransom.txt");
  await see(dialog(page), "1 item was added since then");
  assert.match(await button(page, "Make 2 changes").getAttribute("class"), /danger/);
  await inspect(page, "files-rewind");
  assert.equal(await home.text("past/plan.txt"), "encrypted");
  await submit(page, "Make 2 changes");
  assert.deepEqual([await home.text("past/plan.txt"), await home.names("past")], ["first", ["gone", "plan.txt"]]);
  await button(page.locator(".toast", { hasText: "Made 2 changes" }), "Undo").click();
  await eventually(() => home.text("past/plan.txt"), "encrypted");

  await choose(page, "Actions for this folder", "Trash");
  await home.call("POST", "operations", {
    operations: [{ op: "delete", node: (await home.entry("past/plan.txt")).id, if_revision: "*" }],
  });
  await page.reload();
  await button(page, "Empty the trash").click();
  await submit(page, "Delete forever");
  await see(page, "The trash is empty");
}

function silence(samples) {
  const header = Buffer.from("RIFF....WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x40\x1f\0\0\x01\0\x08\0data....", "latin1");
  header.writeUInt32LE(36 + samples, 4);
  header.writeUInt32LE(samples, 40);
  return Buffer.concat([header, Buffer.alloc(samples, 128)]);
}

async function film(page) {
  const record = async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 64, height: 48 });
    const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: "video/webm" });
    const parts = [];
    recorder.ondataavailable = ({ data }) => parts.push(data);
    recorder.start(20);
    while (new Blob(parts).size < 300) {
      canvas.getContext("2d").fillRect(parts.length, 0, 9, 9);
      await new Promise(requestAnimationFrame);
    }
    await new Promise((resolve) => Object.assign(recorder, { onstop: resolve }).stop());
    return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
  };
  return Buffer.from(await page.evaluate(record));
}

const PDF = `%PDF-1.4
1 0 obj<</Type/Catalog/Pages 2 0 R>>endobj
2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj
3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 200 200]>>endobj
trailer<</Root 1 0 R>>`;

async function previews() {
  const page = await open(alice, "/files");
  const script = "<script>alert(1)</script>";
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)">${script}</svg>`;
  await home.put({
    "view/1.png": await picture(page, 900, 600),
    "view/2.webm": await film(page),
    "view/3.wav": silence(16000),
    "view/4.md": [
      "\ufeff# Title",
      `${script} &amp; [bad](javascript:alert(1)) [good](https://example.com/) ![alt](/x.png)`,
      "|a|\n|-|\n|b|",
      "- [x] packed\n- [ ] **sent**\n- \\[x] plain",
      `${"*".repeat(9000)}deep${"*".repeat(9000)}`,
    ].join("\r\n\r\n"),
    "view/5.txt": Buffer.from("d6d0cec4cec4bcfe", "hex"),
    "view/6.txt": Buffer.from("Größe für Müller", "latin1"),
    "view/7.html": script,
    "view/8.svg": svg,
    "view/9.png": svg,
    "view/10.bin": "\0\x01",
    "view/12.pdf": PDF,
  });
  await home.write("view/11.log", "é\n".repeat(400_000));
  await go(page, "/files?path=view");
  await entry(page, "1.png").waitFor();
  await button(page, "Show as a grid").click();
  await eventually(() => widthOf(entry(page, "1.png").locator("img")), 360);
  await see(page, "Sort by");
  await inspect(page, "files-grid");

  const viewer = dialog(page);
  const next = () => button(viewer, "Next file").click();
  await entry(page, "1.png").locator("img").click();
  await eventually(() => widthOf(viewer.locator("img")), 900);
  await page.keyboard.press("ArrowRight");
  await eventually(() => viewer.locator("video").evaluate((video) => video.videoWidth), 64);
  await next();
  await eventually(() => viewer.locator("audio").evaluate((audio) => audio.duration), 2);
  await next();
  await viewer.getByRole("heading", { name: "Title" }).waitFor();
  await see(viewer, `${script} & [bad]`);
  assert.deepEqual(await viewer.locator(".preview :is(a, img)").evaluateAll((all) => all.map((one) => one.href)), [
    "https://example.com/",
  ]);
  assert.deepEqual(await viewer.getByRole("checkbox").evaluateAll((all) => all.map((one) => one.checked)), [true, false]);
  await inspect(page, "files-markdown");
  for (const text of ["中文文件", "Größe für Müller", script, svg, "no preview"]) {
    await next();
    await see(viewer, text);
  }
  await next();
  await viewer.getByRole("heading", { name: "10.bin" }).waitFor();
  await see(viewer, "no preview");
  await next();
  await see(viewer, "Only the first 1 MiB");
  const [response] = await Promise.all([page.waitForResponse(/12\.pdf/), next()]);
  assert.equal(response.headers()["content-type"], "application/pdf");
  await eventually(() => page.frames().some((frame) => frame.url().startsWith("chrome-extension:")));
  await inspect(page, "files-pdf");
}

async function previewAddresses() {
  await home.put({
    "text/1.txt": Buffer.from("b36fac4fc163c5e9a4a4a4e5aabab4fab8d5a4e5a5f3", "hex"),
    "text/2.txt": Buffer.from("82b182ea82cd93fa967b8cea82cc83658358836782c582b7", "hex"),
    "text/3.txt": Buffer.from("cff0e8e2e5f22c20fdf2ee20eff0eee2e5f0eae0", "hex"),
    "text/4.csv": 'Name;Note\r\n"Doe; Jane";"said ""hi""\r\ntwice"\r\nRoe;5" disk;1,5\r\n',
  });
  const page = await open(alice, "/files?path=text");
  const viewer = dialog(page);
  await act(page, "1.txt", "Open");
  for (const text of ["這是繁體中文的測試文件", "これは日本語のテストです"]) {
    await see(viewer, text);
    await button(viewer, "Next file").click();
  }
  await see(viewer, "Привет, это проверка");
  await inspect(page, "files-encoding");
  await viewer.getByLabel("Text encoding").selectOption("koi8-r");
  await see(viewer, "оПХБЕР");
  await button(viewer, "Next file").click();
  const cells = ["Doe; Jane", 'said "hi"\r\ntwice', "", "Roe", '5" disk', "1,5"];
  await eventually(() => viewer.locator("td").allTextContents(), cells);
  await inspect(page, "files-csv");
  const address = page.url();
  await page.goBack();
  await viewer.waitFor({ state: "detached" });
  await entry(page, "1.txt").waitFor();

  const tab = await page.context().newPage();
  await tab.goto(address);
  await see(dialog(tab), "Doe; Jane");
  await submit(tab, "Close");
  await go(tab, "/files?path=text&preview=gone");
  await see(tab, "The file in this address was moved or deleted");
}

async function s3Unreachable() {
  await home.put({ "cut/photo.jpg": "x", "cut/paper.pdf": PDF, "cut/folder/": "" });
  const page = await open(alice, "/files?path=cut");
  const isFile = ({ origin, pathname }) => origin === given.s3 && pathname !== "/_s/";
  await page.context().route(isFile, (route) => route.abort("connectionrefused"));
  const message = `cannot get files from ${new URL(given.s3).host}`;
  await act(page, "photo.jpg", "Open");
  await see(dialog(page), message);
  await inspect(page, "files-unreachable");
  await button(page, "Next file").click();
  await see(page.getByRole("group", { name: "paper.pdf" }), message);
  await submit(page, "Close");
  await act(page, "photo.jpg", "Download");
  await see(page.locator(".toast"), message);

  // A refusal by a server that is reachable has its own reason.
  await page.context().unroute(isFile);
  await page.route(/\/presign$/, async (route) => {
    await home.call("POST", "operations", {
      operations: [{ op: "delete", node: (await home.entry("cut/folder")).id, if_revision: "*" }],
    });
    await route.continue();
  });
  await act(page, "folder", "Download as a zip");
  await see(page, "The download did not start. It was moved or deleted");
}

async function deletingBesideAColleague() {
  await home.put({ "desk/inbox/a/old.txt": "1", "desk/mine/": "", "desk/scan.txt": "first" });
  const page = await open(alice, "/files?path=desk");
  await entry(page, "inbox").waitFor();
  await home.put({ "desk/inbox/a/new.txt": "2" });
  await act(page, "inbox", "Delete");
  await see(page, "meanwhile stays");
  await inspect(page, "files-deletion-kept");
  assert.deepEqual(await home.names("desk/inbox/a"), ["new.txt"]);
  await entry(page, "inbox").dragTo(entry(page, "mine"));
  await see(page, "Moved “inbox”");
  for (const one of ["mine", "scan.txt"]) {
    await act(page, one, "Delete");
    await see(page, `Moved “${one}” to the trash`);
  }
  await home.put({ "desk/scan.txt": "second" });
  await go(page, "/trash");
  await act(page, "scan.txt", "Restore");
  await eventually(() => home.text("desk/scan (restored).txt"), "first");
  await home.call("DELETE", "trash?all=true");
}

async function erasingFromOneDisk() {
  await client(boss).disk("POST", "disks", { name: "finance" });
  await diskOf(boss, "finance").call("PUT", "members", { user: alice.user, role: "manager" });
  const team = diskOf(alice, "finance");
  const trashed = async (disk) => (await disk.call("GET", "trash")).entries.map(({ path }) => path);
  await home.call("DELETE", "trash?all=true");
  for (const [disk, path] of [
    [home, "draft.txt"],
    [team, "ledger.txt"],
  ]) {
    await disk.put({ [path]: "x" });
    await client(alice).s3("DELETE", `${disk.name}/${path}`);
  }
  const page = await open(alice, "/trash");
  await eventually(async () => (await shownNames(page)).sort(), ["draft.txt", "ledger.txt"]);
  await page.getByRole("grid").focus();
  await page.keyboard.press("Control+a");
  await see(page, "2 selected");
  await button(page, "Restore").waitFor();
  assert.equal(await button(page, "Delete forever").count(), 0);
  await page.keyboard.press("Escape");

  await act(page, "ledger.txt", "Delete forever");
  await see(dialog(page), "forever from finance?");
  await submit(page, "Delete forever");
  await eventually(() => trashed(team), []);
  assert.deepEqual(await trashed(home), ["draft.txt"]);
}

async function hostileNames() {
  const reversed = "photo\u202egnp.exe";
  await home.put(Object.fromEntries([...HOSTILE_NAMES, reversed].map((one) => [`odd/${one}/${one}`, one])));
  const page = await open(alice, "/files?path=odd");
  await entry(page, "photo\\u202egnp.exe").waitFor();
  for (const one of HOSTILE_NAMES) {
    await go(page, `/files?path=${encodeURIComponent(`odd/${one}/`)}`);
    await page.getByRole("heading", { name: one, exact: true }).waitFor();
    assert.equal(String((await downloaded(page, () => act(page, one, "Download"))).bytes), one);
    await act(page, one, "Delete");
    await see(page, `Moved “${one}” to the trash`);
  }
}

async function buckets() {
  const { s3 } = client(boss);
  const bucket = diskOf(boss, "plain");
  const keys = async () =>
    [...(await (await s3("GET", "plain?list-type=2")).text()).matchAll(/<Key>(.*?)<\/Key>/g)].map((match) => match[1]);
  await s3("PUT", "plain");
  await s3("PUT", "plain?versioning", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  for (const [key, text] of [
    ["a b+c.txt", "one"],
    ["a b+c.txt", "second"],
    ["logs/x", "x"],
    ["logs/deep/y:z", "y"],
    ["taken", "t"],
  ]) {
    await bucket.write(key, text);
  }
  const page = await open(boss, "/buckets");
  await page.getByRole("link", { name: "plain" }).click();
  await eventually(() => shownNames(page), ["logs", "a b+c.txt", "taken"]);

  await act(page, "a b+c.txt", "Versions");
  await button(dialog(page), "Restore").click();
  await eventually(() => bucket.text("a b+c.txt"), "one");
  await page.keyboard.press("Escape");
  await entry(page, "a b+c.txt").filter({ hasText: "3 B" }).waitFor(); // renaming what was listed before would be a conflict
  await act(page, "a b+c.txt", "Rename");
  await dialog(page).getByLabel("Name").fill("taken");
  await button(dialog(page), "Rename").click();
  await see(dialog(page), "exists already");
  await name(page, "free.txt", "Rename");
  await button(page, "New folder").click();
  await name(page, "archive", "Create");
  await act(page, "logs", "Move");
  await button(dialog(page), "archive").click();
  await submit(page, "Move here");
  assert.deepEqual(await keys(), ["archive/", "archive/logs/deep/y:z", "archive/logs/x", "free.txt", "taken"]);

  const zip = unzipped(await downloaded(page, () => act(page, "archive", "Download as a zip")));
  assert.equal(zip["archive/logs/deep/y_z"], "y");
  await act(page, "archive", "Delete");
  await submit(page, "Delete");
  assert.deepEqual(await keys(), ["free.txt", "taken"]);
  await eventually(() => shownNames(page), ["free.txt", "taken"]);
  await page.getByRole("searchbox").fill("FREE");
  await eventually(() => shownNames(page), ["free.txt"]);

  await s3("DELETE", "plain/free.txt");
  await act(page, "free.txt", "Download");
  await see(page, "The download did not start. It was moved or deleted");
}

async function largeFolder() {
  await home.put(Object.fromEntries(Array.from({ length: 600 }, (_, index) => [`many/${index}`, ""])));
  const page = await open(alice, "/files?path=many");
  await see(page, "600 items");

  // Storing so many takes too long here; tests/bench/web does it.
  const folder = await home.entry("many");
  await page.route(/\/children\?/, (route) => {
    const first = Number(new URL(route.request().url()).searchParams.get("page"));
    const entries = Array.from({ length: 10_000 }, (_, index) => ({
      id: `${first + index}`,
      name: `file ${first + index}`,
      kind: "file",
    }));
    return route.fulfill({ json: { folder, entries, next: first < 90_000 ? `${first + 10_000}` : undefined } });
  });
  await go(page, "/files?path=many/");
  await see(page, "100,000 items");
  await page.getByRole("grid").press("End");
  await entry(page, "file 99999").waitFor();
  await page.keyboard.press("Control+a");
  await see(page, "100,000 selected");
  assert.ok((await shownNames(page)).length < 40);
}

async function phoneInChinese() {
  const own = await homeOf(bob);
  await own.put({ "照片/一个非常非常非常非常非常非常非常非常长的文件名 with a long tail.txt": "你好", "照片/旅行/": "" });
  const page = await open(bob, "/", { language: "zh-CN", phone: true, dark: true });
  await entry(page, "照片").tap();
  await entry(page, "旅行").getByRole("checkbox").tap();
  await see(page, "已选 1 项");
  await inspect(page, "files-phone-zh");
  await button(page, "主菜单").tap();
  await inspect(page, "files-phone-menu-zh");
  assert.deepEqual(await page.getByRole("navigation", { name: "主菜单" }).getByRole("link").allTextContents(), [
    "我的文件",
    "与我共享",
    "共享网盘",
    "搜索",
    "最近",
    "收藏",
    "分享链接",
    "回收站",
    "连接设备",
  ]);
  await button(page, "语言").tap();
  await page.getByRole("menuitemradio", { name: "English" }).tap();
  await see(page, "My files");
  await page.reload();
  await see(page, "2 items");
  await button(page, "Show as a grid").tap();
  await inspect(page, "files-phone-grid");
}

const groups = {
  basics: [organizing, previews, previewAddresses, s3Unreachable, hostileNames, phoneInChinese, erasingFromOneDisk],
  navigation: [keyboard, buckets, largeFolder],
  recovery: [recovering, deletingBesideAColleague],
};
await run(...groups[given.group]);
