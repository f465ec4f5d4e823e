/**
 * Watches all pages of a context for what no console page may do: throw, violate its content
 * security policy, open a dialog, miss an asset or contact another origin.
 * @param {import("@playwright/test").BrowserContext} context
 * @returns {Promise<string[]>} A list to which violations are appended as they occur.
 */
export async function guard(context) {
  /** @type {string[]} */
  const violations = [];
  context.on("weberror", (event) => violations.push(`page error: ${event.error().stack}`));
  context.on("dialog", async (dialog) => {
    violations.push(`dialog: ${dialog.message()}`);
    await dialog.dismiss();
  });
  context.on("request", (request) => {
    if (isForeign(request)) violations.push(`request to another origin: ${request.url()}`);
  });
  context.on("response", (response) => {
    const asset = ["script", "stylesheet"].includes(response.request().resourceType());
    if (asset && response.status() >= 400) violations.push(`missing asset: ${response.url()}`);
  });
  context.on("console", (message) => {
    if (message.text().startsWith("CSP violation: ")) violations.push(message.text());
  });
  await context.addInitScript(() => {
    addEventListener("securitypolicyviolation", (event) => {
      const where = `${event.sourceFile}:${event.lineNumber}`;
      console.error(`CSP violation: ${event.effectiveDirective} ${event.blockedURI} at ${where}`);
    });
  });
  return violations;
}

/**
 * A test may navigate between its consoles. All other requests must stay in the page's origin.
 * @param {import("@playwright/test").Request} request
 */
function isForeign(request) {
  const url = new URL(request.url());
  if (!url.protocol.startsWith("http")) return false;
  const loopback = ["127.0.0.1", "localhost", "console.test"];
  if (request.isNavigationRequest()) return !loopback.includes(url.hostname);
  return url.origin !== new URL(request.frame().page().url()).origin;
}
