// Bundles the page into the directory that is given. Files are stored gzipped, as orch embeds and serves them.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const target = process.argv[2];
if (!target) throw new Error("usage: node build.mjs DIRECTORY");

const { outputFiles, metafile } = await build({
  entryPoints: ["src/main.tsx", "src/styles/main.css", "src/icon.svg"],
  outdir: target,
  entryNames: "[name]-[hash]",
  loader: { ".woff2": "file", ".svg": "copy" },
  format: "esm",
  target: "es2022",
  bundle: true,
  splitting: true,
  minify: true,
  legalComments: "none", // they are in licenses.txt
  metafile: true,
  write: false,
});

rmSync(target, { recursive: true, force: true });
mkdirSync(target, { recursive: true });
const write = (name, content) => writeFileSync(join(target, `${name}.gz`), gzipSync(content, { level: 9 }));
for (const file of outputFiles) write(basename(file.path), file.contents);

const packages = new Set(
  Object.keys(metafile.inputs).flatMap((path) => path.match(/^node_modules\/(@.+?\/)?[^/]+/g) ?? []),
);
const licenses = [...packages].sort().map((directory) => {
  const file = readdirSync(directory).find((name) => /^licen[sc]e/i.test(name));
  if (!file) throw new Error(`${directory} has no license file`);
  return `${directory.replace("node_modules/", "")}\n\n${readFileSync(join(directory, file), "utf8")}`;
});
write("licenses.txt", licenses.join(`\n${"-".repeat(80)}\n`));

const names = outputFiles.map((file) => basename(file.path));
const page = readFileSync("src/index.html", "utf8").replace(/\{\{(\w+)(\.\w+)\}\}/g, (placeholder, stem, extension) => {
  const name = names.find((each) => each.startsWith(`${stem}-`) && each.endsWith(extension));
  if (!name) throw new Error(`nothing was built for ${placeholder}`);
  return name;
});
writeFileSync(join(target, "index.html"), page);
