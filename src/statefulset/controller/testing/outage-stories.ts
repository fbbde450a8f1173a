// Stories in which an edit meets an outage. Each can be told to a StatefulSet and to an OrdinalSet.
import type { Pod, PodTemplateSpec } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySetSpec } from '../../../core/api/ordinal/any-set.ts';
import { claimTemplate } from '../plan/testing/rules-test-kit.ts';
import type { TestController } from './controller-test-kit.ts';
import { KubeletModel, type Circumstances } from './kubelet-model.ts';

type Edit = Partial<Record<'image' | 'cpu' | 'config' | 'pool', string>>;

export interface Story extends Circumstances {
  /**
   * `lost`: the rollout has taken `web-2`, and then the other pods are lost. `start`: the set is
   * stopped, edited and started. `waiting`: all pods were lost before the edit. `drain`: `web-1`
   * is lost 400 s after the edit.
   */
  readonly begins: 'lost' | 'start' | 'waiting' | 'drain';
  readonly edit?: Edit;
  readonly spec?: Partial<AnySetSpec>;
  /** The set has had the edit's revision before. */
  readonly reusesRevision?: boolean;
  /** The seconds at which the user deletes all pods. */
  readonly deletions?: readonly number[];
}

const LOSSES = {
  lost: { at: 14, names: ['web-0', 'web-1'] },
  drain: { at: 400, names: ['web-1'] },
};

function templateOf({ init }: Story, edit: Edit = {}): PodTemplateSpec {
  const { image = 'old', cpu = '1', config = 'a', pool = 'a' } = edit;
  return {
    metadata: { labels: { app: 'web' } },
    spec: {
      nodeSelector: { pool },
      volumes: [{ name: 'config', configMap: { name: config } }],
      ...(init !== undefined && { initContainers: [{ name: 'init', image: 'init' }] }),
      containers: [{ name: 'c', image, resources: { requests: { cpu } } }],
    },
  };
}

const isEdited = ({ spec }: Pod) => spec?.containers[0]?.image === 'new';

/** Tells the story up to its last disturbance, and returns the model that continues it. */
export async function beginStory(kit: TestController, story: Story): Promise<KubeletModel> {
  const kubelet = new KubeletModel(kit);
  const change = (fields: Partial<AnySetSpec>) =>
    kit.change((set) => void Object.assign(set.spec ?? {}, fields));
  const edited = templateOf(story, { image: 'new', ...story.edit });
  await kit.create({
    template: story.reusesRevision ? edited : templateOf(story),
    volumeClaimTemplates: [claimTemplate('data')],
    podManagementPolicy: 'Parallel',
    minAvailable: 'Majority',
    progressDeadlineSeconds: 200,
    ...story.spec,
  });
  kubelet.circumstances = { lacksReadinessProbe: true };
  await kubelet.runUntil(10);
  await change({ template: templateOf(story), minAvailable: undefined });
  await kubelet.runUntil(story.reusesRevision ? 60 : 12);
  await change({ minAvailable: 'Majority', ...story.spec });

  const isOrdinalSet = kit.set().kind === 'OrdinalSet';
  if (story.begins === 'start') await change(isOrdinalSet ? { stopped: true } : { replicas: 0 });
  if (story.begins === 'start' || story.begins === 'waiting') {
    await kubelet.remove(...kubelet.pods.map(nameOf));
    await kit.converge();
    await change({ template: edited });
    await change({ stopped: false, replicas: 3 });
    kubelet.beginStory(story);
    return kubelet;
  }
  // No PDB controller runs here, so the test takes the place of the rollout's eviction.
  await change({ template: edited, minAvailable: undefined });
  await change({ minAvailable: 'Majority', ...story.spec });
  const { at, names } = LOSSES[story.begins];
  // The pods that run are not affected before they are lost.
  kubelet.beginStory({
    ...story,
    defect: (pod) => (isEdited(pod) ? story.defect?.(pod) : undefined),
  });
  await kubelet.runUntil(at);
  kubelet.circumstances = story;
  await kubelet.remove(...names);
  await kit.converge();
  return kubelet;
}

/** The second of the story at which two members serve, or infinity after `limit`. */
export async function secondsToQuorum(kubelet: KubeletModel, story: Story, limit: number) {
  for (const at of story.deletions ?? []) {
    await kubelet.runUntil(at, () => kubelet.serves);
    if (!kubelet.serves) await kubelet.remove(...kubelet.pods.map(nameOf));
  }
  await kubelet.runUntil(limit, () => kubelet.serves);
  return kubelet.serves ? kubelet.seconds : Infinity;
}

const isLast = (pod: Pod) => nameOf(pod) === 'web-2';
const after = (seconds: number) => (_pod: Pod, at: number) => at > seconds;
const old = (defect: 'crashes' | 'hangs') => (pod: Pod) => (isEdited(pod) ? undefined : defect);
const crashing = (pod: Pod) => (isEdited(pod) ? 'crashes' : undefined);

