// Audits one process of the StatefulSet controller: every decision, every write, every response.
import type { PersistentVolumeClaim, StatefulSet } from '../../src/core/api/generated/types.ts';
import { findCondition } from '../../src/core/api/meta/conditions.ts';
import { semanticEqual } from '../../src/core/api/meta/json-equal.ts';
import {
  controllerOf,
  keyOf,
  nameOf,
  uidOf,
  type Json,
  type KubernetesObject,
} from '../../src/core/api/meta/object.ts';
import type { AnySet } from '../../src/core/api/ordinal/any-set.ts';
import type { TransportRequest } from '../../src/core/client/transport.ts';
import type { Plan, Snapshot } from '../../src/statefulset/controller/plan/snapshot.ts';
import { brokenRule, isReady, isUp, revisionOf } from './plan-rules.ts';
import type { RolloutBudget } from './rollout-budget.ts';
import type { World } from './world.ts';

type CacheName = 'sets' | 'pods' | 'claims';
type CacheVersions = Readonly<Record<CacheName, () => string>>;

/** What one sync saw and decided. */
export interface Decision {
  readonly snapshot: Snapshot;
  readonly plan: Plan;
}

/** SS-801: newest versions that the controller has got back for its own writes. */
type Ledger = Map<CacheName, number>;

const ALLOWED: readonly RegExp[] = [
  /^(POST|PUT|PATCH|DELETE) \/api\/v1\/namespaces\/[^/]+\/pods(\/[^/]+(\/(eviction|resize))?)?$/,
  /^(POST|PUT) \/api\/v1\/namespaces\/[^/]+\/persistentvolumeclaims(\/[^/]+)?$/,
  /^(POST|PUT|PATCH|DELETE) \/apis\/apps\/v1\/namespaces\/[^/]+\/controllerrevisions(\/[^/]+)?$/,
  /^(POST|PUT|DELETE) \/apis\/policy\/v1\/namespaces\/[^/]+\/poddisruptionbudgets(\/[^/]+)?$/,
  /^PUT \/apis\/apps[^/]*\/v1[^/]*\/namespaces\/[^/]+\/(stateful|ordinal)sets\/[^/]+\/status$/,
  /^(POST|PATCH) \/api\/v1\/namespaces\/[^/]+\/events(\/[^/]+)?$/,
  /^(POST|PUT) \/apis\/coordination.k8s.io\/v1\/namespaces\/[^/]+\/leases(\/[^/]+)?$/,
  /^POST \/apis\/authorization.k8s.io\/v1\/subjectaccessreviews$/,
  /^GET /,
];

/** OS-412: allowed for an OrdinalSet, and only if the PVC has no volume when it takes effect. */
const CLAIM_DELETION = /^DELETE \/api\/v1\/namespaces\/[^/]+\/persistentvolumeclaims\/[^/]+$/;

/** Rules of a plan that no field of an OrdinalSet changes. */
const ALWAYS = ['onlyOwnPods', 'restWhileDeleted', 'deleteByUid'];

/** The writes of a migration (OS-404). */
const VOLUME_PATCH = /^PATCH \/api\/v1\/persistentvolumes\/[^/]+$/;

interface Judges {
  readonly rollouts?: RolloutBudget;
  /** A model that follows the data, so the set may migrate and replace volumes. */
  readonly judge?: ((snapshot: Snapshot, plan: Plan) => void) | undefined;
}

export class EngineAudit {
  readonly #world: World;
  readonly #name: string;
  /** Undefined: the set has more than the rules of a StatefulSet, and is judged by its database. */
  readonly #rollouts: RolloutBudget | undefined;
  readonly #judge: Judges['judge'];
  #caches: CacheVersions | undefined;
  #decisions = new Map<string, Decision>();
  #ledgers = new Map<string, Ledger>();
  /** What each set was last seen to wait for. */
  readonly #waits = new Map<string, string>();
  /** Plans that were looked at. */
  plans = 0;

  constructor(world: World, name: string, { rollouts, judge }: Judges) {
    this.#world = world;
    this.#name = name;
    this.#rollouts = rollouts;
    this.#judge = judge;
  }

  /** A new life of the process. */
  begin(caches: CacheVersions): void {
    this.#caches = caches;
    this.#decisions = new Map();
    this.#ledgers = new Map();
    this.#rollouts?.begin(this.#name);
  }

