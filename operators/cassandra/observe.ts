// Collects the facts about a Cassandra from the caches, its ConfigMap and its pods.
import {
  BlockedError,
  isPodReady,
  isTerminating,
  needsAction,
  outputInPod,
  persistentVolumeClaims,
  pods,
  withCrashLogs,
  type KubernetesObject,
  type ReconcileContext,
} from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { awaitsHostId, newLedger, type RingLedger } from './ledger.ts';
import {
  claimName,
  nameOf,
  namespaceOf,
  nodesInJoinOrder,
  OWNER_LABEL,
  podName,
  purgeCommand,
  rackOf,
} from './names.ts';
import { parseReport, type NodeReport } from './node-output.ts';
import { SCRIPT_COMMAND } from './node-script.ts';
import type { ObservedRing } from './observed-ring.ts';

export interface CassandraContext extends ReconcileContext<Cassandra> {
  readonly cassandra: Cassandra;
  /** The cluster assigns the user and group IDs of pods. */
  readonly openshift: boolean;
}

/** Long enough for a JVM to start on a busy machine. */
const COMMAND_TIMEOUT_MS = 120_000;
/** A pod on an unreachable machine must not hold up the others for long. */
const REPORT_TIMEOUT_MS = 15_000;
/** The maximum of `spec.nodes`. */
const MAX_NODES = 999;

/** Runs `work` against the pod of a node, with a signal that ends it when the time is up. */
export async function inPodOf<T>(
  { cassandra, clock, signal: stopping }: CassandraContext,
  { node, timeoutMs = COMMAND_TIMEOUT_MS }: { node: string; timeoutMs?: number },
  work: (target: { namespace: string; pod: string; signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  const pod = podName(cassandra, node);
  const deadline = new AbortController();
  const timer = clock.schedule(timeoutMs, () =>
    deadline.abort(new Error(`${pod} has not answered within ${timeoutMs / 1000}s`)),
  );
  const signal = AbortSignal.any([stopping, deadline.signal]);
  try {
    return await work({ namespace: namespaceOf(cassandra), pod, signal });
  } finally {
    timer.cancel();
  }
}

/** Runs a function of the node script, or a program in the script's environment. */
export function runScript(
  context: CassandraContext,
  place: { node: string; timeoutMs?: number },
  ...args: string[]
): Promise<string> {
  const command = [...SCRIPT_COMMAND, ...args];
  return inPodOf(context, place, (target) =>
    outputInPod(context.connection, { ...target, container: 'cassandra', command }),
  );
}

export async function podsAndClaims({
  cassandra,
  cached,
  client,
}: CassandraContext): Promise<Pick<ObservedRing, 'pods' | 'claims'>> {
  const namespace = namespaceOf(cassandra);
  const byNode = <T extends KubernetesObject>(objects: readonly T[], prefix: string) => {
    const own = objects.filter(
      ({ metadata }) =>
        metadata.labels?.[OWNER_LABEL] === nameOf(cassandra) && metadata.name?.startsWith(prefix),
    );
    return new Map(own.map((object) => [object.metadata.name?.slice(prefix.length) ?? '', object]));
  };
  const ownPods = [...byNode(cached(pods).list(namespace), podName(cassandra, ''))].map(
    async ([node, pod]) => [node, await withCrashLogs(client, pod)] as const,
  );
  return {
    pods: new Map(await Promise.all(ownPods)),
    claims: byNode(cached(persistentVolumeClaims).list(namespace), claimName(cassandra, '')),
  };
}

export function hasVolume(claims: ObservedRing['claims'], node: string): boolean {
  const claim = claims.get(node);
  return claim !== undefined && !isTerminating(claim) && claim.status?.phase !== 'Pending';
}

/** Without a stored ledger, the nodes that have a volume are taken to be the ring. */
export function readLedger(
  cassandra: Cassandra,
  claims: ObservedRing['claims'],
  stored?: string,
): RingLedger {
  const { racks } = cassandra.spec;
  if (stored === undefined) {
    const nodes = nodesInJoinOrder(racks, MAX_NODES).filter((node) => hasVolume(claims, node));
    return newLedger(nameOf(cassandra), nodes);
  }
  const ledger = JSON.parse(stored) as RingLedger;
  const storedRacks = [...new Set(Object.keys(ledger.members).map(rackOf))];
  if (storedRacks.every((rack) => racks.includes(rack))) return ledger;
  const message =
    `The data of an earlier Cassandra of this name have the racks ${storedRacks.join(', ')}. ` +
    'Delete this Cassandra and create it with those racks, or delete the data as well: ' +
    purgeCommand(cassandra);
  throw new BlockedError(needsAction('ForeignVolume', message));
}

/**
 * Collects a report from each running node. A node that does not answer is left out, and the
 * planner uses the status of its pod to explain the problem. If that shows none, an event does.
 */
export async function readReports(
  context: CassandraContext,
  ledger: RingLedger,
  podsByNode: ObservedRing['pods'],
) {
  const reports = new Map<string, NodeReport>();
  const reads = Object.entries(ledger.members).map(async ([node, member]) => {
    const pod = podsByNode.get(node);
    if (pod?.status?.phase !== 'Running') return;
    // Only the report that finds out the host ID starts a JVM.
    const timeoutMs = awaitsHostId(member) ? COMMAND_TIMEOUT_MS : REPORT_TIMEOUT_MS;
    const readiness = isPodReady(pod) ? 'ready' : 'unready';
    try {
      reports.set(
        node,
        parseReport(await runScript(context, { node, timeoutMs }, 'report', readiness)),
      );
    } catch (error) {
      if (!isPodReady(pod) || isTerminating(pod) || context.signal.aborted) return;
      const message = `${podName(context.cassandra, node)} is ready, but has not reported its state: ${(error as Error).message}`;
      context.recorder.event(context.cassandra, 'Warning', { reason: 'NoReport', message });
    }
  });
  await Promise.all(reads);
  return reports;
}
