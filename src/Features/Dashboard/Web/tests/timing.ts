import type { Page } from "@playwright/test";

const painted = "new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))";

/** Waits until an expression is true in the page, and for the frame that shows it. */
export async function shown(page: Page, expression: string): Promise<void> {
  while (!(await page.evaluate(expression))) await page.evaluate(painted);
  await page.evaluate(painted);
}
