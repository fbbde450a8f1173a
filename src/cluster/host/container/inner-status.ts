// Asks the server in a cluster's container for its status.
import { OrdinalError } from '../../../core/base/errors.ts';
import type { ListedLink } from '../../multicluster/link/list-links.ts';
import type { ServerRecord } from '../directory/server-record.ts';
import type { ContainerRecord } from './container-record.ts';
import { execArguments } from './container-state.ts';
import { tryEngineCommand, type ContainerEngine } from './engine.ts';

export interface ClusterObjectCounts {
  readonly nodes: number;
  readonly statefulSets: number;
  readonly pods: number;
  /** Whether volumes are limited to the size of their PVCs. */
  readonly volumeSizes: boolean;
  /** The disk under the data directory is full. */
  readonly isDiskFull?: true;
  readonly broken: readonly string[];
  readonly links?: readonly ListedLink[];
}

export type StatusInContainer = { readonly running: boolean } & Partial<
  ClusterObjectCounts &
    Pick<ServerRecord, 'runtime' | 'version'> & { pid: number; stopping: unknown }
>;

/** Throws OrdinalError `ORD_CONTAINER`. */
export async function readStatusInContainer(
  engine: ContainerEngine,
  record: ContainerRecord,
): Promise<StatusInContainer> {
  const { stdout, stderr } = await tryEngineCommand(
    engine,
    execArguments(record, ['status', '--output=json']),
  );
  if (stdout.startsWith('{')) return JSON.parse(stdout) as StatusInContainer;
  throw new OrdinalError(
    'ORD_CONTAINER',
    `the container of the cluster does not respond: ${stderr.trim()}`,
  );
}
