import { type Application, PORT, systemOf } from "../application.ts";

export const application: Application = {
  program: "oauth2-mock-server",
  args: ["-p", `${PORT}`],
  visit: (scope) => [
    {
      method: "POST",
      path: "/token",
      body: { grant_type: "client_credentials", scope },
      expected: '"access_token":"ey',
    },
    { path: "/jwks", expected: '"RSA"' },
  ],
};

export const system = systemOf(application);
