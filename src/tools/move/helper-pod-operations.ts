// Copies through the APIs of both clusters: a helper pod at each end has the volumes mounted and
// runs our agent, and this process carries the messages between the two.
import { PassThrough } from 'node:stream';
import { humanDuration } from '../../core/api/meta/duration.ts';
import { fnv32 } from '../../core/api/meta/fnv.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { jobs } from '../../core/api/other-resources.ts';
import { pods } from '../../core/api/resources.ts';
import { systemClock } from '../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { assert } from '../../core/base/pure/assert.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { frameWriter, readFrames, type PassResult } from '../../core/volume-copy/agent/frames.ts';
import { examineVolumeAt } from '../../core/volume-copy/examine-volume.ts';
import {
  createHelper,
  mountAll,
  mountPathOf,
  outputOrThrow,
  planHelper,
  withHelper,
  type Helper,
  type HelperRequest,
} from '../../core/volume-copy/helper-job.ts';
import { timeoutOf, type OperationContext } from '../../core/volume-copy/operation-context.ts';
import { userOf } from '../../core/volume-copy/plan/member.ts';
import { abbreviatedList, ownersWarning } from '../../core/volume-copy/plan/tar-messages.ts';
import { runningUserOf } from '../../core/volume-copy/running-user.ts';
import { checkTools } from '../../core/volume-copy/volume-archive.ts';
import { type WritablePath, writable } from '../../core/volume-guard/plan/reason.ts';
import { runHook } from '../../core/workload/run-hook.ts';
import { mountRequestsOf } from '../backup/objects/claim-users.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import { stepsFor } from '../databases/databases.ts';
import { warnOfEmptyVolumes } from '../stops/find-any-file.ts';
import { hasOwnFilesOnPvc } from '../stops/find-own-files.ts';
import { StopGate } from '../stops/stop-gate.ts';
import { COPIES_FOR_LABEL } from './plan/claim-users.ts';
import type { VolumeCopySession, CopyRequest, PodOperations } from './pod-operations.ts';
import type { MoveCluster } from './site.ts';
import { checkTarget } from './target-admission.ts';

export interface HelperPodOptions extends OperationContext {
  readonly clusterOf: (site: MoveCluster) => OpenCluster;
  readonly set: SetName;
  /** The text of the bundled agent. */
  readonly agent: Buffer;
  /** Called with the compressed bytes that pass. */
  readonly onPassed: (bytes: number) => void;
}

/** Marks the helper pods and their Jobs with their role, `send` or `receive`. */
const ROLE = 'ordinal.dev/copy-role';
/** Enough for ten million files, or for several terabytes of block hashes. */
const MEMORY_LIMIT = '2Gi';

const VOLUMES = '/volumes';

type Role = 'send' | 'receive';

const markOf = ({ kind, name }: SetName) => fnv32(`${kind}/${name}`).toString(16);

export function helperPodOperations(options: HelperPodOptions): PodOperations {
  const { clusterOf, set, signal } = options;
  const requestsOf = helperRequests(options);
  return {
    async fence({ client }) {
      const { namespace } = set;
      const ours = { namespace, labelSelector: `${COPIES_FOR_LABEL}=${markOf(set)}` };
      const left = await client.resource(jobs).list(ours);
      for (const job of left.items) {
        await client
          .resource(jobs)
          .delete({ namespace, name: nameOf(job) }, { propagationPolicy: 'Background' })
          .catch(ignoring(isNotFound));
      }
      const labelSelector = `${ours.labelSelector},${ROLE}=receive`;
      return (await client.resource(pods).list({ namespace, labelSelector })).items.length === 0;
    },
    async checkAdmission(order) {
      const { send, receive } = requestsOf(order);
      const copies = order.claims.length > 0;
      if (copies) await planHelper(order.from.site.client, send, options);
      await checkTarget(
        order,
        { namespace: set.namespace, helper: copies ? receive : undefined },
        options,
      );
    },
    async tryOut(order) {
      const { send, receive } = requestsOf(order);
      for (const [{ site }, mounted] of [
        [order.from, send],
        [order.to, receive],
      ] as const) {
        const request = { ...mounted, volumes: [] };
        const check = (helper: Helper) => checkTools(helper, ['agent']);
        await withHelper(clusterOf(site), { request, work: options }, check);
      }
    },
    hasOwnFiles: (site, search) => hasOwnFilesOnPvc(clusterOf(site), search, options),
    gateOf: (site) => new StopGate(clusterOf(site), 'move', options),
    async pauseWrites(site, pod) {
      for (const pause of stepsFor('pauseWrites')) await pause(clusterOf(site), pod, options);
    },
    open: (order) => openCopy(order, { ...options, requests: requestsOf(order) }),
    runHook: (site, run) => runHook(clusterOf(site).connection, run, signal),
  };
}

