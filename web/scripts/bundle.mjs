// Bundles the application into a folder (default: web/dist), and fails if it is above its size limits.
//
//   index.html, link.html   the application, and the public page of a share link
//   app.webmanifest, *.png  what a browser needs to install the application
//   assets/                 scripts, styles and images, with a hash of the content in each name
//
// Every file also has a gzipped copy, NAME.gz.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const FIRST_LOAD_MAX = 100_000;
const TOTAL_MAX = 360_000;
const APP = "src/app/main.tsx";
const LINK = "src/link/main.tsx";
const ICON = "src/app/icon.svg";
// What a first visit loads: the shell, the sign-in page and the files.
const FIRST_LOAD = [APP, ICON, "src/signin/index.tsx", "src/files/index.tsx"];

const web = fileURLToPath(new URL("..", import.meta.url));
const out = resolve(process.argv[2] ?? join(web, "dist"));

const { metafile, outputFiles } = await build({
  absWorkingDir: web,
  entryPoints: { app: APP, link: LINK, icon: ICON },
  outdir: "assets",
  entryNames: "[name]-[hash]",
  chunkNames: "chunk-[hash]",
  loader: { ".svg": "copy" },
  bundle: true,
  splitting: true,
  format: "esm",
  target: ["chrome111", "firefox115", "safari16.4"],
  minify: true,
  charset: "utf8",
  metafile: true,
  write: false,
  logLevel: "warning",
}).catch(() => process.exit(1)); // esbuild has printed the errors

const outputs = Object.entries(metafile.outputs);

function outputOf(source) {
  const found = outputs.find(([, output]) => output.entryPoint === source || (source === ICON && source in output.inputs));
  if (!found) throw new Error(`${source} is not an entry point of the bundle`);
  return found[0];
}

/** The file and all that it imports statically. */
function closure(path, found = new Set()) {
  found.add(path);
  for (const next of metafile.outputs[path].imports) {
    if (next.kind === "import-statement" && !found.has(next.path)) closure(next.path, found);
  }
  return found;
}

const stylesOf = (source) => metafile.outputs[outputOf(source)].cssBundle;

// iOS takes no SVG. The pictures are icon.svg without its rounded corners, as phones cut their own.
const INSTALLED_ICONS = [192, 512].map((side) => ({
  src: `icon-${side}.png`,
  sizes: `${side}x${side}`,
  type: "image/png",
  purpose: "any maskable",
}));
const MANIFEST = {
  name: "Gabion",
  start_url: "./",
  display: "standalone",
  theme_color: "#0b6e6e",
  background_color: "#f6f7f8",
  icons: INSTALLED_ICONS,
};
const INSTALLABLE = `<link rel="manifest" href="app.webmanifest">
<link rel="apple-touch-icon" href="${INSTALLED_ICONS[0].src}">
`;

function page(source, assets, head = "") {
  const url = (path) => `${assets}/${basename(path)}`;
  const [script, ...imported] = closure(outputOf(source));
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Gabion</title>
<link rel="icon" href="${url(outputOf(ICON))}">
${head}<link rel="stylesheet" href="${url(stylesOf(source))}">
${imported.map((path) => `<link rel="modulepreload" href="${url(path)}">`).join("\n")}
<script type="module" src="${url(script)}"></script>
<body><div id="app"></div><noscript>This page needs JavaScript.</noscript></body>
</html>
`;
}

// The style sheet of a page includes those of its lazy chunks, so their own are left out.
const styles = [stylesOf(APP), stylesOf(LINK)];
const files = new Map([
  ["index.html", page(APP, "assets", INSTALLABLE)],
  ["app.webmanifest", JSON.stringify(MANIFEST)],
  ...INSTALLED_ICONS.map(({ src }) => [src, readFileSync(join(web, "src/app", src))]),
  ["link.html", page(LINK, "{{assets}}")],
  ...outputFiles
    .map((file) => [`assets/${basename(file.path)}`, file.contents])
    .filter(([path]) => !path.endsWith(".css") || styles.includes(path)),
]);

// The licenses of the packages in the bundle require their notices to be passed on.
const packages = new Set(Object.keys(metafile.inputs).map((path) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0]));
packages.delete(undefined);
const notice = (folder) => {
  const file = join(
    web,
    folder,
    readdirSync(join(web, folder)).find((name) => /^licen[sc]e/i.test(name)),
  );
  return `${folder.replace(/.*node_modules\//, "")}\n\n${readFileSync(file, "utf8")}`;
};
files.set("licenses.txt", [...packages].sort().map(notice).join("\n\n"));

rmSync(join(out, "assets"), { recursive: true, force: true });
mkdirSync(join(out, "assets"), { recursive: true });
const sizes = new Map();
for (const [path, content] of files) {
  const zipped = gzipSync(content, { level: 9 });
  writeFileSync(join(out, path), content);
  writeFileSync(join(out, `${path}.gz`), zipped);
  sizes.set(path, zipped.length);
}

const sum = (paths) => [...new Set(paths)].reduce((total, path) => total + sizes.get(path), 0);
const first = sum(["index.html", stylesOf(APP), ...FIRST_LOAD.flatMap((source) => [...closure(outputOf(source))])]);
const total = sum(sizes.keys());
console.log(
  `web: gzipped, the first load has ${first} bytes (limit ${FIRST_LOAD_MAX}) and all files ${total} (limit ${TOTAL_MAX})`,
);
if (first > FIRST_LOAD_MAX || total > TOTAL_MAX) {
  console.error("web: the application is above a size limit");
  process.exit(1);
}
