// What the options of `ordinal up` mean for a cluster in a container.
import { statSync } from 'node:fs';
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quotedOrdinal, quoteForUserShell } from '../../../core/shell/printed-commands.ts';
import { differingOptions, optionArguments } from '../lifecycle/running-server.ts';
import type { UpOptions } from '../lifecycle/up-options.ts';
import type { ContainerRecord } from './container-record.ts';
import type { EngineCommand } from './engine.ts';
import { assertMountable, pathInContainer } from './run-arguments.ts';

export interface ContainerOptions extends UpOptions {
  readonly in?: EngineCommand;
  readonly baseImage?: string;
  /** The host folders to mount, or false for `--no-mount`. */
  readonly mount?: readonly string[] | false;
}

/** The specified mounts, or else those of the last `up`. Throws OrdinalError `ORD_MOUNT`. */
export function mountsOf({ mount }: ContainerOptions, last: ContainerRecord | undefined): string[] {
  const named = mount === false ? [] : (mount ?? last?.mounts ?? []);
  const mounts = [...new Set(named.map((path) => resolve(path)))].toSorted();
  for (const path of mounts) {
    assertMountable(path);
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) continue;
    const action = 'specify another directory with --mount, or use --no-mount';
    throw new OrdinalError('ORD_MOUNT', `cannot mount ${path}: the directory does not exist`, {
      action,
    });
  }
  return mounts;
}

/** Maps an absolute host path to its path in the container, or undefined if it is not mounted. */
export function mountedAt(path: string, mounts: readonly string[]): string | undefined {
  const isMounted = mounts
    .map((mount) => relative(mount, path))
    .some((way) => way.split(sep)[0] !== '..' && !isAbsolute(way));
  return isMounted ? pathInContainer(path) : undefined;
}

/** The arguments for the `up` in the container. Throws OrdinalError `ORD_IN_CONTAINER`. */
export function innerUpArguments(options: UpOptions, mounts: readonly string[]): string[] {
  if (options.hostAccess === 'none') {
    const message = '--host-access none is not supported for a cluster in a container';
    throw new OrdinalError('ORD_IN_CONTAINER', message, { action: 'use --host-access all' });
  }
  const inside = (path: string | undefined) => {
    const found = path === undefined ? undefined : mountedAt(path, mounts);
    if (path === undefined || found !== undefined) return found;
    const action = 'mount its directory with --mount';
    throw new OrdinalError(
      'ORD_IN_CONTAINER',
      `${path} is not mounted in the container of the cluster`,
      { action },
    );
  };
  const files = {
    auditLog: inside(options.auditLog),
    auditPolicyFile: inside(options.auditPolicyFile),
  };
  if (options.registries) {
    const message =
      'registries in a configuration file are not supported for a cluster in a container';
    throw new OrdinalError('ORD_IN_CONTAINER', message, {
      action: 'remove mirrors and configs from the file',
    });
  }
  const nodes = options.layout?.nodes.map((node) => ({
    ...node,
    mounts: node.mounts.map((mount) => ({ ...mount, hostPath: inside(mount.hostPath) })),
  }));
  const layout = nodes && { ...options.layout, nodes };
  return optionArguments({ ...options, ...files, layout, port: undefined });
}

/**
 * Throws OrdinalError `ORD_RUNNING` if the running container does not have the requested options.
 */
export function assertContainerHasOptions(
  record: ContainerRecord,
  options: ContainerOptions,
  place: readonly string[],
): void {
  const { given, baseImage } = options;
  const { nodes, dnsPort } = record.options as Pick<UpOptions, 'nodes' | 'dnsPort'>;
  const server = `https://127.0.0.1:${record.port}`;
  const running = { options: record.options, runtime: 'sandbox' as const, nodes, dnsPort, server };
  const mounts =
    record.mounts.map((path) => `--mount ${quoteForUserShell(path)}`).join(' ') || '--no-mount';
  const hasMounts =
    !given.has('mount') || isDeepStrictEqual(mountsOf(options, record), record.mounts);
  const hasBase = baseImage === undefined || baseImage === record.baseImage;
  const others = [
    ...differingOptions(running, { options: { ...options }, given }),
    ...(hasMounts ? [] : [mounts]),
    ...(hasBase ? [] : [`--base-image ${record.baseImage ?? '(the default)'}`]),
  ];
  if (others.length === 0) return;
  const message = `the cluster is already running (in ${record.engine}) with ${others.join(', ')}`;
  const action = `omit these options, or stop the cluster first: ${quotedOrdinal('down', ...place)}`;
  throw new OrdinalError('ORD_RUNNING', message, { action });
}
