// Opens the live page in Chromium. CHAOSCTL is the program, CHROMIUM the browser, and RUN a finished campaign.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import net from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';

import { chromium } from 'playwright-core';

import { accessibilityProblems } from './accessibility.js';

test('the live page follows a campaign, reconnects and heals', { timeout: 300_000 }, async (t) => {
  const dir = await mkdtemp(path.join(tmpdir(), 'chaosctl-live-'));
  t.after(() => rm(dir, { recursive: true, force: true }));
  // The second fault lasts longer than the test may, so that only the button can end it.
  const flags = ['--fault', 'kill', '--fault', 'pause(for=10m)', '--max-recovery', '1m'];
  const campaign = spawn(process.env.CHAOSCTL, ['run', '--ui', ...flags, '--cycles', '1', '--out', dir], { stdio: ['ignore', 'ignore', 'pipe'] });
  const exit = once(campaign, 'exit');
  t.after(async () => {
    campaign.kill();
    await exit;
  });
  const proxy = await startProxy(t, await addressOf(campaign));
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  const errors = [];
  page.on('pageerror', (error) => errors.push(String(error)));
  await page.goto(proxy.url);

  await page.getByText('pause(').waitFor();
  await page.getByRole('img', { name: /^kill, cycle 1/ }).waitFor();

  proxy.disconnect();
  await page.getByText('The connection is lost.').waitFor();
  proxy.reconnect();
  await page.getByText('The connection is lost.').waitFor({ state: 'detached' });

  await page.getByRole('button', { name: 'Heal' }).click();
  await page.getByText('Cycles: 2 passed, 0 failed').waitFor();
  await page.getByText('chaosctl has ended.').waitFor();
  assert.deepEqual(await exit, [0, null]);
  assert.deepEqual(errors, []);
});

test('the live page is accessible', { timeout: 300_000 }, async (t) => {
  const server = spawn(process.env.CHAOSCTL, ['serve', process.env.RUN], { stdio: ['ignore', 'pipe', 'inherit'] });
  const exit = once(server, 'exit');
  t.after(async () => {
    server.kill();
    await exit;
  });
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
  t.after(() => browser.close());
  const page = await (await browser.newContext({ bypassCSP: true })).newPage();
  page.setDefaultTimeout(120_000);
  const [line] = await once(createInterface(server.stdout), 'line');
  await page.goto(line);
  await page.getByRole('heading', { name: 'Last cycles' }).waitFor();
  assert.deepEqual(await accessibilityProblems(page), []);
});

// Returns the port that a campaign prints.
async function addressOf(campaign) {
  for await (const line of createInterface(campaign.stderr)) {
    const url = line.match(/http:\S+/)?.[0];
    if (url) {
      campaign.stderr.resume();
      return Number(new URL(url).port);
    }
  }
  throw new Error('chaosctl printed no address');
}

// Starts a proxy that can interrupt all connections.
async function startProxy(t, port) {
  const sockets = new Set();
  let isConnected = true;
  const server = net.createServer((client) => {
    if (!isConnected) {
      client.destroy();
      return;
    }
    const upstream = net.connect(port, '127.0.0.1');
    for (const [from, to] of [[client, upstream], [upstream, client]]) {
      sockets.add(from);
      from.pipe(to);
      from.on('error', () => {});
      from.on('close', () => {
        sockets.delete(from);
        to.destroy();
      });
    }
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const disconnect = () => {
    isConnected = false;
    sockets.forEach((socket) => socket.destroy());
  };
  t.after(() => {
    disconnect();
    server.close();
  });
  return { url: `http://127.0.0.1:${server.address().port}/`, disconnect, reconnect: () => { isConnected = true; } };
}
