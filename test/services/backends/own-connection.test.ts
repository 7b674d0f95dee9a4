import { expect, test } from "vitest";
import {
  createOwnConnection,
  type RunningServer,
} from "../../../sim/services/backends/installed/own-connection.ts";

test("the simulator reconnects after the server has closed its idle connection", () => {
  let isClosed = false;
  const server = {
    process: { exitCode: null, isReady: true, connect: () => ({ isClosed: () => isClosed, close() {} }) },
    gateway: { step() {}, stepAfterUse() {} },
  } as unknown as RunningServer;
  const access = createOwnConnection(() => server);
  const connects = (): boolean => access.use((_ask, isNew) => isNew);
  expect([connects(), connects()]).toEqual([true, false]);
  isClosed = true;
  expect(connects()).toBe(true);
});
