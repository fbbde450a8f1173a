// Version managers (nvm, fnm, volta) keep Node.js in the user's home, which containers do not see,
// and in no PATH but the user's. A container with the machine's programs gets the one that runs us.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

/**
 * The folder of the Node.js installation at `program`, with `bin/node` in it; undefined where
 * `folders` have a node, or it is no installation of its own: others' files must not come with it.
 */
export function nodeInstallation(
  program: string,
  { folders, home }: { folders: readonly string[]; home: string },
): string | undefined {
  const top = dirname(dirname(program));
  const isOwn = existsSync(join(top, 'lib/node_modules/npm')) && !`${home}/`.startsWith(`${top}/`);
  const isKnown = folders.some((folder) => existsSync(join(folder, 'node')));
  return isOwn && !isKnown ? top : undefined;
}

let known: { readonly path: string | undefined } | undefined;

/** That of this process, beside the usual folders of programs. */
export function ownNode(usualPath: string): string | undefined {
  const surroundings = { folders: usualPath.split(':'), home: homedir() };
  known ??= { path: nodeInstallation(process.execPath, surroundings) };
  return known.path;
}
