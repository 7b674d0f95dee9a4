import bcrypt from "bcrypt";

const rounds = Number(process.env.BCRYPT_ROUNDS ?? 10);

export const hash = (secret) => bcrypt.hash(secret, rounds);
export const matches = (secret, hashed) => bcrypt.compare(secret, hashed);