const ORDERED = { podManagementPolicy: 'OrderedReady' };
const UNDO = {
  updateStrategy: { type: 'RollingUpdate', rollingUpdate: { onFailure: 'Undo' } },
} as const;
const NEW_POOL = { edit: { pool: 'b' }, hasNode: isEdited };
const PRUNED = { edit: { config: 'b' }, hasVolumes: isEdited };
const LAST_STUCK = { begins: 'lost', hasNode: (pod: Pod) => !isLast(pod) } as const;
const POOL_TOO_SMALL: Story = {
  begins: 'lost',
  edit: { pool: 'b' },
  hasNode: (pod) => isEdited(pod) && !isLast(pod),
};
const OLD_CRASHES: Story = { ...LAST_STUCK, defect: old('crashes'), exitsWithoutPeer: true };
const SMALLER: Story = { begins: 'start', edit: { cpu: '500m' }, hasNode: isEdited };
const mistyped = (seconds: number) => ({
  edit: { pool: 'typo' },
  hasNode: (pod: Pod, at: number) => at > seconds && !isEdited(pod),
});
const NEW_POOL_CRASHES = { edit: { pool: 'b' }, hasNode: after(150), defect: crashing };

/** The members come back only with the edit. */
export const NEEDED_EDITS = {
  'the new pool has no node for web-2': POOL_TOO_SMALL,
  'that set is ordered, and has no readiness probe': {
    ...POOL_TOO_SMALL,
    spec: ORDERED,
    lacksReadinessProbe: true,
  },
  'a new pool, and an init container waits for a peer': {
    begins: 'start',
    ...NEW_POOL,
    init: 'peer',
  },
  'the ConfigMap is pruned, and members exit without a peer': {
    begins: 'start',
    ...PRUNED,
    exitsWithoutPeer: true,
  },
  'the ConfigMap is pruned, and web-2 has no node': { ...LAST_STUCK, ...PRUNED },
  'the old image crashes, and web-2 has no node': OLD_CRASHES,
  'that set has no readiness probe, and a deadline of 600 s': {
    ...OLD_CRASHES,
    lacksReadinessProbe: true,
    spec: { progressDeadlineSeconds: 600 },
  },
  'only a smaller request fits, and an init container waits': { ...SMALLER, init: 'peer' },
  'that set has Undo': { ...SMALLER, init: 'peer', spec: UNDO },
  'that set has Undo, and members exit without a peer': {
    ...SMALLER,
    exitsWithoutPeer: true,
    spec: UNDO,
  },
  'only a smaller request fits, and the user keeps deleting the pods': {
    ...SMALLER,
    init: 'peer',
    deletions: [150, 300, 450, 600],
  },
  'a new pool, and the pull fails only for web-2': {
    begins: 'lost',
    ...NEW_POOL,
    hasImage: (pod) => !isLast(pod),
  },
  'the old image hangs, and members exit without a peer': {
    begins: 'lost',
    defect: old('hangs'),
    exitsWithoutPeer: true,
  },
  'a new pool for waiting pods, which the user deletes': {
    begins: 'waiting',
    ...NEW_POOL,
    init: 'peer',
    deletions: [150],
  },
  'the old image hangs, and web-2 has no node': { ...LAST_STUCK, defect: old('hangs') },
} satisfies Record<string, Story>;

/** The members come back only without the edit. */
export const FAULTY_EDITS = {
  'late nodes, and a mistyped selector': { begins: 'waiting', ...mistyped(300) },
  'late nodes, a new pool, and a crash': { begins: 'waiting', ...NEW_POOL_CRASHES },
  'late volumes, a renamed ConfigMap, and a crash': {
    begins: 'waiting',
    edit: { config: 'b' },
    hasVolumes: (pod, at) => isLast(pod) || at > 150,
    defect: crashing,
  },
  'late nodes, and a mistyped selector that was used before': {
    begins: 'waiting',
    ...mistyped(300),
    reusesRevision: true,
  },
  'a start with late nodes and a mistyped selector': { begins: 'start', ...mistyped(100) },
  'a start with late nodes and a crash': { begins: 'start', hasNode: after(400), defect: crashing },
  'that start has one node, and an init container waits for a peer': {
    begins: 'start',
    hasNode: (pod, at) => isLast(pod) || at > 400,
    defect: crashing,
    init: 'peer',
  },
  'an ordered start with a slow init container and a crash': {
    begins: 'start',
    spec: ORDERED,
    init: 300,
    defect: crashing,
  },
  'an ordered start with late nodes, a new pool, and a crash': {
    begins: 'start',
    spec: ORDERED,
    ...NEW_POOL_CRASHES,
  },
  'a start with a slow init container and a failing pull': {
    begins: 'start',
    init: 300,
    hasImage: (pod) => !isEdited(pod),
  },
  'a drain during a rollout that crashes': {
    begins: 'drain',
    hasNode: (_pod, at) => at < 400 || at > 500,
    defect: crashing,
  },
} satisfies Record<string, Story>;
