// Takes the guide's picture of the report of `ordinal check`. It needs root and redis-server.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { startBrowser } from '../bench/support/open-page.mjs';

const cwd = fileURLToPath(new URL('..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'ordinal-screenshots-'));
const report = join(folder, 'report.html');
const words = ['-f', 'examples/check/redis.yaml', '--images', 'host'];
const command = ['bin/ordinal.js', 'check', ...words, '--html', report];
spawnSync(process.execPath, command, { cwd, stdio: 'inherit' });
const browser = await startBrowser();
try {
  const page = await browser.newPage({ viewport: { width: 1000, height: 925 } });
  await page.goto(pathToFileURL(report).href);
  await page.screenshot({ path: join(cwd, 'docs/images/check-report.png') });
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
