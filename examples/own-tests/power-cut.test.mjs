// Run it with: chaosctl up --system redis.yaml -- node --test power-cut.test.mjs
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { afterEach, test } from "node:test";

async function chaos(method, path, body) {
  const response = await fetch(process.env.CHAOS_URL + path, { method, body });
  const result = await response.json();
  assert.ok(response.ok, result.error);
  return result;
}

const redis = (...words) => execFileSync("redis-cli", ["-u", `redis://${process.env.CHAOS_DB_ADDRESS}`, ...words]).toString().trim();

// A failed assertion skips the heal of its test. This heals all faults, and waits for the nodes.
afterEach(() => chaos("DELETE", "/faults"));

test("a write survives a power cut", async () => {
  redis("SET", "order", "paid");
  const { id } = await chaos("POST", "/faults", "power_cut(node=db)");
  await chaos("DELETE", `/faults/${id}`);
  assert.equal(redis("GET", "order"), "paid");
});
