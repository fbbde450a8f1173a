// Draws a set, brings it into a state, and draws the change whose forecast is to be compared.
import type { AnySet } from '../../../src/core/api/ordinal/any-set.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { NAMESPACE } from '../random-set.ts';
import { STOP_SECONDS } from './forecast-cluster.ts';

export const STATES = ['healthy', 'paused', 'stuck', 'stalled', 'scaling down', 'stopped'] as const;
export type State = (typeof STATES)[number];

/** What a manifest says. */
export interface Settings {
  readonly kind: 'StatefulSet' | 'OrdinalSet';
  readonly replicas: number;
  readonly whenScaled: 'Retain' | 'Delete';
  readonly isParallel: boolean;
  readonly version: number;
  readonly gibibytes: number;
  /** Only `password` exists until the members recover. */
  readonly secret: 'password' | 'pasword' | 'later';
  readonly partition?: number;
  readonly isOnDelete?: boolean;
  readonly start?: number;
  readonly offline?: readonly number[];
  readonly removed?: readonly number[];
  readonly surges?: boolean;
  readonly leaves?: boolean;
  readonly hasLeader?: boolean;
  readonly hasQuorum?: boolean;
  readonly paused?: boolean;
  readonly stopped?: boolean | undefined;
  /** `invalid` needs another edit. `refused` ends when Pod Security allows the pod. */
  readonly mistake?: 'invalid' | 'refused' | undefined;
}

