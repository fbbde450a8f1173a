// A container's environment: the variables of the pod spec plus the runtime's defaults.
import { ownNodeJsFolder } from './own-node.ts';
import type { ContainerConfig } from './runtime.ts';

/** Where programs are looked for when the container sets no PATH. */
const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/**
 * The container's complete environment, as `NAME=value`. It consists of the container's own
 * variables, the usual defaults (PATH, HOME, TERM) and the variables in `added`. The container's
 * own values take precedence. `passwd` is the container's passwd file.
 */
export function environmentOf(
  config: ContainerConfig,
  { passwd, added = {} }: { passwd: string; added?: Readonly<Record<string, string>> },
): string[] {
  const variables = {
    PATH: usualPath(config),
    HOME: homeDirectory(passwd, config.user.uid),
    ...(config.tty ? { TERM: 'xterm' } : {}),
    ...added,
    ...Object.fromEntries(config.env.map(({ name, value }) => [name, value])),
  };
  return Object.entries(variables).map(([name, value]) => `${name}=${value}`);
}

function usualPath({ layers }: ContainerConfig): string {
  const node = layers === undefined ? hostNodeJsFolder() : undefined;
  return node === undefined ? DEFAULT_PATH : `${DEFAULT_PATH}:${node}/bin`;
}

/** The host's Node.js installation, if it is not on the default PATH. */
export function hostNodeJsFolder(): string | undefined {
  return ownNodeJsFolder(DEFAULT_PATH);
}

/** The PATH that the container's programs have. */
export function searchPath(config: ContainerConfig): string {
  return config.env.findLast(({ name }) => name === 'PATH')?.value ?? usualPath(config);
}

/** Home directory that a passwd file gives `uid`, `/` if none. */
export function homeDirectory(passwd: string, uid: number): string {
  const entry = passwd.split('\n').find((line) => line.split(':')[2] === `${uid}`);
  return entry?.split(':')[5] || '/';
}
