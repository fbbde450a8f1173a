// The only way in which the tools stop a running pod. A command reviews and searches the pods
// before it changes anything, and each request that stops one is prepared here.
// plan/exemptions.ts says what a purpose does without.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf, namespacedName, namespaceOf, uidOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { pods as podResource } from '../../core/api/resources.ts';
import { allOrFirstError } from '../../core/base/all-or-first-error.ts';
import { monotonicMs, systemClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { quotedCommand } from '../../core/base/pure/command.ts';
import { warningOf } from '../../core/base/pure/warning.ts';
import type { Client } from '../../core/client/client.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import {
  operationContextOf,
  timeoutOf,
  type OperationContext,
} from '../../core/volume-copy/operation-context.ts';
import { ACCEPT_ANNOTATION } from '../catalog/plan/data/data-outside.ts';
import { findStrayDatabase } from './find-stray-databases.ts';
import { maySave, PAUSE_MARGIN_MS, saveBeforeStop, type LastSave } from './last-save.ts';
import { effectOf, type StopPurpose } from './plan/exemptions.ts';
import type { StopFacts } from './plan/stop-facts.ts';
import { reasonsAgainstStop, refusalAmong, type StopReason } from './plan/stop-reasons.ts';
import { readNextPodFacts, type RunningMember } from './read-next-pod.ts';
import { readWorkload } from './read-workload.ts';
import { requestEviction } from './request-eviction.ts';

/** What only the command knows about a stop. */
type Circumstances = (facts: StopFacts) => Partial<StopFacts>;

const CODES = {
  backup: 'ORD_BACKUP_STOP',
  restore: 'ORD_RESTORE_IN_PLACE',
  move: 'ORD_MOVE_REFUSED',
  request: 'ORD_DATA_LOSS',
} as const;

/** After this time, a pause may end before the pod does, so the server is asked again. */
const PREPARED_MS = PAUSE_MARGIN_MS / 2;

export class StopGate {
  readonly #client: Client;
  /** Absent if nothing can be run in the pods. */
  readonly #cluster: OpenCluster | undefined;
  readonly #purpose: StopPurpose;
  readonly #work: OperationContext;
  /** By the UID of the pod. */
  readonly #prepared = new Map<string, LastSave & { readonly atMs: number }>();

  constructor(
    cluster: OpenCluster | { readonly client: Client },
    purpose: StopPurpose,
    work = operationContextOf({}),
  ) {
    this.#client = cluster.client;
    this.#cluster = 'connection' in cluster ? cluster : undefined;
    this.#purpose = purpose;
    this.#work = work;
  }

