// Copies the files of src/ to public/assets/, with a hash of their contents in their names, as a bundler does.
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const path = require("node:path");

const target = path.join(__dirname, "public/assets");
fs.mkdirSync(target, { recursive: true });

/** @type {Record<string, string>} */
const manifest = {};
for (const file of fs.readdirSync(path.join(__dirname, "src"))) {
  const contents = fs.readFileSync(path.join(__dirname, "src", file));
  const hash = createHash("sha256").update(contents).digest("hex").slice(0, 12);
  const { name, ext } = path.parse(file);
  manifest[file] = `${name}-${hash}${ext}`;
  fs.writeFileSync(path.join(target, manifest[file]), contents);
}
fs.writeFileSync(path.join(target, "manifest.json"), JSON.stringify(manifest));
