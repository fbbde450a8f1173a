// The steps from which sequences are drawn. None waits for its consequences, so they overlap.
import { setTimeout as lasting } from 'node:timers/promises';
import type { Stage } from '../scenario.ts';
import type { Writer } from './writer.ts';

/** What a sequence needs of a database. */
export interface Database {
  readonly writer: Pick<Writer, 'untilWriting' | 'expectAllWrites'>;
  /** The pods that the last applied spec asks for. */
  members(): string[];
  scale(replicas: number): Promise<void>;
  /** A version whose name begins with `broken` crashes. The first one is `1`. */
  update(version: string): Promise<void>;
  growVolumes(): Promise<void>;
  killContainer(pod: string): Promise<unknown>;
  /** True when its status says that the last applied spec is in force. */
  isSettled(): boolean | Promise<boolean>;
  /** The pods that the database itself counts as its members. */
  voters(): Promise<string[]>;
  close(): void;
}

export interface StepContext<D extends Database = Database> extends Stage {
  readonly database: D;
  /** A random number, which chooses the step's target. */
  readonly pick: number;
  /** Lets the sequence continue. Faults of nodes take turns, also with those of other sequences. */
  readonly inBackground: (fault: () => Promise<unknown>) => void;
  /** For a backup or a restore, which rightly fails on a lost node. */
  readonly betweenFaults: (action: () => Promise<unknown>) => Promise<unknown>;
}

export type Steps<D extends Database = Database> = Readonly<
  Record<string, (context: StepContext<D>) => Promise<unknown> | void>
>;

/** Longer than the node controller waits before it gives a node up. */
const LOST_MS = 55_000;

function pickedPod({ database, pick }: StepContext): string {
  const members = database.members();
  return members[pick % members.length]!;
}

const pickedNode = (context: StepContext) =>
  context.namespace.pod(pickedPod(context))?.spec?.nodeName ?? context.cluster.nodes[1]!;

export const edits: Steps = {
  scale: ({ database, pick }) =>
    database.scale(database.members().length === 3 ? 4 + (pick % 2) : 3),
  'good-update': ({ database, pick }) => database.update(`good-${pick}`),
  'broken-update': ({ database, pick }) => database.update(`broken-${pick}`),
  revert: ({ database }) => database.update('1'),
  'grow-volumes': ({ database }) => database.growVolumes(),
};

export const accidents: Steps = {
  // The container may be down already.
  'restart-container': (context) =>
    context.database.killContainer(pickedPod(context)).catch(() => {}),
  'delete-pod': (context) =>
    context.namespace.kubectl(
      'delete',
      'pod',
      pickedPod(context),
      '--wait=false',
      '--ignore-not-found',
    ),
  'kill-controller': ({ cluster }) =>
    cluster.api.kubectl([
      'delete',
      'pods',
      '--all',
      '-n',
      'ordinal-system',
      '--grace-period=0',
      '--force',
    ]),
  drain: (context) =>
    context.inBackground(async () => {
      const { api } = context.cluster;
      const node = pickedNode(context);
      try {
        await api.kubectl(['drain', node, '--delete-emptydir-data', '--timeout=25s']);
      } catch (error) {
        // A PodDisruptionBudget may rightly hold the drain up, but two of them must never abort it.
        const text = String(error).replace('--timeout', '');
        if (text.includes('more than one') || !/timeout|deadline/.test(text)) throw error;
      } finally {
        await api.kubectl(['uncordon', node]);
      }
    }),
  'lose-node': (context) =>
    context.inBackground(async () => {
      const { cluster } = context;
      const node = pickedNode(context);
      await cluster.cut(node);
      await lasting(LOST_MS);
      await cluster.heal(node);
      await cluster.api.kubectl([
        'wait',
        '--for=condition=Ready',
        '--timeout=180s',
        `node/${node}`,
      ]);
    }),
};
