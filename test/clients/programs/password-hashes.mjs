import { createRequire } from "node:module";
import * as argon2 from "argon2";
import bcrypt from "bcrypt";
import bcryptjs from "bcryptjs";

const require = createRequire(import.meta.url);
const packages = {
  "bcryptjs 2": require("bcryptjs-2"),
  "bcryptjs 3": bcryptjs,
  "bcryptjs 3 UMD": require("bcryptjs"),
  bcrypt,
};

/** Shows in which turn and at what time each result comes. */
const steps = [];
async function noted(name, work) {
  setImmediate(() => steps.push("turn"));
  const [result] = await Promise.all([
    work.finally(() => steps.push(name)),
    crypto.subtle.digest("SHA-1", Buffer.of()),
  ]);
  steps.push(performance.now());
  return result;
}

const hashes = [];
for (const [name, { hash, hashSync, compare, compareSync }] of Object.entries(packages)) {
  const made = await noted(name, hash("sécret", 5));
  const right = await noted(name, compare("sécret", made));
  const wrong = await noted(name, compare("secret", made));
  console.log(
    name,
    right,
    compareSync("other", hashSync("other", 4)),
    wrong,
    bcrypt.compareSync("sécret", made),
  );
  hashes.push(made);
}
const made = await noted("argon2", argon2.hash("secret", { memoryCost: 1024 }));
console.log("argon2", await argon2.verify(made, "secret"), await argon2.verify(made, "other"));
console.log(...hashes, made, ...steps);
