// `ordinal apply --wait`: prints what happens to the pods, and then where the members are found.
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { systemRandom } from '../../core/base/random.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { AppliedObject } from '../../tools/apply/apply-objects.ts';
import {
  awaitRollouts,
  hasRollout,
  isDatabase,
  type RolloutOutcome,
} from '../../tools/apply/await-rollouts.ts';
import { readMembers } from '../../tools/apply/read-members.ts';
import { durationText, explanationText } from '../../tools/explain/explanation-text.ts';
import type { ClusterEvent } from '../../tools/explain/plan/events/cluster-event.ts';
import { watch } from '../../tools/explain/watch.ts';
import type { WriteStep } from '../../tools/explain/written.ts';
import { kindAndNameOf } from '../../tools/lint/plan/object-names.ts';
import { eventLine } from '../explain/watch.ts';
import { textTable } from '../text-table.ts';
import { warn } from '../until-interrupted.ts';

interface Following {
  readonly cluster: OpenCluster;
  readonly manifests: readonly KubernetesObject[];
  readonly writeStep: WriteStep;
  readonly timeoutMs: number;
}

const write = (text: string) => void process.stdout.write(text);

/** Throws OrdinalError `ORD_ROLLOUT_FAILED` or `ORD_TIMEOUT`. */
export async function followApply(
  change: () => Promise<AppliedObject[]>,
  { cluster, manifests, writeStep, timeoutMs }: Following,
): Promise<void> {
  const { client } = cluster;
  const stopping = new AbortController();
  const { signal } = stopping;
  const placeOf = (one: KubernetesObject) => namespaceOf(one) || cluster.namespace;
  const workloads = manifests.filter(hasRollout);
  // The watches begin before the change, so that they miss no pod.
  const watches = await Promise.all(
    [...new Set(workloads.map(placeOf))].map((namespace) => {
      const own = workloads.filter((one) => placeOf(one) === namespace);
      return printEvents({ ...cluster, namespace }, own, signal);
    }),
  );
  let outcomes: RolloutOutcome[];
  try {
    const waiting = { client, clock: systemClock, signal, timeoutMs, writeStep };
    outcomes = await awaitRollouts(await change(), waiting);
  } finally {
    stopping.abort();
    await Promise.all(watches.map(({ ended }) => ended));
  }
  for (const outcome of outcomes) await printOutcome(cluster, outcome);
  assertFinished(outcomes, timeoutMs);
}

/** Resolves when the watch has begun. Without permission to watch, the rollout is still awaited. */
async function printEvents(
  { client, namespace }: OpenCluster,
  workloads: readonly KubernetesObject[],
  signal: AbortSignal,
) {
  const names = new Set([
    '',
    ...workloads.map((one) => `${one.kind}/${nameOf(one)}`),
    ...workloads.filter(isDatabase).map((one) => `OrdinalSet/${nameOf(one)}`),
  ]);
  const tell = (event: ClusterEvent, atMs: number) => {
    if (![event.object, ...event.owners].some((one) => names.has(one))) return;
    write(`${eventLine(event, atMs)}\n`);
  };
  let ended = Promise.resolve();
  await new Promise<unknown>((begun) => {
    const options = { clock: systemClock, random: systemRandom, signal, namespace, begun, tell };
    ended = watch(client, options).catch((error: unknown) => {
      begun(warn(terminalLine(`the pods are not shown: ${errorMessage(error)}`)));
    });
  });
  return { ended };
}

async function printOutcome({ client }: OpenCluster, { object, is, explanations }: RolloutOutcome) {
  write(
    is === 'complete'
      ? `\n${kindAndNameOf(object)} in ${namespaceOf(object)} is ready\n`
      : `\n${explanationText(explanations, systemClock.now())}`,
  );
  const members = is === 'complete' || is === 'held' ? await readMembers(client, object) : [];
  const rows = members.map(({ name, dnsName, claims }) => [
    name,
    dnsName ?? 'none (serviceName must name a headless Service)',
    claims.join(', ') || 'none',
  ]);
  if (rows.length > 0) write(textTable([['POD', 'DNS NAME', 'PVC'], ...rows]));
}

function assertFinished(outcomes: readonly RolloutOutcome[], timeoutMs: number): void {
  const labelsOf = (wanted: RolloutOutcome['is']) =>
    outcomes.flatMap(({ object, is }) => (is === wanted ? kindAndNameOf(object) : [])).join(', ');
  const [stuck, late] = [labelsOf('stuck'), labelsOf('late')];
  const action = 'all objects stay applied; see the explanation above';
  if (stuck !== '') {
    throw new OrdinalError('ORD_ROLLOUT_FAILED', `the rollout of ${stuck} is stuck`, { action });
  }
  if (late === '') return;
  const message = `the rollout of ${late} has not finished after ${durationText(timeoutMs)}`;
  throw new OrdinalError('ORD_TIMEOUT', message, { action: `${action}, or raise --timeout` });
}
