// Times a week's plots of a workload in a cluster that bench/Dashboard has seeded, and writes the milliseconds for it.
import { writeFileSync } from "node:fs";
import { expect, test } from "@playwright/test";
import { startDashboard } from "./orch";
import { shown } from "./timing";

const { RESULTS = "", ROUNDS = "" } = process.env;

/** Both plots with their peaks and a deploy for each day. */
const plots = `document.querySelectorAll(".plot canvas").length === 2
  && document.querySelector(".plot-legend").textContent.includes("Peak")
  && document.querySelectorAll(".pin.deploy").length >= 14`;

/** With the problems, which are another call, and the changes. */
const week = `${plots} && !document.querySelector(".columns .loading")`;

test("a week's plots", async ({ browser }) => {
  const times = { open: [] as number[], plots: [] as number[], click: [] as number[] };
  const dashboard = await startDashboard();
  const token = new URL(dashboard.link).hash.replace("#token=", "");
  const origins = [{ origin: dashboard.origin, localStorage: [{ name: "token", value: token }] }];
  const pageOf = (workload: number) => `${dashboard.origin}/#/object/Deployment/team-1/app-${workload}`;
  try {
    // Each measurement is of a workload that has not been queried before.
    for (let round = 1; round <= Number(ROUNDS); round++) {
      const page = await browser.newPage({ storageState: { cookies: [], origins } }); // with an empty cache
      let start = performance.now();
      await page.goto(`${pageOf(2 * round)}?range=7d`, { waitUntil: "commit" });
      await shown(page, week);
      times.open.push(performance.now() - start);

      await page.goto(pageOf(2 * round + 1));
      await expect(page.locator(".plot-legend")).toHaveText([/Usage/, /Usage/]);
      const button = await page.getByRole("button", { name: "7d" }).elementHandle();
      start = performance.now();
      await button?.dispatchEvent("click");
      await shown(page, plots);
      times.plots.push(performance.now() - start);
      await shown(page, week);
      times.click.push(performance.now() - start);
      await page.screenshot({ path: test.info().outputPath("week.png") });
      await page.close();
    }
  } finally {
    await dashboard.stop();
  }
  writeFileSync(RESULTS, JSON.stringify(times));
});
