// Opens a link in the user's browser.
import { spawn } from 'node:child_process';
import { isInPath } from './cluster-programs.ts';

/** Where there is none, the link has been printed. */
export function openBrowser(link: string): void {
  const [opener, ...args] = browserOpener();
  if (opener === undefined) return;
  spawn(opener, [...args, link], { detached: true, stdio: 'ignore' })
    .on('error', () =>
      process.stderr.write(`Cannot start ${opener}. Open the link in your browser.\n`),
    )
    .unref();
}

/** The program that opens a link, with its first arguments. */
function browserOpener(): readonly string[] {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env;
  if (BROWSER) return [BROWSER];
  // `start` would have cmd read the link.
  if (process.platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  const known = process.platform === 'darwin' ? ['open'] : ['wslview'];
  // Without a screen it would start a browser for terminals, which uses the link up.
  const all = [...known, ...(DISPLAY || WAYLAND_DISPLAY ? ['xdg-open'] : [])];
  return all.filter(isInPath).slice(0, 1);
}
