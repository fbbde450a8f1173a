// Plain processes find their volumes below $ORDINAL_ROOT, but manifests name the mount paths. So
// the paths in a container's arguments, variables and working directory are translated.
import type { ContainerConfig } from '../runtime.ts';

/** Whoever writes it does the work himself. */
const ROOT_VARIABLE = 'ORDINAL_ROOT';

/** In front of a path that begins there, in any shell, script or list. */
const BEFORE = String.raw`(?<=^|[\s"'\`=:,;(<>|&{[])`;
const AFTER = String.raw`(?=$|[/\s"'\`:,;)<>|&}\]])`;
/** A path with other characters would need quotes, and nobody knows whose. */
const PLAIN_PATH = /^[\w./@+-]+$/;

type Invocation = Pick<ContainerConfig, 'argv' | 'env' | 'mounts'> & {
  readonly workingDir?: string | undefined;
};

const escapePattern = (text: string) => text.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);

/** `argv` may be that of a further program of the container. */
export function withVolumePaths<Config extends Invocation>(config: Config, root: string): Config {
  const { argv, env, workingDir, mounts } = config;
  const texts = [...argv, ...env.map(({ value }) => value)];
  const isOwnWork = texts.some((text) => text.includes(ROOT_VARIABLE));
  const paths = mounts.map(({ containerPath }) => containerPath.replace(/\/+$/, ''));
  const known = paths.filter((path) => path !== '').map(escapePattern);
  if (isOwnWork || known.length === 0 || !PLAIN_PATH.test(root)) return config;
  const pattern = new RegExp(`${BEFORE}(?:${known.join('|')})${AFTER}`, 'g');
  const translate = (text: string) => text.replace(pattern, (path) => `${root}${path}`);
  return {
    ...config,
    argv: argv.map(translate),
    env: env.map(({ name, value }) => ({ name, value: translate(value) })),
    ...(workingDir === undefined ? {} : { workingDir: translate(workingDir) }),
  };
}
