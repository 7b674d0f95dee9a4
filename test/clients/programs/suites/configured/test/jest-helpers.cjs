const request = require("supertest");
const { greeting } = require("@/greeting");

const spy = jest.fn();

test("has its configuration", async () => {
  expect.assertions(1);
  expect([greeting, globalThis.isSetUp]).toEqual(["hello", true]);
  spy(await request(process.env.SERVICE_URL).get("/none").expect(404));
});
test("begins afresh", () => expect(spy).not.toHaveBeenCalled());
test("counted", () => expect.assertions(1));
test("snapshot", () => expect(1).toMatchSnapshot());
