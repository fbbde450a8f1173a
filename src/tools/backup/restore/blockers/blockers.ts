// Keeps the workloads of one namespace from starting on the PVCs that a restore writes.
import type { Pod } from '../../../../core/api/generated/types.ts';
import {
  isTerminating,
  nameOf,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { isRestoreBlockerPod } from '../../../../core/api/ordinal/restore-blocker.ts';
import { isPartlyRestored } from '../../../../core/api/ordinal/restore-marks.ts';
import { allOrFirstError } from '../../../../core/base/all-or-first-error.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { type OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { isUnexamined } from '../../../../core/volume-guard/plan/reason.ts';
import { isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { isSuspendedFor, resumeCommands } from '../../../owners/plan/suspension.ts';
import { resumeOwners } from '../../../owners/suspend-owners.ts';
import type { StopGate } from '../../../stops/stop-gate.ts';
import {
  blockerObstacle,
  claimWorkloads,
  listWorkloads,
  type ClaimWorkload,
  type LiveAndStoredWorkloads,
  readWorkloadOwners,
} from '../../objects/claim-workloads.ts';
import { viewNamespace, type NamespaceView } from '../../objects/namespace-view.ts';
import {
  claimsOfBlocker,
  isBlockerActive,
  isBlockerNeeded,
  withClaims,
} from '../../plan/blocker-pod.ts';
import { claimFacts } from '../live/claim-facts.ts';
import type { ClaimFacts } from '../plan/claim-state.ts';
import {
  blockerNameOf,
  createBlocker,
  isUsedByOtherRestore,
  patchPod,
  removeBlocker,
  replacePendingPods,
} from './blocker.ts';
import { stopPodsUsingClaims } from './stop-pods-using-claims.ts';
import { stopUnblockableWorkloads } from './unblocked-workloads.ts';

export interface BlockerOptions {
  /** Suspend the owners of workloads that cannot be blocked, instead of refusing. */
  readonly suspend?: boolean | undefined;
}

export interface BlockerScope extends BlockerOptions {
  readonly namespace: string;
  /** The names of all PVCs that the restore may write. */
  readonly claims: readonly string[];
  /** PVCs that the restore leaves as they are. An earlier run may have left a blocker for them. */
  readonly kept?: readonly string[] | undefined;
  readonly backup: string;
  /** The objects of the backup. */
  readonly objects: readonly KubernetesObject[];
  /** The restore's Job, if the restore keeps set members stopped by holding their pod names. */
  readonly holder?: string | undefined;
  /** Further annotations for the blockers. */
  readonly annotations?: Readonly<Record<string, string>>;
  /**
   * The PVCs that the restore does not recreate. They need no blocker, because their member is
   * stopped.
   */
  readonly intact?: readonly string[];
  readonly gate: StopGate;
}

export class Blockers {
  readonly #client: Client;
  readonly #scope: BlockerScope;
  readonly #work: OperationContext;
  /** The blocker pods by PVC name. A PVC has none if its workloads are stopped in another way. */
  readonly #raised = new Map<string, Pod[]>();
  readonly #unused = new Set<string>();
  /** The UIDs of the pods that had ended before anything was written. */
  #ended = new Set<string>();

  constructor(client: Client, scope: BlockerScope, work: OperationContext) {
    this.#client = client;
    this.#scope = scope;
    this.#work = work;
  }

  /** A dry run of `raise`: throws if a workload's pod template would make `raise` fail. */
  async check(): Promise<void> {
    const { claims, gate, suspend = false } = this.#scope;
    const workloads = this.#obstaclesOf(await this.#workloadsToBlock(claims));
    await stopUnblockableWorkloads(
      this.#client,
      { workloads, suspend, gate, isDryRun: true },
      this.#work,
    );
  }

  /** Resolves when no further pod can start on these PVCs. Throws OrdinalError `ORD_OWNER`. */
  async raise(claims: readonly string[]): Promise<void> {
    const { holder, backup, annotations, gate, suspend = false } = this.#scope;
    const workloads = await this.#workloadsToBlock(claims);
    const byBlocker = new Map<string, ClaimWorkload[]>();
    // A blocker is created even if it cannot block the workload, because it shows backups and the
    // next run that a restore has begun.
    for (const workload of workloads.filter(({ selector }) => selector)) {
      const name = blockerNameOf(workload);
      byBlocker.set(name, [...(byBlocker.get(name) ?? []), workload]);
    }
    const raised: Pod[] = [];
    const refusals = new Map<ClaimWorkload, string>();
    const raise = async (same: readonly ClaimWorkload[]) => {
      const workload = {
        ...same[0]!,
        claims: same.flatMap((claimWorkload) => claimWorkload.claims),
      };
      try {
        raised.push(
          await createBlocker(this.#client, { workload, holder, backup, annotations }, this.#work),
        );
      } catch (error) {
        if (!(error instanceof OrdinalError) || error.code !== 'ORD_HELPER_POD') throw error;
        for (const claimWorkload of same) refusals.set(claimWorkload, error.message);
      }
    };
    await allOrFirstError([...byBlocker.values()].map(raise));
    const unblocked = this.#obstaclesOf(workloads, refusals);
    await stopUnblockableWorkloads(
      this.#client,
      { workloads: unblocked, suspend, gate },
      this.#work,
    );
    for (const claim of claims) {
      this.#raised.set(
        claim,
        raised.filter((blocker) => claimsOfBlocker(blocker).includes(claim)),
      );
    }
    const view = await viewNamespace(this.#client, this.#scope.namespace);
    const hasNoData = (name: string) => {
      const { live, isBeingFilled, user } = claimFacts(name, view);
      return !live || (!user && (isBeingFilled || isUnexamined(live) || isTerminating(live)));
    };
    // Only a PVC with a known workload can be recorded as unused. Without one, no blocker keeps
    // pods from using the PVC once it is created.
    const isGuarded = (name: string) =>
      workloads.some((workload) => workload.claims.includes(name));
    await this.recordUnused(claims.filter((name) => isGuarded(name) && hasNoData(name)));
  }

  /** Stops the pods that run on the PVCs. Call it when the blockers are raised. */
  async stopUsers(): Promise<void> {
    const pods = await stopPodsUsingClaims(this.#client, this.#scope, this.#work);
    this.#ended = new Set(pods.filter(isTerminal).map(uidOf));
  }

  /**
   * Records on the blockers that these PVCs have no data. This run or a later one may then delete a
   * new PVC with one of these names.
   */
  async recordUnused(claims: readonly string[]): Promise<void> {
    for (const claim of claims) this.#unused.add(claim);
    const blockers = new Set(claims.flatMap((claim) => this.#raised.get(claim) ?? []).map(uidOf));
    if (blockers.size === 0) return;
    for (const blocker of await listPods(this.#client, this.#scope.namespace)) {
      if (!blockers.has(uidOf(blocker))) continue;
      const unused = claims.filter((claim) => claimsOfBlocker(blocker).includes(claim));
      await patchPod(this.#client, blocker, {
        annotations: withClaims(blocker, { claims: [], unused }),
      });
    }
  }

  factsOf(claim: string, view: NamespaceView): ClaimFacts & { readonly isBlocked: boolean } {
    const isStillThere = (blocker: Pod) =>
      view.pods.some((pod) => uidOf(pod) === uidOf(blocker) && isBlockerActive(pod));
    const isBlocked = this.#raised.get(claim)?.every(isStillThere) ?? false;
    if (!isBlocked) this.#unused.delete(claim);
    const pods = view.pods.filter((pod) => !this.#ended.has(uidOf(pod)));
    const facts = claimFacts(claim, { ...view, pods });
    return { ...facts, isBlocked, isKnownUnused: facts.isKnownUnused || this.#unused.has(claim) };
  }

  /** Lets the workloads start whose data is complete, and reports those that stay down. */
  async release(): Promise<void> {
    const { namespace, claims, holder, kept = [] } = this.#scope;
    const view = await viewNamespace(this.#client, namespace);
    const isOurs = (pod: Pod) =>
      isRestoreBlockerPod(pod) &&
      claimsOfBlocker(pod).some((claim) => [...claims, ...kept].includes(claim));
    const removed: Pod[] = [];
    for (const blocker of view.pods.filter(isOurs)) {
      if (await isUsedByOtherRestore(this.#client, blocker, holder)) continue;
      if (isBlockerNeeded(blocker, view)) this.#reportBlocker(blocker);
      else removed.push(blocker);
    }
    await allOrFirstError(removed.map((blocker) => removeBlocker(this.#client, blocker)));
    if (removed.length > 0) await replacePendingPods(this.#client, removed);
    const isComplete = (name: string) =>
      view.claims.some(
        (claim) => nameOf(claim) === name && !isTerminating(claim) && !isPartlyRestored(claim),
      );
    await this.#resume(claims.every(isComplete));
  }

  /** Reports what keeps the workloads down after a failure, and changes nothing. */
  async report(): Promise<void> {
    for (const blocker of new Set([...this.#raised.values()].flat())) this.#reportBlocker(blocker);
    await this.#resume(false);
  }

  #reportBlocker(blocker: Pod): void {
    this.#work.warn(
      `pod ${namespaceOf(blocker)}/${nameOf(blocker)} keeps the pods that use PVC ${claimsOfBlocker(blocker).join(', ')} from starting until a restore succeeds`,
      `delete it only if they may start without their data`,
    );
  }

  async #resume(isSafe: boolean): Promise<void> {
    const { namespace, claims } = this.#scope;
    const all = await readWorkloadOwners(
      this.#client,
      claimWorkloads(claims, await this.#candidates()),
    );
    const purpose = { command: 'restore', namespace, claims } as const;
    const owners = all.filter((owner) => isSuspendedFor(owner, purpose));
    const report = this.#work.warn;
    if (isSafe || owners.length === 0)
      return await resumeOwners(this.#client, { purpose, owners, report });
    report(
      `Ordinal does not resume what --suspend has suspended until a restore succeeds`,
      `to resume it now, run${resumeCommands(owners).trimEnd()}`,
    );
  }

  async #workloadsToBlock(claims: readonly string[]): Promise<ClaimWorkload[]> {
    const candidates = await this.#candidates();
    const recreated = claims.filter((claim) => !this.#scope.intact?.includes(claim));
    return [
      ...claimWorkloads(claims, candidates).filter(({ isOfMembers }) => !isOfMembers),
      ...claimWorkloads(recreated, candidates).filter(({ isOfMembers }) => isOfMembers),
    ];
  }

  /**
   * Returns why each workload cannot be blocked. Members that the restore holds are exempt: their
   * stopped pods keep their names, so the set cannot start them, whatever its template says.
   */
  #obstaclesOf(workloads: readonly ClaimWorkload[], refusals?: ReadonlyMap<ClaimWorkload, string>) {
    const exposed = workloads.filter(({ isOfMembers }) => !isOfMembers || !this.#scope.holder);
    return new Map(
      exposed.flatMap((workload) => {
        const obstacle = blockerObstacle(workload) ?? refusals?.get(workload);
        return obstacle ? [[workload, obstacle] as const] : [];
      }),
    );
  }

  async #candidates(): Promise<LiveAndStoredWorkloads> {
    const { namespace, objects } = this.#scope;
    const [live, pods] = await Promise.all([
      listWorkloads(this.#client, namespace),
      listPods(this.#client, namespace),
    ]);
    const stored = objects.filter((object) => namespaceOf(object) === namespace);
    return { live, stored, pods };
  }
}
