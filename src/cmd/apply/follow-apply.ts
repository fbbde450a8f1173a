// `ordinal apply --wait`: prints what happens to the pods, and then where the members are found.
import { canProvideResolver } from '../../cluster/host/resolver/provide-resolver.ts';
import { findNssWrapper } from '../../cluster/node/runtime/process/resolver-variables.ts';
import type { DaemonSet, Deployment } from '../../core/api/generated/types.ts';
import { humanDuration } from '../../core/api/meta/duration.ts';
import { nameOf, namespaceOf, uidOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { isStoppedObject } from '../../core/api/ordinal/stopped-objects.ts';
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { textTable } from '../../core/base/pure/text-table.ts';
import { systemRandom } from '../../core/base/random.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import { columnsOf } from '../../core/base/wrap-text.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { AppliedObject } from '../../tools/apply/apply-objects.ts';
import { awaitRollouts, type RolloutOutcome } from '../../tools/apply/await-rollouts.ts';
import { hasRollout, isDatabase, mayRunPods } from '../../tools/apply/plan/workload-kinds.ts';
import { readMembers, type AppliedMember } from '../../tools/apply/read-members.ts';
import { explanationText, noteLine } from '../../tools/explain/explanation-text.ts';
import type { ClusterEvent } from '../../tools/explain/plan/events/cluster-event.ts';
import { watch } from '../../tools/explain/watch.ts';
import type { Explanation, WriteStep } from '../../tools/explain/written.ts';
import { kindAndNameOf } from '../../tools/lint/plan/object-names.ts';
import { eventLine } from '../explain/watch.ts';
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
  const placeOf = (object: KubernetesObject) => namespaceOf(object) || cluster.namespace;
  const workloads = manifests.filter(hasRollout);
  // The watches begin before the change, so that they miss no pod.
  const watches = await Promise.all(
    [...new Set(workloads.map(placeOf))].map((namespace) => {
      const own = workloads.filter((object) => placeOf(object) === namespace);
      return printEvents({ ...cluster, namespace }, own, signal);
    }),
  );
  const onCause = (explanations: readonly Explanation[]) =>
    write(
      `\n${explanationText(explanations, systemClock.now(), columnsOf(process.stdout))}This may pass, so the wait continues for up to ${humanDuration(timeoutMs)} in all. Ctrl-C ends it, and the objects stay applied.\n\n`,
    );
  let applied: AppliedObject[];
  let outcomes: RolloutOutcome[];
  try {
    const waiting = { client, clock: systemClock, signal, timeoutMs, writeStep, onCause };
    applied = await change();
    outcomes = await awaitRollouts(applied, waiting);
  } finally {
    stopping.abort();
    await Promise.all(watches.map(({ ended }) => ended));
  }
  for (const outcome of outcomes) await printOutcome(cluster, outcome);
  const awaited = new Set(outcomes.map(({ object }) => uidOf(object)));
  const others = applied
    .map(({ object }) => object)
    .filter((object) => mayRunPods(object) && !awaited.has(uidOf(object)));
  if (others.length > 0)
    write(`\n${terminalLine(`--wait did not wait for ${others.map(kindAndNameOf).join(', ')}`)}\n`);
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
    ...workloads.map((object) => `${object.kind}/${nameOf(object)}`),
    ...workloads.filter(isDatabase).map((object) => `OrdinalSet/${nameOf(object)}`),
  ]);
  const tell = (event: ClusterEvent, atMs: number) => {
    if (![event.object, ...event.owners].some((name) => names.has(name))) return;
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
  if (is !== 'complete')
    write(`\n${explanationText(explanations, systemClock.now(), columnsOf(process.stdout))}`);
  if (is === 'stuck' || is === 'late') return;
  const label = `${kindAndNameOf(object)} in ${namespaceOf(object)}`;
  const { readyReplicas, numberReady } =
    (object as DaemonSet & Pick<Deployment, 'status'>).status ?? {};
  if (isStoppedObject(object) && is === 'complete') write(`\n${label} is stopped\n`);
  else if (!isDatabase(object) && !(readyReplicas ?? numberReady)) {
    const cause = object.kind === 'DaemonSet' ? 'it fits no node' : 'it is scaled to zero';
    write(`\n${label} has no ready pod${is === 'complete' ? `, because ${cause}` : ''}\n`);
  } else if (is === 'complete') write(`\n${label} is ready\n`);
  write(membersText(await readMembers(client, object)));
  if (is !== 'complete') return;
  for (const note of explanations.flatMap(({ notes = [] }) => notes))
    write(`${terminalLine(noteLine(note))}\n`);
}

const WITHOUT_RESOLVER =
  'note: the pods run as plain processes, where programs cannot resolve their DNS names. Only ' +
  '`getent hosts POD.SERVICE` can, in a pod or under `ordinal run`. To change that, install a ' +
  'C compiler such as gcc, and restart the cluster and the pods.\n';

function membersText(members: readonly AppliedMember[]): string {
  if (members.length === 0) return '';
  const arePlain = members.some(({ loopbackAddress }) => loopbackAddress !== undefined);
  // Only their own machine reaches such pods, so its library counts.
  const lackNames = arePlain && findNssWrapper() === undefined && !canProvideResolver();
  const rows = members.map(({ name, loopbackAddress, dnsName, claims }) => [
    name,
    loopbackAddress ?? dnsName ?? 'none (serviceName must name a headless Service)',
    claims.join(', ') || 'none',
  ]);
  const table = textTable([['POD', arePlain ? 'ADDRESS' : 'DNS NAME', 'PVC'], ...rows]);
  return lackNames ? table + WITHOUT_RESOLVER : table;
}

function assertFinished(outcomes: readonly RolloutOutcome[], timeoutMs: number): void {
  const labelsOf = (wanted: RolloutOutcome['is']) =>
    outcomes.flatMap(({ object, is }) => (is === wanted ? kindAndNameOf(object) : [])).join(', ');
  const stuck = labelsOf('stuck');
  const late = labelsOf('late');
  const action = 'all objects stay applied; see the explanation above';
  if (stuck !== '') {
    throw new OrdinalError('ORD_ROLLOUT_FAILED', `the rollout of ${stuck} is stuck`, { action });
  }
  if (late === '') return;
  const message = `the rollout of ${late} has not finished after ${humanDuration(timeoutMs)}`;
  throw new OrdinalError('ORD_TIMEOUT', message, { action: `${action}, or raise --timeout` });
}
