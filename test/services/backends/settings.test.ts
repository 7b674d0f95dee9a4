import { expect, test } from "vitest";
import { matchSettings } from "../../../sim/services/backends/settings/match-settings.ts";
import {
  isSensitive,
  names,
  type ServerProfile,
  type Settings,
  settingsOf,
} from "../../../sim/services/backends/settings/profile.ts";
import { versionDifference } from "../../../sim/services/backends/settings/versions.ts";

const rules = { afterLoad: names("*_timeout *.*"), operational: names("log_*") };
const profileOf = (settings: Settings): ServerProfile => ({
  product: "PostgreSQL",
  version: "15.4",
  settings: settingsOf(rules, Object.entries(settings)),
  traits: {},
});

/** The simulated server rejects settings that it does not have. */
function match(recorded: ServerProfile, state: Record<string, string>, overridden: string[] = []) {
  return matchSettings({
    name: "copy",
    recorded,
    rules,
    overridden,
    read: () => Promise.resolve(profileOf(state)),
    set: (name, value) => name in state && (state[name] = value),
  });
}

test("a recorded database's lock_timeout is applied to the simulated one, and settings that cannot be applied are listed", async () => {
  const recorded = profileOf({
    lock_timeout: "5",
    new_timeout: "6",
    own_timeout: "7",
    odd: "on",
    log_level: "3",
  });
  const state = { lock_timeout: "0", own_timeout: "1", odd: "off", log_level: "0" };
  expect(await match({ ...recorded, changed: ["new_timeout"] }, state, ["Own-Timeout"])).toEqual({
    accepted: { lock_timeout: "5" },
    notes: [
      "copy: new_timeout: 6 on the recorded server, not set in the simulator",
      "copy: odd: on on the recorded server, off in the simulator",
    ],
  });
  expect(state).toEqual({ lock_timeout: "5", own_timeout: "1", odd: "off", log_level: "0" });
});

test("a warning is given if the recorded server's settings could not be read", async () => {
  const { notes } = await match({ ...profileOf({}), isRestricted: true }, {});
  expect(notes).toEqual([expect.stringContaining("may not read the server's settings")]);
});

test.each([
  ["app.jwt_secret", "swordfish"],
  ["app.password", "123456"],
  ["app.other", "k3Jd8sLq0Zx7"],
  ["app.upstream", "postgres://me:pw@db/shop"],
  ["app.exports", "/var/exports"],
  ["app.exports", "C:\\exports"],
  ["app.hook", "gzip -9"],
  ["app.backup_command", "backup"],
])(
  "the sensitive setting %s = %s is reported by name, and its value is never stored or applied",
  async (name, value) => {
    const recorded = profileOf({ [name]: value });
    const result = await match(recorded, { [name]: "" });
    expect(result).toEqual({ accepted: {}, notes: [expect.stringContaining(`${name}: not copied`)] });
    expect(JSON.stringify([recorded, result])).not.toContain(JSON.stringify(value).slice(1));
  },
);

test.each([
  ["TimeZone", "America/Argentina/Buenos_Aires"],
  ["TimeZone", "<+09>-09"],
  ["search_path", '"$user", public'],
  ["default_time_zone", "-03:30"],
  ["save", "60 1 10 500"],
  ["app.profile", "staging"],
])("the setting %s = %s is not treated as sensitive", (name, value) => {
  expect(isSensitive(name, value)).toBe(false);
});

test.each([
  ["PostgreSQL 15.9", "PostgreSQL 15.1", /^$/],
  ["PostgreSQL 17.2", "PostgreSQL 15.1", /17\.2.*15\.1.*conda install -c conda-forge postgresql=17$/],
  ["MariaDB 10.6.1", "MariaDB 10.11.2", /10\.6\.1.*10\.11\.2$/],
  ["MySQL 8.4.3", "MariaDB 10.11.2", /MySQL 8\.4\.3.*MariaDB 10\.11\.2.*mysql-server=8\.4$/],
])(
  "the version warning for data recorded on %s and simulated on %s matches %s",
  (recorded, simulated, note) => {
    const parse = (text: string) =>
      ({ product: text.split(" ")[0], version: text.split(" ")[1] }) as ServerProfile;
    expect(versionDifference(parse(recorded), parse(simulated)) ?? "").toMatch(note);
  },
);
