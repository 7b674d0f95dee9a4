import { statSync } from "node:fs";
import * as argon2 from "argon2";
import bcrypt from "bcrypt";
import { ClassicLevel } from "classic-level";
import sharp from "sharp";

const begun = Date.now();
const hashes = [];
await Promise.all([8, 4].map(async (cost) => hashes.push(await bcrypt.hash("secret", cost))));
const hash = await argon2.hash("secret", { memoryCost: 1024 });
console.log(
  hashes.map(bcrypt.getRounds),
  await bcrypt.compare("secret", hashes[0]),
  await argon2.verify(hash, "secret"),
);

await sharp({ create: { width: 40, height: 20, channels: 3, background: "red" } }).toFile("large.png");
const { format, height, size } = await sharp("large.png").resize(10).toFile("small.webp");
console.log(format, height, size === statSync("small.webp").size, Date.now() - begun, "ms");
console.log(...hashes, hash);

await new ClassicLevel("database").open();
