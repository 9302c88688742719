import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";

const program = process.env.ORCH_PROGRAM ?? "orch";

export const orch = (words: string[], input?: string): string =>
  execFileSync(program, words, { input, encoding: "utf8", stdio: "pipe" }).trim();

export const apply = (...objects: object[]): string =>
  orch(["apply", "-f", "-"], objects.map((each) => JSON.stringify(each)).join("\n"));

export interface Dashboard {
  /** With the token. */
  link: string;
  origin: string;
  errors(): string;
  stop(): Promise<void>;
}

export async function startDashboard(...words: string[]): Promise<Dashboard> {
  const child = spawn(program, ["dashboard", "--no-open", ...words]);
  const closed = once(child, "close");
  let errors = "";
  child.stderr.on("data", (text) => {
    errors += text;
  });
  for await (const line of createInterface(child.stdout)) {
    const link = line.replace("Dashboard: ", "");
    child.stdout.resume();
    return {
      link,
      origin: new URL(link).origin,
      errors: () => errors,
      async stop() {
        child.kill("SIGINT");
        await closed;
      },
    };
  }
  await closed;
  throw new Error(`orch dashboard did not start: ${errors}`);
}
