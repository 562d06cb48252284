import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** Returns the path of the server binary: AI_MEMORY_BIN, or the output of "make build". */
function serverBinary(): string {
  const path = process.env["AI_MEMORY_BIN"] ?? resolve("..", "..", "bin", "ai-memory");
  if (!existsSync(path)) {
    throw new Error(`${path} does not exist: run "make build", or set AI_MEMORY_BIN to the path of ai-memory`);
  }
  return path;
}

/** A running ai-memory server with its own database. */
export class Server {
  private constructor(
    readonly baseUrl: string,
    private readonly process: ChildProcess,
    private readonly folder: string,
  ) {}

  /** Starts a server on a free port and waits until it listens. */
  static async start(...flags: string[]): Promise<Server> {
    const folder = mkdtempSync(join(tmpdir(), "ai-memory-client-"));
    const child = spawn(serverBinary(), ["--db", join(folder, "memories.db"), "serve", "--port", "0", ...flags], {
      env: { HOME: folder, AI_MEMORY_NO_CONFIG: "1" },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let output = "";
    const baseUrl = await new Promise<string>((resolve, reject) => {
      const read = (text: string): void => {
        output += text;
        const url = /listening on (http:\/\/\S+)/.exec(output)?.[1];
        if (url !== undefined) {
          resolve(url);
        }
      };
      child.stdout.setEncoding("utf8").on("data", read);
      child.stderr.setEncoding("utf8").on("data", read);
      child.on("error", reject);
      child.on("exit", (status) => reject(new Error(`ai-memory exited with status ${status}:\n${output}`)));
      setTimeout(() => reject(new Error(`ai-memory did not listen in time:\n${output}`)), 60_000).unref();
    });
    return new Server(baseUrl, child, folder);
  }

  /** Stops the server and removes its database. */
  async stop(): Promise<void> {
    if (this.process.exitCode === null && this.process.signalCode === null) {
      const exited = new Promise((resolve) => this.process.once("exit", resolve));
      this.process.kill("SIGTERM");
      await exited;
    }
    rmSync(this.folder, { recursive: true, force: true });
  }
}
