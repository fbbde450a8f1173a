// `ordinal move`: prints each step, and what is left behind.
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { programPath } from '../../cluster/host/program-path.ts';
import { formatBytes } from '../../core/api/meta/byte-size.ts';
import { helmReleaseOf } from '../../core/api/meta/helm-release.ts';
import { isGroup } from '../../core/api/ordinal/move-group.ts';
import { systemClock } from '../../core/base/clock.ts';
import type { Confirm } from '../../core/base/consent.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { withoutRepeats } from '../../core/base/pure/warning.ts';
import { nameSuffix, systemRandom } from '../../core/base/random.ts';
import type { KubeconfigConnection } from '../../core/client/connection/kubeconfig.ts';
import type { ClusterOptions, OpenCluster } from '../../core/client/open-cluster.ts';
import { clusterArguments, commandWriter } from '../../core/shell/command-writer.ts';
import { findSchedules } from '../../tools/audit/find-schedules.ts';
import {
  isSetName,
  parseNonSetSubject,
  readSetName,
  type SetName,
} from '../../tools/backup/objects/set-name.ts';
import { readGroupResult } from '../../tools/move/group/group-result.ts';
import { helperPodOperations } from '../../tools/move/helper-pod-operations.ts';
import type { MoveEvent } from '../../tools/move/move-options.ts';
import { moveRelease, type ReleaseMoveOptions } from '../../tools/move/move-release.ts';
import type { MoveRequest } from '../../tools/move/move-state.ts';
import { move } from '../../tools/move/move.ts';
import { forecastOf } from '../../tools/move/plan/forecast.ts';
import { operatedMoveAdvice } from '../../tools/move/plan/operated-recipe.ts';
import type { MoveSettings } from '../../tools/move/plan/pre-move-state.ts';
import { workloadsBeside } from '../../tools/move/plan/release-parts.ts';
import type { PodOperations } from '../../tools/move/pod-operations.ts';
import { preview, previewRelease } from '../../tools/move/preview.ts';
import { readWorkloads } from '../../tools/move/read-workloads.ts';
import { withRequestTimeout } from '../../tools/move/request-timeout.ts';
import { readSideView, type MoveCluster } from '../../tools/move/site.ts';
import { contextText } from '../chosen-cluster.ts';
import { userConfirmation } from '../confirm.ts';
import { claimUsagesOf, readNodeSummaries } from '../df.ts';
import { printStartMessage } from '../first-line.ts';
import { printFitted } from '../print-untrusted.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';
import { ASSUMED_BYTES_PER_SECOND, eventText, planText } from './move-text.ts';
import { finishedMoveText, type ClusterAccess } from './result-text.ts';

export interface MoveCommandOptions extends ClusterOptions {
  readonly to: string;
  readonly otherKubeconfig?: string;
  readonly dryRun?: boolean;
  readonly back?: boolean;
  readonly atOnce?: boolean;
  readonly oneByOne?: boolean;
  readonly storageClass?: string;
  readonly allowDifferentConfig?: boolean;
  readonly image?: string;
  readonly timeout: number;
}

const PROGRESS_MS = 30_000;
const PROGRESS_BYTES_MIN = 10_000_000;

const print = (text: string) => void process.stdout.write(text);

export async function moveSet(words: string, options: MoveCommandOptions): Promise<void> {
  const { otherKubeconfig: kubeconfig = options.kubeconfig, image } = options;
  const silence = new AbortController();
  const open = (which: ClusterOptions, name: string) => {
    const cluster = openCluster(which);
    const onSilence = (error: Error) => silence.abort(error);
    const patience = { name, clock: systemClock, timeoutMs: options.timeout, onSilence };
    return { ...cluster, client: withRequestTimeout(cluster.client, patience) };
  };
  const here = open(options, options.context ?? 'this cluster');
  const other = { context: options.to, ...(kubeconfig ? { kubeconfig } : {}) };
  const there = open(other, options.to);
  if (!options.dryRun) {
    const [from, to] = options.back ? [there, here] : [here, there];
    printStartMessage(`moving ${words} from ${contextText(from)} to ${contextText(to)}`);
  }
  const name = await readMovedSet(words, here);
  const { context } = here.connection as KubeconfigConnection;
  const first: MoveCluster = { name: context ?? 'this cluster', client: here.client };
  // Two kubeconfig files may use the same context name.
  const second: MoveCluster = {
    name: options.to === context ? `the other ${context}` : options.to,
    client: there.client,
    commandOptions: clusterArguments(other),
  };
  const isBack = options.back === true;
  const [from, to] = isBack ? [second, first] : [first, second];
  const request = { from, to, name, isBack, moveOptions: routeOptionsOf(options) };
  const settings = settingsOf(options);
  let passed = 0;
  const onPassed = (bytes: number) => void (passed += bytes);
  const warnOnce = withoutRepeats(warn);
  const signal = AbortSignal.any([untilInterrupted(), silence.signal]);
  const work = { signal, warn: warnOnce, image, timeoutMs: options.timeout };
  const agent = readFileSync(programPath('move-agent'));
  const clusterOf = (site: MoveCluster) => (site === first ? here : there);
  const operationsOf = (set: SetName, until = signal) =>
    helperPodOperations({ ...work, signal: until, clusterOf, set, agent, onPassed });
  if (options.dryRun)
    return printFitted(
      commandWriter(options).message(await planOf(request, settings, operationsOf)),
    );

  // This interval also keeps the process alive, which timers of the system clock do not.
  setInterval(() => {
    if (passed >= PROGRESS_BYTES_MIN) print(`  ${formatBytes(passed)} so far, compressed\n`);
  }, PROGRESS_MS);
  const tell = (event: MoveEvent) => {
    passed = 0;
    print(eventText(event));
  };
  const mover = `${hostname()}-${process.pid}-${nameSuffix(systemRandom)}`;
  const driving = { confirm: confirmationOnce(signal), clock: systemClock, mover, tell };
  // The printed commands name their context, because the current context may have the live set, now
  // or by the time the user pastes them.
  const own = { ...options, ...(context && { context }) };
  const access = isBack ? { from: other, to: own } : { from: own, to: other };
  await carryOut(request, { ...work, ...settings, ...driving, operationsOf }, access);
}

