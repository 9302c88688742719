// One operator's session, step by step in one page, to keep the run short.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, type Page, test } from "@playwright/test";
import { apply, type Dashboard, orch, startDashboard } from "./orch";
import { api, markup, namespace, others, password } from "./shop";

test.describe.configure({ mode: "serial" });

const scratch = mkdtempSync(join(tmpdir(), "dashboard-test-"));
const user = "dashboard-viewer";
const dashboards: Dashboard[] = [];
const briefly = { timeout: 10_000 }; // for steps that are retried
const browserErrors: string[] = [];
const received: string[] = [];
let page: Page;
let dashboard: Dashboard;

const inShop = (...words: string[]) => orch([...words, "-n", namespace]);
const apiField = (path: string) => inShop("get", "deployment/api", "-o", `jsonpath={${path}}`);
const open = (path: string) => page.goto(`${dashboard.origin}/#/${path}`);
const dialog = () => page.getByRole("dialog");
const button = (name: string) => page.getByRole("button", { name, exact: true });
const confirm = (name: string) => dialog().getByRole("button", { name, exact: true }).click();

async function launch(...words: string[]) {
  dashboard = await startDashboard(...words);
  dashboards.push(dashboard);
  await page.goto(dashboard.link);
}

async function openApiPod(tab: string) {
  await open(`object/Deployment/${namespace}/api`);
  await page.getByRole("row").filter({ hasText: "Running" }).getByRole("link", { name: /^api-/ }).first().click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(/^api-/);
  await page.getByRole("link", { name: tab, exact: true }).click();
}

test.beforeAll(async ({ browser }) => {
  apply(...others, api("db"));
  page = await browser.newPage();
  page.on("pageerror", (error) => browserErrors.push(`${error}`));
  page.on("console", (message) => message.type() === "error" && browserErrors.push(message.text()));
  page.on("websocket", (socket) => socket.on("framereceived", ({ payload }) => received.push(`${payload}`)));
  await launch("-n", namespace);
  inShop("rollout", "status", "deployment/api", "--timeout", "120s");
});

// A violation of the content security policy is a console error too.
test.afterEach(() => {
  expect(browserErrors.filter((error) => !error.includes("ERR_CONNECTION_REFUSED"))).toEqual([]);
  expect(dashboard.errors()).not.toContain("error:");
});

test.afterAll(async () => {
  await Promise.all(dashboards.map((each) => each.stop()));
  rmSync(scratch, { recursive: true });
  if (orch(["user", "ls"]).includes(user)) orch(["user", "revoke", user]);
  orch(["delete", "namespace", namespace, "--wait=false"]);
});

test("finds the cause of a crash loop and rolls it back", async () => {
  expect(page.url()).not.toContain("token");
  const problems = page.getByRole("region", { name: "Problems" });
  const ours = problems.getByRole("listitem").filter({ hasText: "api" }); // a shared cluster may have others

  apply(api("db-typo"));
  await expect(async () => {
    for (const why of await ours.getByRole("button", { name: "Why", expanded: false }).all()) await why.click(briefly);
    await expect(ours.first()).toContainText("fatal: cannot resolve database host db-typo", briefly);
    await expect(ours.first()).toContainText("exit code 3", briefly);
  }).toPass();

  await ours.getByRole("link", { name: "Review or roll back this change" }).first().click();
  await expect(page.locator(".diff .removed")).toHaveText(/value: db$/);
  await expect(page.locator(".diff .added")).toHaveText(/value: db-typo$/);
  await button("Roll back to before this change").click();
  await expect(dialog().locator(".diff .added")).toHaveText(/value: db$/);
  await expect(dialog()).toContainText("1 started, 1 stopped");
  expect(apiField(".spec.template.spec.containers[0].env[0].value")).toBe("db-typo");

  await confirm("Roll back");
  await expect(page.getByText("Rolled back api")).toBeVisible();
  expect(apiField(".spec.template.spec.containers[0].env[0].value")).toBe("db");
  await page.getByRole("link", { name: "Overview" }).click();
  await expect(
    problems
      .getByRole("listitem")
      .or(problems.getByText(/No (known )?problems/))
      .first(),
  ).toBeVisible();
  await expect(ours).toHaveCount(0);
});

test("names the site that goes down with the node of its only pod", async () => {
  inShop("rollout", "status", "deployment/api", "--timeout", "120s");
  await page.getByRole("link", { name: "Risks" }).click();
  const site = page.getByRole("listitem").filter({ hasText: "dashboard.example/v1 is down until" });
  await expect(async () => {
    await button("Refresh").click(briefly);
    await expect(site).toContainText(`orch scale deployment/api --replicas 2 -n ${namespace}`, briefly);
  }).toPass();
  expect(inShop("status", "--risks")).toContain("dashboard.example/v1 is down until");
});

test("shows markup and escape sequences as text, and searches a log", async () => {
  await open(`object/Deployment/${namespace}/api`);
  await expect(page.locator(".metadata")).toContainText(markup);
  await openApiPod("Logs");
  const log = page.getByRole("log");
  await expect(log).toContainText(markup);
  await expect(log).toContainText("red ␛]0;title␇");
  await expect(page.locator("#app img, #app script")).toHaveCount(0);

  await page.keyboard.press("/");
  await page.keyboard.type("ALERT(1)");
  await expect(log.locator("mark")).toHaveText("alert(1)");
  await expect(log).not.toContainText("listening");
  await page.reload();
  await expect(log.locator("mark")).toHaveText("alert(1)");
});

