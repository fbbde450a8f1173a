// What the options of `ordinal up` mean for a cluster in a container.
import { statSync } from 'node:fs';
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { OrdinalError } from '../../base/errors.ts';
import type { ContainerRecord } from '../../host/container/container-record.ts';
import type { EngineCommand } from '../../host/container/engine.ts';
import { assertMountable, pathInContainer } from '../../host/container/run-arguments.ts';
import { ordinalCommand, word } from '../pasteable.ts';
import { differences, optionWords } from '../server/running-server.ts';
import type { UpOptions } from '../server/up.ts';

export interface ContainerOptions extends UpOptions {
  readonly in?: EngineCommand;
  readonly baseImage?: string;
  /** False: `--no-mount`. */
  readonly mount?: readonly string[] | false;
}

/** Those that were given, else those of the last time. Throws OrdinalError `ORD_MOUNT`. */
export function mountsOf({ mount }: ContainerOptions, last: ContainerRecord | undefined): string[] {
  const named = mount === false ? [] : (mount ?? last?.mounts ?? []);
  const mounts = [...new Set(named.map((path) => resolve(path)))].toSorted();
  for (const path of mounts) {
    assertMountable(path);
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) continue;
    const action = 'name another with --mount, or none with --no-mount';
    throw new OrdinalError('ORD_MOUNT', `there is no folder ${path} to mount`, { action });
  }
  return mounts;
}

/** Where the container has this absolute path; undefined: nowhere. */
export function mountedAt(path: string, mounts: readonly string[]): string | undefined {
  const isMounted = mounts
    .map((mount) => relative(mount, path))
    .some((way) => way.split(sep)[0] !== '..' && !isAbsolute(way));
  return isMounted ? pathInContainer(path) : undefined;
}

/** For the `up` in the container. Throws OrdinalError `ORD_IN_CONTAINER`. */
export function innerWords(options: UpOptions, mounts: readonly string[]): string[] {
  if (options.hostAccess === 'none') {
    const message = "--host-access none can't close the machine around a container";
    throw new OrdinalError('ORD_IN_CONTAINER', message, { action: 'use --host-access all' });
  }
  const inside = (path: string | undefined) => {
    const found = path === undefined ? undefined : mountedAt(path, mounts);
    if (path === undefined || found !== undefined) return found;
    const action = 'add --mount with its folder';
    throw new OrdinalError('ORD_IN_CONTAINER', `the container does not see ${path}`, { action });
  };
  const files = {
    auditLog: inside(options.auditLog),
    auditPolicyFile: inside(options.auditPolicyFile),
  };
  if (options.registries) {
    const message = "the registries of a configuration do not reach a cluster's container";
    throw new OrdinalError('ORD_IN_CONTAINER', message, {
      action: 'leave out mirrors and configs',
    });
  }
  const nodes = options.layout?.nodes.map((node) => ({
    ...node,
    mounts: node.mounts.map((mount) => ({ ...mount, hostPath: inside(mount.hostPath) })),
  }));
  const layout = nodes && { ...options.layout, nodes };
  return optionWords({ ...options, ...files, layout, port: undefined });
}

/** Throws OrdinalError `ORD_RUNNING` if the container is not the one that was asked for. */
export function assertContainerFits(
  record: ContainerRecord,
  options: ContainerOptions,
  place: readonly string[],
): void {
  const { given, baseImage } = options;
  const { nodes, dnsPort } = record.options as Pick<UpOptions, 'nodes' | 'dnsPort'>;
  const server = `https://127.0.0.1:${record.port}`;
  const running = { options: record.options, runtime: 'sandbox' as const, nodes, dnsPort, server };
  const mounts = record.mounts.map((path) => `--mount ${word(path)}`).join(' ') || '--no-mount';
  const hasMounts =
    !given.has('mount') || isDeepStrictEqual(mountsOf(options, record), record.mounts);
  const hasBase = baseImage === undefined || baseImage === record.baseImage;
  const others = [
    ...differences(running, { options: { ...options }, given }),
    ...(hasMounts ? [] : [mounts]),
    ...(hasBase ? [] : [`--base-image ${record.baseImage ?? '(the usual)'}`]),
  ];
  if (others.length === 0) return;
  const message = `a server runs already (in ${record.engine}), with ${others.join(', ')}`;
  const action = `leave these options out, or end it first: ${ordinalCommand('down', ...place)}`;
  throw new OrdinalError('ORD_RUNNING', message, { action });
}