async function carryOut(request: MoveRequest, options: ReleaseMoveOptions, access: ClusterAccess) {
  const { from, name } = request;
  const operations = options.operationsOf(name, options.signal);
  const alone = async () => {
    const arrival = await move(request, { ...options, operations });
    return { sets: [arrival], losses: arrival.losses ?? [] };
  };
  const { sets, losses } = isSetName(name) ? await alone() : await moveRelease(request, options);
  const parts = sets.flatMap((one) => (one.type === 'arrived' ? one : []));
  const arrivals = parts.filter(({ set }) => !isGroup(set));
  const left = arrivals.flatMap((arrival) => arrival.left ?? []);
  const group = arrivals.length < parts.length ? await readGroupResult(request) : undefined;
  const arrived = [...(group?.arrived ?? []), ...arrivals.map(({ set }) => set)];
  const example = left[0] ?? group?.left.find(helmReleaseOf);
  const result = {
    arrived,
    left: await Promise.all(left.map((set) => readSideView(from, set))),
    group,
    schedules: await findSchedules(from.client, arrived),
    beside: example ? workloadsBeside(example, await readWorkloads(from, name.namespace)) : [],
  };
  print(finishedMoveText(request, result, access));
  if (losses.length > 0) throw lossOf(losses);
}

async function readMovedSet(words: string, cluster: OpenCluster): Promise<SetName> {
  const subject = parseNonSetSubject(words, cluster.namespace);
  if (subject?.kind === 'Helm release' || subject?.kind === 'Deployment') return subject;
  const name = await readSetName(words, cluster).catch((error: unknown) => {
    if (!(error instanceof OrdinalError) || error.code !== 'ORD_BACKUP_WHAT') throw error;
  });
  if (name && !name.custom) return name;
  throw new OrdinalError(
    'ORD_MOVE_REFUSED',
    `"${words}" is not a StatefulSet, an OrdinalSet, a Deployment or a Helm release`,
    {
      action: name
        ? operatedMoveAdvice(name.kind, name.custom?.group)
        : 'specify one as sts/web, oset/web, deploy/web or release/shop',
    },
  );
}

const routeOptionsOf = ({ to, otherKubeconfig, back }: MoveCommandOptions) => [
  `--to=${to}`,
  ...(otherKubeconfig ? ['--other-kubeconfig', otherKubeconfig] : []),
  ...(back ? ['--back'] : []),
];

const settingsOf = (options: MoveCommandOptions): MoveSettings => ({
  isAtOnce: options.oneByOne ? false : options.atOnce,
  storageClass: options.storageClass,
  allowsDifferentConfig: options.allowDifferentConfig,
});

/** A move looks at both clusters again after a conflict, but does not repeat its question. */
function confirmationOnce(signal: AbortSignal): Confirm | undefined {
  const ask = userConfirmation(signal);
  if (!ask) return undefined;
  const answers = new Map<string, boolean>();
  return async (question, reasons) => {
    const answer = answers.get(question) ?? (await ask(question, reasons));
    answers.set(question, answer);
    return answer;
  };
}

function lossOf(losses: readonly string[]): OrdinalError {
  const message = `the move is over, but data may have been lost: ${losses.join('; ')}`;
  const action = 'check the data of these members before you delete anything in the old cluster';
  return new OrdinalError('ORD_MOVE_LOSS', message, { action });
}

async function planOf(
  request: MoveRequest,
  settings: MoveSettings,
  operationsOf: (set: SetName) => PodOperations,
): Promise<string> {
  const { name, from, to } = request;
  const alone = async () => {
    const seen = await preview(request, settings, operationsOf(name));
    return { previews: seen ? [seen] : [], skipped: [], remarks: [] };
  };
  const plan = isSetName(name)
    ? await alone()
    : await previewRelease(request, settings, operationsOf);
  const skips = plan.skipped.map(({ type, request: { name: set } }) =>
    eventText({ type: 'skips', set: set.name, hasArrived: type === 'arrived' }),
  );
  if (plan.previews.length === 0) {
    const state = skips.length > 0 ? skips.join('') : `${name.name} already runs in ${to.name}; `;
    return `${state}there is nothing to move\n`;
  }
  // Without permission to query nodes, the PVCs' sizes are used.
  const fills = claimUsagesOf(
    plan.previews.flatMap(({ side }) => side.claims),
    await readNodeSummaries(from.client).catch(() => []),
  );
  const usedBytes = new Map(
    fills.flatMap(({ claim, usedBytes: used }) => (used === undefined ? [] : [[claim, used]])),
  );
  const members = plan.previews.flatMap((seen) =>
    forecastOf({ ...seen, usedBytes, bytesPerSecond: ASSUMED_BYTES_PER_SECOND }),
  );
  return skips.join('') + planText(request, plan, members);
}