  plan(snapshot: Snapshot, plan: Plan): void {
    const { set } = snapshot;
    this.plans++;
    this.#checkFreshness(snapshot);
    this.#decisions.set(keyOf(set), { snapshot, plan });
    this.#reportWaits(keyOf(set), plan);
    this.#judge?.(snapshot, plan);
    if (isHeldByNothing(set, plan)) this.#fail('heldOnlyIfHindered', `${keyOf(set)} is Held`);
    const broken = brokenRule(snapshot, plan, this.#rollouts ? undefined : ALWAYS);
    if (broken) this.#fail(broken.rule, `${keyOf(set)}: ${broken.message}`);
  }

  /** For those who read the trace. */
  #reportWaits(key: string, { waits }: Plan): void {
    const texts = waits.map(({ object, gate, waitsFor }) => `${object} ${gate} ${waitsFor.object}`);
    const text = texts.join(', ') || 'nothing';
    if (this.#waits.get(key) === text) return;
    this.#waits.set(key, text);
    this.#world.log(this.#name, `${key} waits for ${text}`);
  }

  /** A request that is about to leave. */
  send(request: TransportRequest): void {
    const line = `${request.method} ${request.path}`;
    const hasOrdinalSet = () =>
      [...this.#decisions.values()].some(({ snapshot }) => snapshot.set.kind === 'OrdinalSet');
    const isAllowed = CLAIM_DELETION.test(line)
      ? hasOrdinalSet()
      : ALLOWED.some((pattern) => pattern.test(line));
    if (!isAllowed && !(this.#judge && VOLUME_PATCH.test(line))) this.#fail('keepsToItsOwn', line);
    const isPodDeletion = request.method === 'DELETE' && request.path.includes('/pods/');
    const body = request.body as { gracePeriodSeconds?: number } | undefined;
    // OS-603: with fencing it may, and `oneProcessPerIdentity` judges the result.
    const isFenced = () =>
      [...this.#decisions.values()].some(({ snapshot }) => snapshot.set.spec?.fencing);
    if (isPodDeletion && body?.gracePeriodSeconds !== undefined && !isFenced())
      this.#fail('neverForces', line);
    if (this.#rollouts && line.endsWith('/status')) this.#checkStatus(request.body as StatefulSet);
  }

  /** A write that has taken effect: a deletion must have hit the pod that was decided on. */
  effect({ method, path, body }: TransportRequest, reply: Json, alive: boolean): void {
    if (!this.#judge && CLAIM_DELETION.test(`${method} ${path}`)) {
      const { spec } = reply as unknown as PersistentVolumeClaim;
      if (!spec || spec.volumeName)
        this.#fail('keepsToItsOwn', `${path} was deleted with its data`);
    }
    if (method !== 'DELETE' || !path.includes('/pods/')) return;
    const pod = reply as unknown as KubernetesObject;
    const decision = [...this.#decisions.values()].find(
      ({ snapshot }) => uidOf(snapshot.set) === controllerOf(pod)?.uid,
    );
    if (alive && decision) this.#rollouts?.deleted(pod, decision);
    if (!alive) this.#rollouts?.blur();
    const { preconditions } = (body ?? {}) as { preconditions?: { uid?: string } };
    const hit = uidOf(reply as unknown as KubernetesObject);
    if (preconditions?.uid === undefined || hit === preconditions.uid) return;
    this.#fail('deletesWhatItDecidedOn', `${path}: ${hit} instead of ${preconditions.uid}`);
  }

  /** An answer that has arrived. */
  reply({ method, path, query }: TransportRequest, reply: Json): void {
    if (method === 'GET' || query?.['dryRun'] !== undefined) return;
    const object = reply as unknown as KubernetesObject;
    const version = Number(object.metadata?.resourceVersion);
    if (/sets\/[^/]+\/status$/.test(path)) this.#note(uidOf(object), 'sets', version);
    else if (/\/pods(\/[^/]+(\/resize)?)?$/.test(path)) {
      // A pod that was released has no controller any more, and is not tracked.
      const owner = controllerOf(object);
      if (owner) this.#note(owner.uid, 'pods', version);
    } else if (/\/persistentvolumeclaims(\/[^/]+)?$/.test(path)) {
      const owners = [...this.#decisions.values()].filter(({ plan }) => writes(plan, object));
      if (owners.length === 1) this.#note(uidOf(owners[0]!.snapshot.set), 'claims', version);
    }
  }

  #note(uid: string, cache: CacheName, version: number): void {
    const ledger = this.#ledgers.get(uid) ?? new Map<CacheName, number>();
    this.#ledgers.set(uid, ledger.set(cache, Math.max(ledger.get(cache) ?? 0, version)));
  }

  /** SS-801; pods that this very sync has adopted are in the snapshot as they were answered. */
  #checkFreshness({ set, pods }: Snapshot): void {
    const newest = Math.max(...pods.map(({ metadata }) => Number(metadata.resourceVersion)));
    for (const [cache, version] of this.#ledgers.get(uidOf(set)) ?? []) {
      const seen = Number(this.#caches?.[cache]());
      if (seen >= version || (cache === 'pods' && newest >= version)) continue;
      const text = `${keyOf(set)} decided with ${cache} at ${seen}, after its own write ${version}`;
      this.#fail('decidesOnFreshCaches', text);
    }
  }

  /** SS-541 … SS-548: the counts are those of the pods that the decision saw. */
  #checkStatus(body: StatefulSet): void {
    // OS-105: a sync that failed before its decision keeps the old counts, and says so.
    if (hasNoDecision(body)) return;
    const decision = this.#decisions.get(keyOf(body));
    if (!decision) return this.#fail('statusIsHonest', `${keyOf(body)}: out of nowhere`);
    if (uidOf(decision.snapshot.set) !== uidOf(body)) {
      return this.#fail('statusIsHonest', `${keyOf(body)}: that of another set`);
    }
    // OS-334: the records that are stored before a plan is carried out leave the rest unchanged.
    const withoutRecord = ({ status }: AnySet) => ({
      ...status,
      rollout: undefined,
      accepted: undefined,
    });
    const isRecord =
      !semanticEqual(body.status, decision.snapshot.set.status) &&
      semanticEqual(withoutRecord(body), withoutRecord(decision.snapshot.set));
    const wrong = isRecord ? undefined : wrongStatus(body, decision);
    if (wrong !== undefined) this.#fail('statusIsHonest', `${keyOf(body)}: ${wrong}`);
  }

  #fail(invariant: string, message: string): void {
    this.#world.fail(invariant, `${this.#name}: ${message}`);
  }
}

/** OS-303: `Held` needs a pause, a partition or `OnDelete`, or must name its cause. */
function isHeldByNothing({ spec }: AnySet, { status }: Plan): boolean {
  const { reason, message } = findCondition(status.conditions, 'Progressing') ?? {};
  const { type, rollingUpdate } = spec?.updateStrategy ?? {};
  const isHindered = spec?.paused === true || type === 'OnDelete' || !!rollingUpdate?.partition;
  return reason === 'Held' && message === undefined && !isHindered;
}

function hasNoDecision({ kind, status }: StatefulSet): boolean {
  const type = kind === 'OrdinalSet' ? 'Progressing' : 'SyncFailed';
  return findCondition(status?.conditions, type)?.reason === 'SyncFailed';
}

function writes(plan: Plan, claim: KubernetesObject): boolean {
  return plan.stages.some(({ tasks }) =>
    tasks.some(({ actions }) =>
      actions.some(
        (action) =>
          'claims' in action &&
          [...action.claims.create, ...action.claims.update].some(
            (planned) => nameOf(planned) === nameOf(claim),
          ),
      ),
    ),
  );
}

function wrongStatus({ status }: StatefulSet, { snapshot, plan }: Decision): string | undefined {
  if (!status) return 'there is none';
  const { set, pods, revisions, nowMs } = snapshot;
  const created = pods.filter((pod) => (pod.status?.phase ?? '') !== '');
  const ready = created.filter(isReady);
  const staying = created.filter((pod) => pod.metadata.deletionTimestamp === undefined);
  const at = (revision: KubernetesObject) =>
    staying.filter((pod) => revisionOf(pod) === nameOf(revision)).length;
  const exact: Record<string, [unknown, unknown]> = {
    observedGeneration: [status.observedGeneration, set.metadata.generation],
    replicas: [status.replicas, created.length],
    readyReplicas: [status.readyReplicas, ready.length],
    availableReplicas: [
      status.availableReplicas,
      ready.filter((pod) => isUp(pod, set, nowMs)).length,
    ],
    updatedReplicas: [status.updatedReplicas, at(revisions.update)],
    updateRevision: [status.updateRevision, nameOf(revisions.update)],
  };
  for (const [field, [told, counted]] of Object.entries(exact)) {
    if (told !== counted) return `${field} is told as ${String(told)}, not ${String(counted)}`;
  }
  const updates = plan.stages.filter(({ step }) => step === 'update');
  const deletions = updates.flatMap(({ tasks }) => tasks).length;
  const current = at(revisions.current);
  const isCurrent =
    status.currentRevision === nameOf(revisions.current) &&
    (status.currentReplicas ?? 0) <= current &&
    (status.currentReplicas ?? 0) >= current - deletions;
  const replicas = set.spec?.replicas ?? 1;
  const isComplete =
    [status.replicas, status.readyReplicas, status.updatedReplicas].every((n) => n === replicas) &&
    status.currentReplicas === replicas &&
    status.currentRevision === status.updateRevision;
  if (isCurrent || isComplete) return undefined;
  return `currentReplicas is told as ${status.currentReplicas} of ${status.currentRevision}`;
}
