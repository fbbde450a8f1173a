// Plain processes find their volumes below $ORDINAL_ROOT, but manifests name the mount paths. So
// the paths in a container's arguments, variables and working directory are translated.
import type { ContainerConfig } from '../runtime.ts';

/** A container that mentions this variable handles its paths itself, so none is translated. */
const ROOT_VARIABLE = 'ORDINAL_ROOT';

/** Matches the delimiter before the start of a path in a command, script or list. */
const BEFORE = String.raw`(?<=^|[\s"'\`=:,;(<>|&{[])`;
const AFTER = String.raw`(?=$|[/\s"'\`:,;)<>|&}\]])`;
/**
 * Matches paths that are safe to insert into a command. Other characters would need quoting, whose
 * syntax depends on the unknown program.
 */
const PLAIN_PATH = /^[\w./@+-]+$/;

type Invocation = Pick<ContainerConfig, 'argv' | 'env' | 'mounts'> & {
  readonly workingDir?: string | undefined;
};

const escapePattern = (text: string) => text.replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);

/**
 * Prefixes the mount paths in `config` with `root`. Also used for other commands that run in the
 * container.
 */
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