  /** What the API objects have against the stop. A pod in which nothing runs is down already. */
  async review(running: RunningMember, more?: Circumstances): Promise<StopReason[]> {
    const { containerStatuses = [] } = running.member.pod.status ?? {};
    if (!containerStatuses.some(({ state }) => state?.running)) return [];
    const facts = await readNextPodFacts(this.#client, running, this.#work);
    return await this.judge({ ...facts, ...more?.(facts) });
  }

  /** What the containers of these pods have against their stop. It only reads. */
  async search(pods: readonly Pod[]): Promise<StopReason[]> {
    const cluster = this.#cluster;
    const reasons: StopReason[] = [];
    for (const pod of cluster ? pods : []) {
      const [stray, unsaved] = await Promise.all([
        this.#findStray(cluster!, pod),
        this.#trySave(cluster!, pod),
      ]);
      reasons.push(...(await this.judge({ pod, stray, unsaved })));
    }
    return reasons;
  }

  /** For facts that the command has read itself. The workload may accept some of the reasons. */
  async judge(facts: StopFacts): Promise<StopReason[]> {
    const reasons = reasonsAgainstStop(facts, this.#purpose);
    if (!reasons.some(({ isAcceptable }) => isAcceptable)) return reasons;
    const workload = (await readWorkload(this.#client, facts.pod)) ?? facts.pod;
    return reasons.flatMap((reason) => {
      const annotation = `${ACCEPT_ANNOTATION}${reason.rule}`;
      if (!reason.isAcceptable) return reason;
      if (workload.metadata.annotations?.[annotation]?.trim()) return [];
      if (!reason.isRefusal) return reason;
      const target = [`${workload.kind.toLowerCase()}/${nameOf(workload)}`, `${annotation}=REASON`];
      const accept = quotedCommand('kubectl', 'annotate', ...target, '-n', namespaceOf(workload));
      return { ...reason, remedy: `${reason.remedy}, or accept that with ${accept}` };
    });
  }

  /** Throws OrdinalError for a refusal, and prints the warnings. */
  enforce(reasons: readonly StopReason[]): void {
    const refusal = refusalAmong(reasons);
    if (refusal)
      throw new OrdinalError(CODES[this.#purpose], refusal.message, { action: refusal.remedy });
    for (const { rule, message, remedy } of reasons.filter((one) => one.severity === 'warning'))
      this.#work.warn(...warningOf(rule, message, remedy));
  }

  /** Prepares the pods, and then sends a request that stops them, such as a scale-down. */
  async stop<T>(pods: readonly Pod[], request: () => Promise<T>): Promise<T> {
    await this.#prepare(pods).catch(async (error: unknown) => {
      await this.#resume(pods);
      throw error;
    });
    // A request may take effect although it fails, so the pauses then end by themselves.
    return await request();
  }

  async delete(pod: Pod): Promise<void> {
    await this.stop([pod], () => deleteSparePod(this.#client, pod));
  }

  /** Returns the reason if a PodDisruptionBudget or a precondition forbids the eviction. */
  async evict(pod: Pod, preconditions = {}): Promise<string | undefined> {
    const evict = (isDryRun: boolean) =>
      requestEviction(this.#client, pod, { preconditions, isDryRun });
    // Clients must not wait for a server whose eviction is then refused.
    const foreseen = this.#needsSave(pod) ? await evict(true) : undefined;
    const obstacle = foreseen ?? (await this.stop([pod], () => evict(false)));
    if (obstacle !== undefined) await this.#resume([pod]);
    return obstacle;
  }

  #needsSave = (pod: Pod) =>
    !!this.#cluster && effectOf('keys-lost-on-stop', this.#purpose) !== 'skip' && maySave(pod);

  async #findStray(cluster: OpenCluster, pod: Pod) {
    const effect = effectOf('stray-database', this.#purpose);
    if (effect === 'skip') return undefined;
    const found = await findStrayDatabase(cluster, { pod }, this.#work);
    if (!found?.isGuess || effect !== 'refuse') return found;
    return await findStrayDatabase(cluster, { pod, timeoutMs: timeoutOf(this.#work) }, this.#work);
  }

  /** Only a refusal has to be known in advance. */
  async #trySave(cluster: OpenCluster, pod: Pod) {
    if (!maySave(pod) || effectOf('keys-lost-on-stop', this.#purpose) !== 'refuse')
      return undefined;
    return (await saveBeforeStop(cluster, { pod, isTrial: true }, this.#work)).objection;
  }

  /** One server may save for so long that the pause of another ends, so this goes round again. */
  async #prepare(pods: readonly Pod[]): Promise<void> {
    const isDue = (pod: Pod) =>
      monotonicMs(systemClock) - (this.#prepared.get(uidOf(pod))?.atMs ?? -Infinity) > PREPARED_MS;
    const saving = pods.filter(this.#needsSave);
    for (let round = 0; round <= saving.length && saving.some(isDue); round++) {
      const reasons: StopReason[] = [];
      const save = async (pod: Pod) => void reasons.push(...(await this.#save(pod)));
      await allOrFirstError(saving.filter(isDue).map(save));
      this.enforce(reasons);
    }
  }

  async #save(pod: Pod): Promise<StopReason[]> {
    const saved = await saveBeforeStop(this.#cluster!, { pod, isTrial: false }, this.#work);
    // Another attempt would only wait, or fail, once more.
    const atMs = saved.objection ? Infinity : monotonicMs(systemClock);
    this.#prepared.set(uidOf(pod), { ...saved, atMs });
    const { objection } = saved;
    const undo = this.#purpose === 'restore' ? ', so the undo may lack them' : '';
    const unsaved = objection && { ...objection, message: objection.message + undo };
    return await this.judge({ pod, unsaved });
  }

  async #resume(pods: readonly Pod[]): Promise<void> {
    const saves = pods.flatMap((pod) => this.#prepared.get(uidOf(pod)) ?? []);
    for (const pod of pods) this.#prepared.delete(uidOf(pod));
    await Promise.all(saves.map(({ resume }) => resume()));
  }
}

/** For a pod whose data nobody needs: a placeholder, or the duplicate of a member. */
export async function deleteSparePod(client: Client, pod: Pod): Promise<void> {
  await client
    .resource(podResource)
    .delete(namespacedName(pod), { preconditions: { uid: uidOf(pod) } })
    .catch(ignoring(isNotFound));
}
