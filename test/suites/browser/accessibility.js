import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';

const widths = [360, 960, 1440];
const schemes = ['light', 'dark'];
const axe = await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

// Runs in the page. Returns the labels of charts that overlap or leave the screen.
export function labelProblems() {
  const leading = 2; // the box of a text is higher than its letters
  const problems = [];
  for (const chart of document.querySelectorAll('svg.chart')) {
    const labels = [...chart.querySelectorAll('text')].map((text) => [text.textContent, text.getBoundingClientRect()]);
    labels.forEach(([name, a], i) => {
      if (a.left < 0 || a.right > window.innerWidth) problems.push(`the label "${name}" leaves the screen`);
      for (const [other, b] of labels.slice(0, i)) {
        const overlaps = a.left < b.right && b.left < a.right && a.top + leading < b.bottom && b.top + leading < a.bottom;
        if (overlaps) problems.push(`the label "${name}" overlaps "${other}"`);
      }
    });
  }
  return problems;
}

// Returns what is wrong with a page on phones and large screens, light and dark. The page must not forbid the script of axe.
export async function accessibilityProblems(page) {
  const problems = [];
  await page.evaluate(() => document.querySelectorAll('details').forEach((details) => (details.open = true)));
  await page.evaluate(axe);
  for (const width of widths) {
    await page.setViewportSize({ width, height: 900 });
    problems.push(...(await page.evaluate(labelProblems)).map((problem) => `${width} px: ${problem}`));
    for (const colorScheme of schemes) {
      await page.emulateMedia({ colorScheme });
      const { violations, overflow } = await page.evaluate(async () => ({
        violations: (await window.axe.run({ resultTypes: ['violations'] })).violations.map((v) => `${v.id}: ${v.help}: ${v.nodes[0].html.slice(0, 200)}`),
        overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
      }));
      problems.push(...violations.map((violation) => `${width} px, ${colorScheme}: ${violation}`));
      if (overflow > 0) problems.push(`${width} px: the page is ${overflow} px too wide`);
    }
  }
  return problems;
}