function helperRequests({ clusterOf, set }: HelperPodOptions) {
  /** Cached by member, because the user of a stopped member cannot be queried. */
  const users = new Map<string, ReturnType<typeof runningUserOf>>();
  return ({ claims, from, to }: CopyRequest): Record<Role, HelperRequest> => {
    const findUser = async () => {
      const { name, pod } = from.member;
      if (pod && !users.has(name))
        users.set(name, runningUserOf(clusterOf(from.site), from.member));
      return (await users.get(name)) ?? userOf(from.member);
    };
    const common = (role: Role) => ({
      namespace: set.namespace,
      volumes: mountAll(mountRequestsOf(claims), { readOnly: role === 'send' }),
      labels: { [COPIES_FOR_LABEL]: markOf(set), [ROLE]: role },
      memoryLimit: MEMORY_LIMIT,
      findUser,
    });
    const placement = to.isActive ? 'as-member' : 'near-member';
    return {
      send: { ...common('send'), member: from.member, placement: 'beside-member' },
      receive: { ...common('receive'), member: to.member, placement },
    };
  };
}

async function openCopy(
  order: CopyRequest,
  options: HelperPodOptions & { readonly requests: Record<Role, HelperRequest> },
): Promise<VolumeCopySession> {
  const closing = new AbortController();
  const work = { ...options, signal: AbortSignal.any([options.signal, closing.signal]) };
  const made: Helper[] = [];
  const close = async () => {
    closing.abort();
    await Promise.allSettled(made.map((helper) => helper.remove()));
  };
  const start = async (site: MoveCluster, role: Role) => {
    const helper = await createHelper(options.clusterOf(site), options.requests[role], work);
    made.push(helper);
    await helper.start();
    return { ...helper, ...(await checkTools(helper, ['agent'])) };
  };
  const starts = [start(order.from.site, 'send'), start(order.to.site, 'receive')] as const;
  try {
    const [sender, receiver] = await Promise.all(starts);
    await warnOfEmptyVolumes(sender, { pod: order.from.member.pod, claims: order.claims }, work);
    const claims = order.claims.map(nameOf);
    let pass: VolumeCopySession['pass'] | undefined;
    let labelsDropped: Promise<void> | undefined;
    return {
      look: (claim) => examineVolumeAt(receiver, claim, mountPathOf(claims.indexOf(nameOf(claim)))),
      allow(reasons) {
        assert(reasons.length === claims.length, 'each volume has a reason to be overwritten');
        pass = connect(
          { sender, receiver, claims, target: writable(VOLUMES, reasons[0]!) },
          options,
        );
      },
      async pass(isLast) {
        assert(pass !== undefined, 'a copy is allowed before its first pass');
        // The member labels can be dropped now, because by the first pass the helpers of all
        // members that move together have been scheduled.
        await (labelsDropped ??= receiver.dropMemberLabels());
        const result = await pass(isLast);
        warnOfOwners(result, { claims, isRoot: receiver.isRoot }, options);
        return result;
      },
      close,
    };
  } catch (error) {
    closing.abort();
    await Promise.allSettled(starts);
    await close();
    throw error;
  }
}

function warnOfOwners(
  { unowned = [] }: PassResult,
  { claims, isRoot }: { claims: readonly string[]; isRoot: boolean },
  { warn }: OperationContext,
) {
  if (unowned.length === 0) return;
  const files = unowned.map((path) => path.replace(/^\d+/, (index) => claims[Number(index)] ?? ''));
  warn(`${ownersWarning(isRoot)}: ${abbreviatedList(files)}`);
}

