// Starts the `ordinal ui` of the PATH, and exits when a browser shows the given name.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { startBrowser } from './open-page.mjs';

const ui = spawn('ordinal', ['ui', '--no-open'], { stdio: ['ignore', 'pipe', 'ignore'] });
const [link] = await once(createInterface({ input: ui.stdout }), 'line');
const browser = await startBrowser();
const page = await browser.newPage();
await page.goto(link);
await page.getByText(process.argv[2], { exact: true }).first().waitFor();
await browser.close();
ui.kill('SIGINT');
await once(ui, 'exit');
