// Plain processes find their volumes below $ORDINAL_ROOT, but manifests name the mount paths. So
// the paths in a container's arguments, variables and working directory are translated.
import {
  mountPathPattern,
  ROOT_VARIABLE,
} from '../../../../core/api/core/volume/mount-path-pattern.ts';
import type { ContainerConfig } from '../runtime.ts';

/**
 * Matches paths that are safe to insert into a command. Other characters would need quoting, whose
 * syntax depends on the unknown program.
 */
const PLAIN_PATH = /^[\w./@+-]+$/;

type Invocation = Pick<ContainerConfig, 'argv' | 'env' | 'mounts'> & {
  readonly workingDir?: string | undefined;
};

/**
 * Prefixes the mount paths in `config` with `root`. Also used for other commands that run in the
 * container.
 */
export function withVolumePaths<Config extends Invocation>(config: Config, root: string): Config {
  const { argv, env, workingDir, mounts } = config;
  const texts = [...argv, ...env.map(({ value }) => value)];
  const isOwnWork = texts.some((text) => text.includes(ROOT_VARIABLE));
  const pattern = mountPathPattern(mounts.map(({ containerPath }) => containerPath));
  if (isOwnWork || !pattern || !PLAIN_PATH.test(root)) return config;
  const translate = (text: string) => text.replace(pattern, (path) => `${root}${path}`);
  return {
    ...config,
    argv: argv.map(translate),
    env: env.map(({ name, value }) => ({ name, value: translate(value) })),
    ...(workingDir === undefined ? {} : { workingDir: translate(workingDir) }),
  };
}