/** The agent's code is sent on stdin, because it is too long for a request URL. */
function agentScript(role: Role, agent: Buffer, path: string): string {
  const load =
    `const text = Buffer.alloc(${agent.length});` +
    'for (let at = 0; at < text.length; ) {' +
    'try { at += require("fs").readSync(0, text, at, text.length - at) || process.reallyExit(1); }' +
    'catch (error) { if (error.code !== "EAGAIN") throw error; } }' +
    'new Function("require", "__filename", text.toString())(require, "/agent");';
  // Pods that run as plain processes are refused, because their volumes are symbolic links, which
  // the agent never follows.
  const refusal = 'a move needs sandboxed pods, and this cluster runs pods as plain processes';
  return `[ -z "\${ORDINAL_ROOT-}" ] || { echo '${refusal}' >&2; exit 1; }
exec node --max-semi-space-size=4 -e '${load}' ${role} ${path}`;
}

/** Starts both agents, and returns a function that runs one copy pass. */
function connect(
  ends: { sender: Helper; receiver: Helper; claims: readonly string[]; target: WritablePath },
  options: HelperPodOptions,
): VolumeCopySession['pass'] {
  const { agent, onPassed } = options;
  const silence = watchSilence(`copying ${ends.claims.join(', ')}`, options);
  const toSender = new PassThrough();
  const toReceiver = new PassThrough();
  const answers = new PassThrough();
  const into = (stream: PassThrough) => (piece: Buffer) => {
    silence.extend();
    if (stream === toReceiver) onPassed(piece.length);
    return new Promise<void>((resolve) => stream.write(piece, () => resolve()));
  };
  toSender.write(agent);
  toReceiver.write(agent);
  const run = async (helper: Helper, role: Role, [stdin, output]: [PassThrough, PassThrough]) => {
    const streams = { stdin, onStdout: into(output) };
    const why = await helper
      .exec(agentScript(role, agent, role === 'send' ? VOLUMES : ends.target), streams)
      .then(outputOrThrow)
      .then(() => 'the copy program exited', errorMessage);
    const what = role === 'send' ? 'reading' : 'writing';
    throw new OrdinalError('ORD_VOLUME_DATA', `${what} ${ends.claims.join(', ')} failed: ${why}`);
  };
  const broken = Promise.race([
    run(ends.sender, 'send', [toSender, toReceiver]),
    run(ends.receiver, 'receive', [toReceiver, answers]),
  ]);
  // The next pass gets this error.
  broken.catch(() => {});
  const frames = readFrames(answers);
  const tellSender = frameWriter(into(toSender));
  /** Forwards the receiver's file listing to the sender, until another kind of message arrives. */
  const answer = async (): Promise<PassResult | undefined> => {
    for (;;) {
      const next = await frames.next();
      const message = next.done ? undefined : next.value.message;
      if (message?.op === 'end') return message.result;
      if (!message || message.op === 'ready') return undefined;
      await tellSender(message);
    }
  };
  const ready = answer();
  ready.catch(() => {});
  const pass = async (isLast: boolean) => {
    await ready;
    await tellSender({ op: 'pass', isLast });
    return (await answer()) ?? (await broken);
  };
  return async (isLast) => await silence.during(Promise.race([pass(isLast), broken]));
}

/**
 * Fails a copy whose streams pass no data for too long, which can happen while both API servers
 * still answer.
 */
function watchSilence(what: string, work: OperationContext) {
  const timeoutMs = timeoutOf(work);
  let timer: { cancel(): void } | undefined;
  let fail: ((error: Error) => void) | undefined;
  const extend = () => {
    timer?.cancel();
    if (!fail) return;
    timer = systemClock.schedule(timeoutMs, () => {
      const message = `timed out ${what}: no data has passed for ${humanDuration(timeoutMs)}`;
      const action = 'check the connections, or raise --timeout; the same command resumes the move';
      fail?.(new OrdinalError('ORD_TIMEOUT', message, { action }));
    });
  };
  const during = async <T>(task: Promise<T>) => {
    const stalled = new Promise<never>((_, reject) => (fail = reject));
    extend();
    return await Promise.race([task, stalled]).finally(() => {
      fail = undefined;
      extend();
    });
  };
  return { extend, during };
}
