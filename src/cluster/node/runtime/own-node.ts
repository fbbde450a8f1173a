// Version managers (nvm, fnm, volta) keep Node.js in the user's home, which containers cannot see.
// A container that uses the host's programs gets the Node.js that runs Ordinal.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';

/**
 * The root of the Node.js installation that `program` belongs to. Undefined if one of `folders`
 * already has a `node` program, or if the directory is not a dedicated installation and would
 * expose other files.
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

/** This process's Node.js installation, unless `usualPath` has one. */
export function ownNodeJsFolder(usualPath: string): string | undefined {
  const surroundings = { folders: usualPath.split(':'), home: homedir() };
  known ??= { path: nodeInstallation(process.execPath, surroundings) };
  return known.path;
}
