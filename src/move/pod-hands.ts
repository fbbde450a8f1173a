// Copies through the APIs of both clusters: a pod at each end has the volumes mounted and runs our
// agent, and this process carries what the two say to each other.
import { PassThrough } from 'node:stream';
import { fnv32 } from '../api/meta/fnv.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import { ignoring, isNotFound } from '../api/meta/status-error.ts';
import { jobs } from '../api/other-resources.ts';
import { pods } from '../api/resources.ts';
import { isBlock } from '../api/storage/volume-disk.ts';
import type { SetName } from '../backup/set-name.ts';
import { createVolumePod, type VolumePod } from '../backup/volume-pod.ts';
import type { Work } from '../backup/work.ts';
import { errorMessage, OrdinalError } from '../base/errors.ts';
import { execInPod } from '../client/exec.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { encodeFrame, readFrames, type PassResult } from './agent/frames.ts';
import type { Copy, CopyEnd, CopyOrder, Hands } from './hands.ts';
import { isOurs, type Site } from './site.ts';

export interface PodHandsOptions extends Work {
  readonly clusterOf: (site: Site) => OpenCluster;
  readonly set: SetName;
  /** The text of the bundled agent. */
  readonly agent: Buffer;
  /** With Node.js and GNU tar. */
  readonly image: string | undefined;
  /** Told of the compressed bytes that pass. */
  readonly onPassed: (bytes: number) => void;
}

/** On the pods that copy and their jobs: for which set, and whether they `send` or `receive`. */
const COPIES_FOR = 'ordinal.dev/copies-for';
const ROLE = 'ordinal.dev/copy-role';
const DEFAULT_IMAGE = 'node:22-bookworm-slim';
const HOOK_OUTPUT_CHARS_MAX = 500;

type Role = 'send' | 'receive';

const markOf = ({ kind, name }: SetName) => fnv32(`${kind}/${name}`).toString(16);

export function podHands(options: PodHandsOptions): Hands {
  const { clusterOf, set, signal } = options;
  return {
    async fence({ client }) {
      const { namespace } = set;
      const ours = { namespace, labelSelector: `${COPIES_FOR}=${markOf(set)}` };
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
    open: (order) => openCopy(order, options),
    async runHook(site, pod, { command, container = pod.spec?.containers[0]?.name ?? '' }) {
      const call = { namespace: namespaceOf(pod), pod: nameOf(pod), container, command, signal };
      const { exitCode, stdout, stderr } = await execInPod(clusterOf(site).connection, call);
      const output = Buffer.concat([stdout, stderr])
        .toString()
        .trim()
        .slice(-HOOK_OUTPUT_CHARS_MAX);
      if (exitCode !== 0) throw new Error(`exit code ${exitCode}: ${output}`);
    },
  };
}

async function openCopy(order: CopyOrder, options: PodHandsOptions): Promise<Copy> {
  const closing = new AbortController();
  const signal = AbortSignal.any([options.signal, closing.signal]);
  const made: VolumePod[] = [];
  const close = async () => {
    closing.abort();
    await Promise.allSettled(made.map((pod) => pod.remove()));
  };
  const start = async (end: CopyEnd, role: Role) => {
    const pod = await createVolumePod(options.clusterOf(end.site), {
      namespace: options.set.namespace,
      claims: order.claims.map(nameOf),
      isRaw: (index) => isBlock(order.claims[index]!),
      readOnly: role === 'send',
      // Nodes of ours have the Node.js that runs them, and need no registry.
      image: options.image ?? ((await isOurs(end.site)) ? 'host' : DEFAULT_IMAGE),
      labels: { [COPIES_FOR]: markOf(options.set), [ROLE]: role },
      spec: { ...end.placement, securityContext: { runAsUser: 0, runAsGroup: 0 } },
      signal,
      warn: options.warn,
    });
    made.push(pod);
    await pod.started();
    return pod;
  };
  const starts = [start(order.from, 'send'), start(order.to, 'receive')] as const;
  try {
    const [sender, receiver] = await Promise.all(starts);
    return { pass: connect({ sender, receiver }, options), close };
  } catch (error) {
    closing.abort();
    await Promise.allSettled(starts);
    await close();
    throw error;
  }
}

/** The agent comes first on standard input: it is too long for the address of a request. */
function agentScript(role: Role, agent: Buffer): string {
  const load =
    `const text = Buffer.alloc(${agent.length});` +
    'for (let at = 0; at < text.length; ) {' +
    'try { at += require("fs").readSync(0, text, at, text.length - at) || process.reallyExit(1); }' +
    'catch (error) { if (error.code !== "EAGAIN") throw error; } }' +
    'new Function("require", "__filename", text.toString())(require, "/agent");';
  return `command -v node >/dev/null || { echo 'the image has no Node.js: see --image' >&2; exit 127; }
exec node -e '${load}' ${role} /volumes`;
}

/** Starts both agents; returns what makes a pass. */
function connect(
  ends: { sender: VolumePod; receiver: VolumePod },
  { agent, onPassed }: PodHandsOptions,
): Copy['pass'] {
  const [toSender, toReceiver, answers] = [new PassThrough(), new PassThrough(), new PassThrough()];
  const into = (stream: PassThrough) => (piece: Buffer) => {
    if (stream === toReceiver) onPassed(piece.length);
    return new Promise<void>((resolve) => stream.write(piece, () => resolve()));
  };
  toSender.write(agent);
  toReceiver.write(agent);
  const run = async (pod: VolumePod, role: Role, [stdin, output]: [PassThrough, PassThrough]) => {
    const why = await pod
      .run(agentScript(role, agent), { stdin, onStdout: into(output) })
      .then(() => 'its program has ended', errorMessage);
    const what = role === 'send' ? 'reading' : 'writing';
    throw new OrdinalError('ORD_VOLUME_DATA', `${what} ${pod.claims.join(', ')} failed: ${why}`);
  };
  const broken = Promise.race([
    run(ends.sender, 'send', [toSender, toReceiver]),
    run(ends.receiver, 'receive', [toReceiver, answers]),
  ]);
  // The next pass is told.
  broken.catch(() => {});
  const frames = readFrames(answers);
  /** Hands on what the receiver has, until it says something else. */
  const answer = async (): Promise<PassResult | undefined> => {
    for (;;) {
      const next = await frames.next();
      const message = next.done ? undefined : next.value.message;
      if (message?.op === 'end') return message.result;
      if (!message || message.op === 'ready') return undefined;
      await into(toSender)(encodeFrame(message));
    }
  };
  const ready = answer();
  ready.catch(() => {});
  const pass = async (isLast: boolean) => {
    await ready;
    toSender.write(encodeFrame({ op: 'pass', isLast }));
    return (await answer()) ?? (await broken);
  };
  return async (isLast) => await Promise.race([pass(isLast), broken]);
}
