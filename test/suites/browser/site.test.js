// Opens every page of a site in Chromium. SITE is its folder, and CHROMIUM the browser.
import assert from 'node:assert/strict';
import { access, readdir } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { chromium } from 'playwright-core';

import { accessibilityProblems } from './accessibility.js';

const site = path.resolve(process.env.SITE);

const entries = await readdir(site, { recursive: true });
const pages = entries.filter((name) => name.endsWith('.html')).sort();

let browser;
before(async () => {
  browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
});
after(() => browser?.close());

test('the site has campaigns and cycles', () => {
  for (const part of ['index.html', 'runs/example/index.html', 'runs/gate/index.html', 'runs/example/cycles/partition-c1.html']) {
    assert.ok(pages.includes(path.normalize(part)), `${part} is missing`);
  }
});

for (const name of pages) {
  test(name, async () => {
    // The content security policy of the pages forbids scripts, also that of axe.
    const context = await browser.newContext({ bypassCSP: true });
    try {
      const page = await context.newPage();
      const problems = [];
      page.on('console', (message) => problems.push(`console: ${message.text()}`));
      page.on('pageerror', (error) => problems.push(`error: ${error}`));
      page.on('request', (request) => {
        if (!/^(file|data):/.test(request.url())) problems.push(`request: ${request.url()}`);
      });
      await page.goto(pathToFileURL(path.join(site, name)).href);
      problems.push(...(await brokenLinks(page)));
      problems.push(...(await accessibilityProblems(page)));
      assert.deepEqual(problems, []);
    } finally {
      await context.close();
    }
  });
}

async function brokenLinks(page) {
  const links = await page.$$eval('a[href]', (all) => all.map((link) => link.href));
  const broken = [];
  for (const link of new Set(links)) {
    const url = new URL(link);
    if (url.protocol === 'https:' || url.protocol === 'http:') continue;
    const id = decodeURIComponent(url.hash.slice(1));
    url.hash = '';
    const exists = url.protocol === 'file:' && (await access(fileURLToPath(url)).then(() => true, () => false));
    if (!exists) broken.push(`broken link: ${link}`);
    else if (id && url.href === page.url().split('#')[0] && !(await page.$(`[id="${id}"]`))) broken.push(`broken anchor: ${link}`);
  }
  return broken;
}
