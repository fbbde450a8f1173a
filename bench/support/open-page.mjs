// `ordinal ui` and a browser without a window, for the screenshots, the bench and the tests.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome'];

/** `CHROMIUM` names another one. */
export const chromiumPath =
  process.env.CHROMIUM ??
  (process.env.PATH ?? '')
    .split(delimiter)
    .flatMap((folder) => NAMES.map((name) => join(folder, name)))
    .find((path) => existsSync(path));

export async function startBrowser() {
  if (chromiumPath === undefined) throw new Error('there is no chromium in the PATH');
  const { chromium } = await import('playwright-core');
  return chromium.launch({ executablePath: chromiumPath, args: ['--disable-quic'] });
}

/** Runs `ordinal WORDS --no-open` until it has printed its link. */
export async function startPage(words, options = {}) {
  const program = fileURLToPath(new URL('../../bin/ordinal.js', import.meta.url));
  const child = spawn(process.execPath, [program, ...words, '--no-open'], options);
  let said = '';
  child.stderr.setEncoding('utf8').on('data', (text) => (said += text));
  const ended = once(child, 'close').then(([code]) => code);
  const printed = once(createInterface({ input: child.stdout }), 'line').then(([line]) => line);
  const link = await Promise.race([printed, ended]);
  if (typeof link !== 'string') throw new Error(`it has ended with ${link}: ${said}`);
  return {
    link,
    pid: child.pid,
    errorOutput: () => said,
    stop: () => (child.kill('SIGINT'), ended),
  };
}
