import request from "supertest";
import { beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import app from "./app.cjs";

const name = `/${crypto.randomUUID()}`;
const order = [];
const call = async (method, path) =>
  (await fetch(new Request(process.env.BASE_URL + path, { method }))).status;
beforeAll(() => request(app).post(name).expect(201));

describe("names", async () => {
  await Promise.resolve();
  beforeEach(() => {
    order.push("before");
    return () => order.push("after");
  });
  it("reach the service", () => vi.waitFor(() => request(app).get(name).expect(200, "api")));
  it("run hooks in order", () => expect(order).toEqual(["before", "after", "before"]));
  it.each([
    { path: name, status: 200 },
    { path: "/none", status: 404 },
  ])("$path gets $status", async ({ path, status }) => {
    await expect(call("GET", path)).resolves.toBe(status);
  });
  it("fixed", async () => {
    expect(await call("POST", "/ann")).toBe(201);
    expect(await call("DELETE", "/ann")).toBe(200);
  });
  it("wrong", () => expect(1).toBe(2));
  it.skipIf(true)("skipped", () => expect(1).toBe(2));
});
