// embed.mjs FOLDER FILE: writes the output of bundle.mjs as a C++ file that defines embedded_bundle() of gateway/console/bundle.h.
import { readFileSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const [folder, file] = process.argv.slice(2);

function literal(path) {
  const bytes = readFileSync(join(folder, path));
  const escaped = bytes
    .toString("latin1")
    .replace(/[^ -~]|["\\?]/g, (byte) => `\\${byte.charCodeAt(0).toString(8).padStart(3, "0")}`);
  return `{"${escaped}", ${bytes.length}}`;
}

const paths = [...readdirSync(folder), ...readdirSync(join(folder, "assets")).map((name) => `assets/${name}`)]
  .filter((path) => path.endsWith(".gz"))
  .map((path) => path.slice(0, -".gz".length))
  .sort();

writeFileSync(
  file,
  `#include "gateway/console/bundle.h"

namespace gabion::gateway::console {

Bundle embedded_bundle() {
  static constexpr BundleFile kFiles[] = {
${paths.map((path) => `{"${path}",\n${literal(path)},\n${literal(`${path}.gz`)}},`).join("\n")}
  };
  return kFiles;
}

}
`,
);
