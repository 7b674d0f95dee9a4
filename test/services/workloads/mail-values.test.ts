import { expect, test } from "vitest";
import { valuesInMail } from "../../../sim/services/workloads/recorded/mail-values.ts";

const LONG = "a1b2c3d4e5f6g7h8.i9";

test.each([
  [{ text: "Open https://a.example/reset?key=k%2B1&id=7." }, { key: "k+1", id: "7" }],
  [{ text: `(https://a.example/reset-password/${LONG}?next=/)` }, { "reset-password": LONG, token: LONG }],
  [{ text: "https://a.example/#/verify/abc?pin=12" }, { verify: "abc", pin: "12" }],
  [{ text: "https://a.example/#token=abc" }, { token: "abc" }],
  [
    {
      html: '<a href="myapp://open?a=1&amp;token=xyz">Open</a><a href="https://a.example/?token=other">Leave</a>',
    },
    { token: "xyz" },
  ],
  [{ html: "<style>p { color: #333333 }</style><p>© 2030</p><b>048213</b>" }, { code: "048213" }],
  [{ subject: "Your code is 4821" }, { code: "4821" }],
  [
    { text: `WELCOME somebody.with.a.long.name@example.com, type AB12CD or ${LONG}.` },
    { code: "AB12CD", token: LONG },
  ],
])("the tokens and codes are extracted from the email %j", (mail, values) => {
  expect(valuesInMail({ subject: "", text: "", html: "", ...mail })).toMatchObject(values);
});

test("nothing is extracted from an email without a token or code", () => {
  expect(valuesInMail({ subject: "Hello", text: "Thank you for order 12.", html: "" })).toEqual({});
});