export function manifestOf(settings: Settings): AnySet {
  const { kind, replicas, whenScaled, partition = 0, start, offline, removed, mistake } = settings;
  const labels = { app: 'db' };
  const container = {
    name: 'main',
    image: `app:${settings.version}`,
    envFrom: [{ secretRef: { name: settings.secret } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const pod = {
    terminationGracePeriodSeconds: STOP_SECONDS,
    containers: [container],
    ...(mistake === 'invalid' && { tolerations: [{ key: 'a', operator: 'Exists', value: 'b' }] }),
    ...(mistake === 'refused' && { hostPID: true }),
  };
  const resources = { requests: { storage: `${settings.gibibytes}Gi` } };
  const rollingUpdate = { partition, maxSurge: settings.surges ? 1 : undefined };
  const spec = {
    replicas,
    serviceName: 'db',
    selector: { matchLabels: labels },
    podManagementPolicy: settings.isParallel ? 'Parallel' : 'OrderedReady',
    persistentVolumeClaimRetentionPolicy: { whenScaled },
    updateStrategy: settings.isOnDelete
      ? { type: 'OnDelete' }
      : { type: 'RollingUpdate', rollingUpdate },
    ordinals: (start ?? offline ?? removed) === undefined ? undefined : { start, offline, removed },
    hooks: settings.leaves ? { leave: { command: ['leave'] } } : undefined,
    leader: settings.hasLeader ? { selector: { matchLabels: { role: 'leader' } } } : undefined,
    minAvailable: settings.hasQuorum ? 'Majority' : undefined,
    paused: settings.paused,
    stopped: settings.stopped,
    template: { metadata: { labels }, spec: pod },
    volumeClaimTemplates: [
      { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources } },
    ],
  };
  const apiVersion = kind === 'StatefulSet' ? 'apps/v1' : 'apps.ordinal.dev/v1alpha1';
  const metadata = { name: 'db', namespace: NAMESPACE };
  return JSON.parse(JSON.stringify({ apiVersion, kind, metadata, spec })) as AnySet;
}

export type Action =
  | { readonly does: 'apply'; readonly settings: Settings }
  | { readonly does: 'scale'; readonly replicas: number }
  | { readonly does: 'undo' | 'restart' | 'resume' | 'pause' };

export type Accident =
  | { readonly does: 'fail probe' | 'delete PVC'; readonly ordinal: number }
  | { readonly does: 'fail to leave' };

export interface Story {
  readonly state: State;
  readonly before: readonly (Action | Accident)[];
  readonly change: Action;
}

const diceOf = (random: Random) => ({
  chance: (percent: number) => random.integer(100) < percent,
  pick: <T>(...values: readonly T[]) => values[random.integer(values.length)] as T,
});

export function storyOf(random: Random, state: State): Story {
  const { chance, pick } = diceOf(random);
  const isOurs = state === 'stalled' || state === 'stopped' || chance(60);
  let settings: Settings = {
    kind: isOurs ? 'OrdinalSet' : 'StatefulSet',
    replicas: pick(2, 3, 3, 4),
    whenScaled: chance(65) ? 'Delete' : 'Retain',
    isParallel: chance(30),
    version: 1,
    gibibytes: 1,
    secret: 'password',
    ...(isOurs && { surges: chance(20), leaves: chance(30) }),
    ...(isOurs && { hasLeader: chance(20), hasQuorum: chance(20) }),
    ...(state === 'healthy' && { isOnDelete: chance(5) }),
  };
  const before: (Action | Accident)[] = [];
  const apply = (edit: Partial<Settings>) =>
    before.push({ does: 'apply', settings: (settings = { ...settings, ...edit }) });
  const member = () => random.integer(settings.replicas);

  // A scale-down of long ago has left a PVC.
  if (chance(25)) {
    const { replicas, whenScaled } = settings;
    apply({ replicas: replicas + 1, whenScaled: 'Retain' });
    apply({ replicas });
    settings = { ...settings, whenScaled };
  }
  apply({});
  if (chance(40)) apply({ version: 2 });
  if (isOurs && settings.replicas > 2 && chance(15)) apply({ offline: [member()] });

  if (state === 'paused') {
    if (isOurs) apply({ paused: true });
    else before.push({ does: 'pause' });
    if (chance(70)) apply({ version: 3, ...(!isOurs && { partition: settings.replicas }) });
  } else if (state === 'stuck') {
    if (chance(70)) apply({ secret: 'pasword' });
    else before.push({ does: 'fail probe', ordinal: member() });
  } else if (state === 'stalled') {
    const replicas = settings.replicas + pick(0, 0, -1, -1, 1);
    apply({ mistake: pick('invalid', 'invalid', 'refused'), replicas });
  } else if (state === 'scaling down') {
    const failsToLeave = settings.leaves && chance(70);
    before.push(failsToLeave ? { does: 'fail to leave' } : { does: 'fail probe', ordinal: 0 });
    apply({ replicas: settings.replicas - 1 });
  } else if (state === 'stopped') {
    if (chance(25)) apply({ secret: 'pasword' });
    apply({ stopped: true });
    if (chance(50))
      apply(pick({ replicas: settings.replicas - 1 }, { version: 3 }, { mistake: 'invalid' }));
  }
  if (chance(12)) before.push({ does: 'delete PVC', ordinal: member() });
  return { state, before, change: changeOf(random, state, settings) };
}

function changeOf(random: Random, state: State, settings: Settings): Action {
  const { chance, pick } = diceOf(random);
  const member = () => random.integer(settings.replicas);
  const isOurs = settings.kind === 'OrdinalSet';
  const replicas = () => Math.max(settings.replicas + pick(-2, -1, -1, 1, 2), 0);
  const edits: (() => Partial<Settings>)[] = [
    () => ({ replicas: replicas() }),
    () => ({ replicas: replicas() }),
    () => ({ version: 4 }),
    () => ({ version: 4 }),
    () => ({ whenScaled: settings.whenScaled === 'Delete' ? 'Retain' : 'Delete' }),
    () => ({ secret: 'later' }),
    () => ({ start: 1 }),
    () => ({ partition: pick(0, 1), version: 5 }),
  ];
  const editsOfOurs: typeof edits = [
    () => ({ gibibytes: 2 }),
    () => ({ stopped: settings.stopped ? undefined : true }),
    () => ({ offline: settings.offline ? [] : [member()] }),
    () => ({ removed: [member()] }),
    () => ({ surges: !settings.isOnDelete, version: 6 }),
    () => ({ mistake: pick('invalid', 'refused') }),
  ];
  const edit = () => pick(...edits, ...(isOurs ? editsOfOurs : []))();
  const correction = {
    secret: 'password',
    mistake: undefined,
    paused: undefined,
    stopped: chance(50) ? settings.stopped : undefined,
  } as const;
  const edited = { ...settings, ...(chance(55) && correction), ...edit() };
  const verb = state === 'paused' ? 'resume' : pick('undo', 'undo', 'restart');
  return pick<Action>(
    { does: 'apply', settings: edited as Settings },
    { does: 'apply', settings: { ...edited, ...edit() } as Settings },
    { does: 'scale', replicas: replicas() },
    { does: verb },
  );
}
