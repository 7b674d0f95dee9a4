// Preload for a server process. While the files in its log's folder exceed QUOTA_BYTES, a write that grows a
// file fails as it does under a disk quota. Unlike a small file system, this needs no privileges.
const { fstatSync, promises, readdirSync, statSync } = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");

const { PHYXIUS_JOURNAL: folder, QUOTA_BYTES: quotaBytes } = process.env;
const openFile = promises.open;

function requireSpace(addedBytes) {
  let totalBytes = addedBytes;
  for (const name of readdirSync(folder))
    totalBytes += statSync(`${folder}/${name}`, { throwIfNoEntry: false })?.size ?? 0;
  if (addedBytes > 0 && totalBytes > Number(quotaBytes))
    throw Object.assign(new Error("EDQUOT: disk quota exceeded"), { code: "EDQUOT" });
}

promises.open = async (...args) => {
  const file = await openFile(...args);
  const [write, writeFile] = [file.write.bind(file), file.writeFile.bind(file)];
  return Object.assign(file, {
    async write(bytes, offset, length, position) {
      requireSpace(position + length - fstatSync(file.fd).size);
      return write(bytes, offset, length, position);
    },
    async writeFile(bytes) {
      requireSpace(bytes.length);
      return writeFile(bytes);
    },
  });
};
syncBuiltinESMExports();