test("opens a terminal", async () => {
  await page.getByRole("link", { name: "Terminal" }).click();
  const screen = page.locator(".xterm-rows");
  await expect(screen).toContainText("#");
  await page.keyboard.type("echo $((6 * 7)) $DATABASE\n");
  await expect(screen).toContainText("42 db");
  await page.keyboard.type("exit 7\n");
  await expect(page.getByText("The shell exited with code 7")).toBeVisible();
});

test("plans a scale, and rejects the plan when the object has changed since", async () => {
  await open(`object/Deployment/${namespace}/api`);
  await expect(page.getByRole("img", { name: /usage over time$/ })).toHaveCount(2);
  await button("Scale").click();
  await dialog().getByLabel("Replicas").fill("2");
  await expect(dialog()).toContainText("1 started");

  inShop("scale", "deployment/api", "--replicas", "0");
  await expect.poll(() => inShop("get", "pods", "-o", "name")).toBe("");
  await confirm("Scale");
  await expect(dialog()).toContainText("the objects have changed since this plan was made");
  await expect(dialog()).toContainText("2 started");
  expect(apiField(".spec.replicas")).toBe("0");

  await confirm("Scale");
  await expect(page.getByRole("row").filter({ hasText: "Running" })).toHaveCount(2);
});

test("plans an edit, and names the line of a mistake", async () => {
  // A field that no manifest had: a plan of an apply would keep it.
  inShop("patch", "deployment/api", "-p", "spec: {template: {metadata: {annotations: {patched: 'yes'}}}}");
  inShop("rollout", "status", "deployment/api", "--timeout", "120s");
  await open(`object/Deployment/${namespace}/api/yaml`);
  await button("Edit").click();
  await expect(button("Review plan")).toBeVisible();
  await page.locator(".cm-line", { hasText: 'patched: "yes"' }).click();
  await page.keyboard.press("End");
  await page.keyboard.insertText(" oops");
  await button("Review plan").click();
  await expect(dialog()).toContainText(/line \d+: /);
  await page.keyboard.press("Escape");

  await page.locator(".cm-line", { hasText: "oops" }).click();
  await page.keyboard.press("Control+Shift+K"); // deletes the line
  await button("Review plan").click();
  await expect(dialog()).toContainText("2 started, 2 stopped");
  await confirm("Update");
  await expect(button("Edit")).toBeVisible();
  expect(apiField(".spec.template.metadata")).not.toContain("patched");
  inShop("rollout", "status", "deployment/api", "--timeout", "120s");
});

test("maps pods to nodes, and plans a drain", async () => {
  await open("nodes");
  await expect(page.locator(".tile.ok")).toHaveCount(2);
  const card = page.getByRole("article").filter({ has: page.locator(".tile.ok") });
  const node = await card.first().getAttribute("aria-label");
  await card.first().locator("header a").click();
  await button("Drain").click();
  await expect(
    dialog().getByRole("listitem").filter({ hasText: "stopped" }).filter({ hasText: "/api-" }),
  ).not.toHaveCount(0);
  await confirm("Cancel");
  await expect(dialog()).toBeHidden();
  expect(orch(["get", `node/${node}`])).not.toContain("SchedulingDisabled");
});

test("is usable by keyboard, and never gets the value of a Secret", async () => {
  await page.keyboard.press("g");
  await page.keyboard.press("r");
  await expect(page.getByRole("row", { name: /dashboard\.example/ })).toContainText("2 ready");

  await page.keyboard.press("Control+k");
  await dialog().getByRole("combobox").fill("Secret kind");
  await expect(page.getByRole("option", { selected: true }).last()).toHaveText(/^Secret/);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("link", { name: "db", exact: true })).toBeVisible();
  await page.keyboard.press("j");
  await page.keyboard.press("Enter");
  await page.getByRole("link", { name: "YAML" }).press("Enter");
  await expect(page.getByRole("textbox", { name: "YAML" })).toContainText("password: (hidden)");
  const everything = received.join();
  expect(everything).not.toContain(password);
  expect(everything).not.toContain(btoa(password));
});

test("says when it is disconnected, and that the link of an earlier launch is not valid", async () => {
  await dashboard.stop();
  await expect(page.getByRole("alert").first()).toContainText("Disconnected from orch dashboard");
  await expect(page.getByRole("textbox", { name: "YAML" })).toContainText("password");

  const kubeconfig = join(scratch, "viewer.yaml");
  writeFileSync(kubeconfig, inShop("user", "add", user, "--role", "view"));
  dashboard = await startDashboard("--kubeconfig", kubeconfig, "--port", new URL(dashboard.origin).port);
  dashboards.push(dashboard);
  await expect(page.getByText("This link is not valid")).toBeVisible();
  await page.goto(dashboard.link);
  await expect(page.getByText(user)).toBeVisible();
});

test("denies a viewer what the cluster denies", async () => {
  const denied = page.getByRole("alert").filter({ hasText: "Access denied" });
  await expect(page.getByLabel("Namespace")).toHaveValue(namespace);
  await open("nodes");
  await expect(denied).toContainText("nodes");
  await open("kinds/Secret");
  await expect(denied).toContainText("secrets");
  await open("risks");
  await expect(denied).toContainText("nodes");
  await openApiPod("Terminal");
  await expect(denied).toContainText("pods/exec");

  await open(`object/Deployment/${namespace}/api`);
  await button("Restart").click();
  await expect(denied).toContainText(user);
  await expect(dialog().getByRole("button", { name: "Restart" })).toBeDisabled();
  expect(apiField(".spec.template.metadata")).not.toContain("restartedAt");
});
