// Creates the objects of a restore, and keeps going when the cluster rejects one: a later object
// may remove the cause, as the Deployment of a conversion webhook does.
import { titleOf, type KubernetesObject, namespaceOf } from '../../../../core/api/meta/object.ts';
import { StatusError } from '../../../../core/api/meta/status-error.ts';
import { isSet } from '../../../../core/api/ordinal/any-set.ts';
import { sleep, monotonicMs, systemClock } from '../../../../core/base/clock.ts';
import { errorMessage, OrdinalError } from '../../../../core/base/errors.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import type { OperationContext } from '../../../../core/volume-copy/operation-context.ts';
import { withoutRefusedAddress } from '../../objects/fixed-addresses.ts';
import { withInvalidSetAnnotation } from '../../objects/invalid-sets.ts';
import type { ObjectCreator, TwoStepCreation } from '../objects/create-objects.ts';
import { dependsOnMissing } from '../objects/object-needs.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { statusRestoreSteps } from '../operators/status-stages.ts';
import { resumeRollout, withoutMembers } from './resume-rollout.ts';

/** How long to retry after the last success. A webhook's pod may have to pull its image first. */
const RETRY_MS_MAX = 120_000;
const PAUSES_MS = [100, 200, 500, 1000, 2000];
/**
 * Matches the temporary errors that occur while the control plane is still setting up a new
 * namespace or quota.
 */
const NOT_READY = /serviceaccount "default" not found|status unknown for quota/;

interface Rejection {
  readonly reason: string;
  readonly isTemporary: boolean;
  /** Absent: another attempt is pointless. */
  readonly retry?: () => Promise<void>;
}

export class RestoreQueue {
  readonly #client: Client;
  readonly #maker: ObjectCreator;
  readonly #all: readonly KubernetesObject[];
  readonly #wanted: ReadonlyMap<KubernetesObject, ObjectToRestore>;
  readonly #work: OperationContext;
  readonly #rejected = new Map<KubernetesObject, Rejection>();

  constructor(
    { client, maker }: { client: Client; maker: ObjectCreator },
    wanted: readonly ObjectToRestore[],
    work: OperationContext,
  ) {
    this.#client = client;
    this.#maker = maker;
    this.#wanted = new Map(wanted.map((entry) => [entry.object, entry]));
    this.#all = [...this.#wanted.keys()];
    this.#work = work;
  }

  /** The reason for each object that is not restored. */
  get left(): Map<KubernetesObject, string> {
    return new Map([...this.#rejected].map(([object, { reason }]) => [object, reason]));
  }

  /** Records an object that cannot be restored. What depends on its data is held back. */
  giveUp(object: KubernetesObject, reason: string): void {
    this.#rejected.set(object, { reason, isTemporary: false });
  }

  async create(objects: readonly KubernetesObject[]): Promise<void> {
    for (const object of objects) {
      if (!this.#rejected.has(object)) await this.#attempt(object, () => this.#create(object));
    }
  }

  /** Retries what was rejected, and then connects the objects to their owners. */
  async finish(): Promise<void> {
    await this.#retry();
    const missing = new Set([...this.#rejected.keys()].map(({ metadata }) => metadata.uid));
    // An object whose owner could not be restored keeps its restore annotation, so that the run
    // that restores the owner can complete it.
    const owned = this.#maker.unowned.filter(
      ({ metadata }) => !metadata.ownerReferences?.some(({ uid }) => missing.has(uid)),
    );
    for (const object of owned) await this.#attempt(object, () => this.#maker.giveOwners(object));
    if (owned.some((object) => this.#rejected.has(object))) await this.#retry();
  }

  async #retry(): Promise<void> {
    const { signal, warn, timeoutMs = RETRY_MS_MAX } = this.#work;
    let progressMs = monotonicMs(systemClock);
    for (let pauses = 0; this.#rejected.size > 0;) {
      const before = this.#rejected.size;
      for (const [object, { retry }] of new Map(this.#rejected)) {
        if (retry) await this.#attempt(object, retry);
      }
      if (this.#rejected.size < before) {
        progressMs = monotonicMs(systemClock);
        continue;
      }
      const awaited = [...this.#rejected].find(([, { isTemporary }]) => isTemporary);
      if (!awaited || monotonicMs(systemClock) - progressMs > timeoutMs) return;
      if (pauses === PAUSES_MS.length)
        warn(`retrying ${titleOf(awaited[0])}: ${awaited[1].reason}`);
      await sleep(systemClock, PAUSES_MS[pauses++] ?? PAUSES_MS.at(-1)!, signal);
    }
  }

  async #attempt(object: KubernetesObject, retry: () => Promise<void>): Promise<void> {
    this.#work.signal.throwIfAborted();
    try {
      await retry();
      this.#rejected.delete(object);
    } catch (error) {
      this.#work.signal.throwIfAborted();
      const cause = (error as Error).cause ?? error;
      // Without a connection or a login, every other object would fail as well.
      const isOfObject = cause instanceof StatusError ? cause.code !== 401 : isOwnError(cause);
      if (!isOfObject) throw error;
      const reason = errorMessage(cause);
      this.#rejected.set(object, { reason, isTemporary: isTemporary(cause), retry });
    }
  }

  async #create(object: KubernetesObject): Promise<void> {
    const missing = [...this.#rejected.keys()].find((other) =>
      dependsOnMissing(object, other, this.#all),
    );
    if (missing) {
      throw new OrdinalError('ORD_RESTORE', `it must not start without ${titleOf(missing)}`);
    }
    const { earlier, memberRevisions, volume } = this.#wanted.get(object) ?? {};
    // If the PVC has been deleted since it was filled, it must not come back empty.
    if (volume) return await this.#maker.completeOne(object);
    if (earlier?.[0] && isSet(object)) {
      const rollout = { set: object, earlier, memberRevisions };
      const finish = () => resumeRollout(this.#client, rollout, this.#work);
      return await this.#maker.makeOne(object, { first: withoutMembers(earlier[0]), finish });
    }
    const invalid = withInvalidSetAnnotation(object);
    if (invalid) {
      this.#work.warn(
        `${titleOf(object)} was invalid when it was backed up, and starts no pod until you correct it`,
        `see ${quotedCommand('ordinal', 'why', '-n', namespaceOf(object))}`,
      );
      return await this.#maker.makeOne(object, { first: invalid, finish: async () => {} });
    }
    const stages = statusRestoreSteps(this.#client, object, this.#work);
    await this.#createWithFreeAddresses(object, stages);
  }

  /** A Service gets a new address in place of one that is taken or out of range. */
  async #createWithFreeAddresses(object: KubernetesObject, stages: TwoStepCreation | undefined) {
    await this.#maker.makeOne(object, stages).catch(async (error: unknown) => {
      const { cause } = error as Error;
      const refusal = cause instanceof StatusError ? cause.message : '';
      const other = withoutRefusedAddress(stages?.first ?? object, refusal);
      if (!other) throw error;
      await this.#createWithFreeAddresses(object, { first: other.service, finish: async () => {} });
      this.#work.warn(
        `${titleOf(object)} has ${other.what}, because the cluster refused the stored value: ${refusal}`,
      );
    });
  }
}

const isOwnError = (error: unknown) =>
  error instanceof OrdinalError && ['ORD_RESTORE', 'ORD_TIMEOUT'].includes(error.code);

function isTemporary(error: unknown): boolean {
  if (!(error instanceof StatusError)) return (error as OrdinalError).code === 'ORD_TIMEOUT';
  return error.code >= 500 || [409, 429].includes(error.code) || NOT_READY.test(error.message);
}
