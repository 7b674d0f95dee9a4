import dgram from "node:dgram";
import dns from "node:dns";
import { promisify } from "node:util";
import { afterEach, expect, test } from "vitest";
import { closeOtherWaysOut } from "../../../sim/services/real/other-ways-out.ts";

const owners = [dgram, dns, dns.promises, dns.Resolver.prototype, dns.promises.Resolver.prototype];
const before = owners.map((owner) => Object.getOwnPropertyDescriptors(owner));
afterEach(() => {
  for (const [index, owner] of owners.entries()) Object.defineProperties(owner, before[index] ?? {});
});

const find = (host: string): Promise<readonly string[]> => Promise.resolve([`address of ${host}`]);

test("with --real, the simulator resolves addresses, and other DNS queries fail with ENOTFOUND", async () => {
  closeOtherWaysOut(find);
  await expect(promisify(dns.resolve4)("shop")).resolves.toEqual(["address of shop"]);
  await expect(dns.promises.resolve("shop")).resolves.toEqual(["address of shop"]);
  await expect(new dns.promises.Resolver().resolve4("shop")).resolves.toEqual(["address of shop"]);
  for (const ask of [dns.promises.resolveSrv, dns.promises.resolveTxt, dns.promises.reverse]) {
    await expect(ask("shop")).rejects.toMatchObject({ code: "ENOTFOUND" });
  }
});

test("with --real, UDP sockets can resolve only localhost", async () => {
  let lookup: unknown;
  // Nothing is sent here, whatever the answer is.
  Object.assign(dgram, { createSocket: (options: { lookup: unknown }) => ({ lookup } = options) });
  closeOtherWaysOut(find);
  dgram.createSocket("udp4");
  const found = promisify(lookup as (host: string, family: number, called: () => void) => void);
  await expect(found("localhost", 4)).resolves.toBe("127.0.0.1");
  await expect(found("shop", 4)).rejects.toMatchObject({ code: "ENETUNREACH" });
});
