// A real nginx on loopback, with the location block of the manual or a test's own.

import { readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../../", import.meta.url));
const PATH = [process.env.PATH, "/usr/sbin", join(root, "bin/_nginx/usr/sbin")].join(delimiter);

/** The directives in docs/guides/console.md, for the sub-path /kafka. */
export const documented =
  /```nginx\n(.*?)```/s.exec(readFileSync(join(root, "docs/guides/console.md"), "utf8"))?.[1] ?? "";

/**
 * Starts nginx as a single process, with all its files in the sandbox.
 * @param {import("./sandbox.js").Sandbox} sandbox
 * @param {URL} url The scheme and port to serve.
 * @param {string} directives The server block, in which 127.0.0.1:8080 stands for the console.
 * @param {string} consoleURL
 */
export async function startNginx(sandbox, url, directives, consoleURL) {
  const name = `nginx-${url.port}`;
  let listen = `listen 127.0.0.1:${url.port}`;
  if (url.protocol === "https:") {
    await sandbox.run(["security", "try", name]);
    listen += ` ssl; ssl_certificate ${name}/server.pem; ssl_certificate_key ${name}/server.pem`;
  }
  const modules = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  const config = `daemon off; master_process off; pid ${name}.pid; error_log stderr notice;
    events {}
    http {
      access_log off;
      ${modules.map((module) => `${module}_temp_path ${name}-${module};`).join(" ")}
      server { ${listen}; ${directives.replaceAll("127.0.0.1:8080", new URL(consoleURL).host)} }
    }`;
  writeFileSync(join(sandbox.dir, `${name}.conf`), config);
  const args = ["-p", sandbox.dir, "-c", `${name}.conf`, "-e", "stderr"];
  const nginx = sandbox.start(args, { program: "nginx", env: { PATH } });
  await nginx.waitFor(/nginx\/\d/); // logged after it has bound the port
  return nginx;
}
