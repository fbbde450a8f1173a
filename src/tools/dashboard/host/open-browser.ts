// Opens a link in the user's browser.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isInPath } from '../../../core/shell/is-in-path.ts';

/** Does nothing where there is no browser; the link has been printed. */
export function openBrowser(link: string): void {
  const [opener, ...args] = browserOpener();
  if (opener === undefined) return;
  // On Windows, the link can be passed as an argument, because users cannot read each other's
  // command lines.
  const target = process.platform === 'win32' ? link : redirectTo(link);
  spawn(opener, [...args, target], { detached: true, stdio: 'ignore' })
    .on('error', () =>
      process.stderr.write(`Cannot start ${opener}. Open the link in your browser.\n`),
    )
    .unref();
}

/** The program that opens a link, with its first arguments. */
function browserOpener(): readonly string[] {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env;
  if (BROWSER) return [BROWSER];
  // Avoids `start`, because cmd would interpret the link.
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  const known = process.platform === 'darwin' ? ['open'] : ['wslview'];
  // Without a display, xdg-open would start a text browser, which would consume the single-use
  // link.
  const all = [...known, ...(DISPLAY || WAYLAND_DISPLAY ? ['xdg-open'] : [])];
  return all.filter(isInPath).slice(0, 1);
}

/**
 * Writes a private HTML file that redirects to the link, and returns its URL. As a program
 * argument, the link's token would be visible to every user of the machine.
 */
function redirectTo(link: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-ui-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'open.html');
  const page = `<!doctype html><title>Ordinal</title><meta http-equiv="refresh" content="0;url=${link}">\n`;
  writeFileSync(path, page, { mode: 0o600 });
  return pathToFileURL(path).href;
}
