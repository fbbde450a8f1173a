// Turning TLS on or off and changing the keyfile take several rolling updates, because restarted
// members must still be able to talk to the members that have not restarted yet. Annotations record
// which stage each pod has reached.
import {
  isPodReady,
  ordinalsOf,
  podProblem,
  type Certificates,
  type ObjectMeta,
  type Waiting,
} from 'ordinalset';
import type { MongoDB } from './mongodb-kind.ts';
import type { ObservedReplicaSet } from './observed-replica-set.ts';

const TLS_MODE = 'databases.ordinal.dev/tls-mode';
const KEYFILE_REVISION = 'databases.ordinal.dev/keyfile-revision';

/** Only members in neighbouring modes can talk to each other. */
const TLS_MODES = ['disabled', 'allowTLS', 'preferTLS', 'requireTLS'] as const;
type TlsMode = (typeof TLS_MODES)[number];

export interface PodStage {
  readonly tlsMode: TlsMode;
  /** Counts the changes of the keys that the members accept. */
  readonly keyfileRevision: number;
}

type Members = Pick<ObservedReplicaSet, 'set' | 'pods'>;

export const stageAnnotations = ({ tlsMode, keyfileRevision }: PodStage) => ({
  ...(tlsMode !== 'disabled' && { [TLS_MODE]: tlsMode }),
  ...(keyfileRevision > 0 && { [KEYFILE_REVISION]: String(keyfileRevision) }),
});

/** Reads the stage from the annotations of a pod or a pod template. */
export function stageOf(pod: { readonly metadata?: ObjectMeta | undefined } | undefined): PodStage {
  const annotations = pod?.metadata?.annotations ?? {};
  return {
    tlsMode: TLS_MODES.find((mode) => mode === annotations[TLS_MODE]) ?? 'disabled',
    keyfileRevision: Number(annotations[KEYFILE_REVISION] ?? 0),
  };
}

export function finalStage({ spec, status }: MongoDB): PodStage {
  const withTls = spec.clientTLS === 'Optional' ? 'preferTLS' : 'requireTLS';
  return {
    tlsMode: spec.tls ? withTls : 'disabled',
    keyfileRevision: status?.keyfileRevision ?? 0,
  };
}

/**
 * True if TLS can be used to connect. In these modes every member accepts TLS, even one that is
 * still in the previous mode.
 */
export const usesTls = (mode: string | undefined) => mode === 'preferTLS' || mode === 'requireTLS';

/**
 * True if every online member has a pod whose stage matches, and which is ready or failing. A
 * failing pod does not delay the next stage, because that stage may fix it.
 */
export function areAllPodsAtStage(
  { set, pods }: Members,
  matches: (stage: PodStage) => boolean,
): boolean {
  const offline = set?.spec?.ordinals?.offline ?? [];
  const ordinals = (set ? ordinalsOf(set) : []).filter((ordinal) => !offline.includes(ordinal));
  return ordinals.every((ordinal) => {
    const pod = pods.get(ordinal);
    return matches(stageOf(pod)) && (isPodReady(pod) || podProblem(pod) !== undefined);
  });
}

/**
 * Returns the TLS mode that the pod template gets now and, if the TLS setup is not finished, what
 * the MongoDB waits for.
 */
export function planTls(
  facts: Members & Pick<ObservedReplicaSet, 'mongodb'>,
  certificates: Certificates | undefined,
  nowMs: number,
): { tlsMode: TlsMode; wait?: Waiting } {
  const { served, state } = certificates ?? {};
  if (typeof state === 'object' && (served?.expiresMs ?? 0) <= nowMs) {
    return { tlsMode: stageOf(facts.set?.spec?.template).tlsMode, wait: state };
  }
  const tlsMode = nextTlsMode(facts);
  const wanted = finalStage(facts.mongodb).tlsMode;
  if (tlsMode === wanted) return { tlsMode };
  return { tlsMode, wait: { reason: 'Updating', message: `Changing the TLS mode to ${wanted}` } };
}

function nextTlsMode(facts: Members & Pick<ObservedReplicaSet, 'mongodb'>): TlsMode {
  const wanted = finalStage(facts.mongodb).tlsMode;
  if (!facts.set) return wanted;
  const current = stageOf(facts.set.spec?.template).tlsMode;
  const index = TLS_MODES.indexOf(current);
  const next = TLS_MODES[index + Math.sign(TLS_MODES.indexOf(wanted) - index)] ?? current;
  const isGoingBack = [...facts.pods.values()].some((pod) => stageOf(pod).tlsMode === next);
  return isGoingBack || areAllPodsAtStage(facts, ({ tlsMode }) => tlsMode === current)
    ? next
    : current;
}
