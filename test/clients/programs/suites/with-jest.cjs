const request = require("supertest");
const app = require("./app.cjs");

const name = `/${Math.random()}`;
const order = [];
jest.setTimeout(2000);
beforeAll(() => request(app).post(name).expect(201));
beforeEach(() => void order.push("outer"));

describe("names", () => {
  beforeEach(() => void order.push("inner"));
  afterEach(() => void order.push("after"));
  it("reach the service", (done) => void request(app).get(name).expect(200, "api", done));
  it("run hooks in order", () => expect(order).toEqual(["outer", "inner", "after", "outer", "inner"]));
  it.each([
    [name, 200],
    ["/none", 404],
  ])("%s gets %i", async (path, status) => {
    const spy = jest.fn();
    spy(await request.agent("http://localhost:3000").get(path));
    expect(spy).toHaveBeenCalledWith(expect.objectContaining({ status, text: "api" }));
  });
  it("fixed", async () => {
    await request(app).post("/ann").expect(201);
    await request(app).delete("/ann").expect(200);
  });
  it("wrong", () => expect(1).toBe(2));
  it.skip("skipped", () => expect(1).toBe(2));
});
