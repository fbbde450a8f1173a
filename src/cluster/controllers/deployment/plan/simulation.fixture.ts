// A deployment and its replica sets, step by step, without an API: plans are applied to objects in
// memory, and pods become ready when a test says so.
import type { Deployment, ReplicaSet } from '../../../../core/api/generated/types.ts';
import { deepFreeze, nameOf } from '../../../../core/api/meta/object.ts';
import { planDeployment, type DeploymentPlan } from './plan-deployment.ts';
import { allSets, REVISION, sizeOf } from './replica-sets.ts';

const START_MS = Date.UTC(2026, 0, 1, 12);

type Spec = Partial<NonNullable<Deployment['spec']>>;

const templateOf = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image }] },
});

export class DeploymentSimulation {
  nowMs = START_MS;
  deployment: Deployment;
  sets: readonly ReplicaSet[] = [];
  #made = 0;

  constructor(spec: Spec = {}) {
    this.deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web', namespace: 'shop', uid: 'web-uid', generation: 1 },
      spec: {
        replicas: 3,
        selector: { matchLabels: { app: 'web' } },
        template: templateOf('one'),
        strategy: {
          type: 'RollingUpdate',
          rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' },
        },
        progressDeadlineSeconds: 600,
        revisionHistoryLimit: 10,
        ...spec,
      },
    };
  }

  change(spec: Spec): void {
    const { metadata } = this.deployment;
    this.deployment = {
      ...this.deployment,
      metadata: { ...metadata, generation: (metadata.generation ?? 0) + 1 },
      spec: { ...this.deployment.spec, ...spec } as Deployment['spec'],
    };
  }

  useImage(image: string): void {
    this.change({ template: templateOf(image) });
  }

  /** Runs one sync and applies its plan. No pod becomes ready. */
  step(): DeploymentPlan {
    const { deployment, sets: replicaSets, nowMs } = this;
    deepFreeze(deployment);
    const plan = planDeployment({ deployment, replicaSets, podsOf: () => [], nowMs });
    const removed = plan.remove.map(nameOf);
    const wanted = allSets(plan.sets).filter((set) => !removed.includes(nameOf(set)));
    this.sets = wanted.map((set) => this.#stored(set));
    const revision = plan.sets.newSet?.metadata.annotations?.[REVISION];
    const annotations = revision === undefined ? {} : { [REVISION]: revision };
    const metadata = { ...deployment.metadata, annotations };
    this.deployment = { ...deployment, metadata, status: plan.status };
    return plan;
  }

  #stored(set: ReplicaSet): ReplicaSet {
    if (set.metadata.uid !== undefined) {
      const before = this.sets.find(({ metadata }) => metadata.uid === set.metadata.uid);
      if (!before || sizeOf(before) === sizeOf(set)) return set;
      const generation = (set.metadata.generation ?? 0) + 1;
      return { ...set, metadata: { ...set.metadata, generation } };
    }
    this.#made++;
    const creationTimestamp = new Date(START_MS + this.#made * 1000).toISOString();
    const metadata = { ...set.metadata, uid: `set-${this.#made}`, creationTimestamp };
    return { ...set, metadata };
  }

  /**
   * Creates the pods of all ReplicaSets, or of those with `image`. `ready` caps the ready count.
   */
  settle({ image, ready }: { image?: string; ready?: number } = {}): void {
    this.sets = this.sets.map((set) => {
      if (image !== undefined && imageOf(set) !== image) return set;
      const replicas = sizeOf(set);
      const count = Math.min(ready ?? replicas, replicas);
      const observedGeneration = set.metadata.generation ?? 0;
      const counts = { readyReplicas: count, availableReplicas: count };
      const status = { replicas, ...counts, observedGeneration };
      return { ...set, status };
    });
  }

  /** Syncs with pods that are ready at once, until nothing changes; the sizes of each step. */
  roll(): Record<string, number>[] {
    const seen: Record<string, number>[] = [];
    for (let before = ''; before !== JSON.stringify(this.sets);) {
      before = JSON.stringify(this.sets);
      this.step();
      this.settle();
      if (before !== JSON.stringify(this.sets)) seen.push(this.sizes());
    }
    this.step();
    return seen;
  }

  /** Size by image. */
  sizes(): Record<string, number> {
    return Object.fromEntries(this.sets.map((set) => [imageOf(set), sizeOf(set)]));
  }

  progress(): string | undefined {
    const conditions = this.deployment.status?.conditions ?? [];
    return conditions.find(({ type }) => type === 'Progressing')?.reason;
  }
}

function imageOf({ spec }: ReplicaSet): string {
  return spec?.template?.spec?.containers[0]?.image ?? '';
}
