// Writes new sizes and the edits of claim templates to existing PVCs, for one sync (OS-401, OS-416,
// OS-418). A refused edit is only reported, so that it holds up no other work of the set.
import type { PersistentVolumeClaim } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { isConflict, StatusError } from '../../../core/api/meta/status-error.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { persistentVolumeClaims } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import type { WriteLog } from '../../../core/workload/write-log.ts';
import type { ClaimWrite } from '../plan/volumes/claim-writes.ts';
import type { TrackedCache } from '../set-caches.ts';
import type { SetEvents } from '../status/set-events.ts';

/** The codes of validation, quotas and admission, which a quick retry would get again. */
const REFUSALS = [400, 403, 422];

const isRefusal = (error: unknown) =>
  error instanceof StatusError && REFUSALS.includes(error.status.code ?? 0);

interface EditorContext {
  readonly client: Client;
  readonly set: AnySet;
  readonly writes: WriteLog<TrackedCache>;
  readonly events: Pick<SetEvents, 'growthFailed' | 'claimEditRefused'>;
}

const withClass = (claim: PersistentVolumeClaim, volumeAttributesClassName: string) => ({
  ...claim,
  spec: { ...claim.spec, volumeAttributesClassName },
});

export class ClaimEditor {
  readonly #context: EditorContext;
  readonly #wanted: ReadonlyMap<string, ClaimWrite>;
  /** The PVCs as this sync has written them, by name. */
  readonly written = new Map<string, PersistentVolumeClaim>();

  constructor(wanted: readonly ClaimWrite[], context: EditorContext) {
    this.#wanted = new Map(wanted.map((write) => [nameOf(write.claim), write]));
    this.#context = context;
  }

  /** Sends the PVC with its new size. Throws if its StorageClass cannot expand volumes. */
  async grow(larger: PersistentVolumeClaim): Promise<void> {
    const { attributesClass } = this.#wanted.get(nameOf(larger)) ?? {};
    const { events } = this.#context;
    try {
      const refusal = attributesClass && (await this.#try(withClass(larger, attributesClass)));
      if (attributesClass && !refusal) return;
      await this.#update(larger);
      if (refusal) events.claimEditRefused(nameOf(larger), refusal);
    } catch (error) {
      if (!isConflict(error)) events.growthFailed(nameOf(larger), error);
      throw error;
    }
  }

  /** Writes what no expansion has taken along, and returns the first error that is no refusal. */
  async finish(): Promise<unknown> {
    let failure: unknown;
    for (const write of this.#wanted.values())
      await this.#edit(write).catch((error: unknown) => (failure ??= error));
    return failure;
  }

  /** The metadata and the class are sent apart, so that one can be refused without the other. */
  async #edit({ claim, labels, annotations, attributesClass, awaitsSize }: ClaimWrite) {
    const latest = () => this.written.get(nameOf(claim)) ?? claim;
    const send = async (edited: PersistentVolumeClaim) => {
      const refusal = await this.#try(edited);
      if (refusal) this.#context.events.claimEditRefused(nameOf(claim), refusal);
    };
    if (!jsonEqual([labels, annotations], [{}, {}])) {
      const metadata = {
        ...latest().metadata,
        labels: { ...latest().metadata.labels, ...labels },
        annotations: { ...latest().metadata.annotations, ...annotations },
      };
      await send({ ...latest(), metadata });
    }
    if (attributesClass && !awaitsSize) await send(withClass(latest(), attributesClass));
  }

  /** Returns the refusal, if there is one. */
  async #try(claim: PersistentVolumeClaim): Promise<unknown> {
    try {
      await this.#update(claim);
      return undefined;
    } catch (error) {
      if (isRefusal(error)) return error;
      throw error;
    }
  }

  async #update(claim: PersistentVolumeClaim): Promise<void> {
    const { client, set, writes } = this.#context;
    const written = await client.resource(persistentVolumeClaims).update(claim);
    writes.record({ key: keyOf(set), uid: uidOf(set) }, 'claims', written);
    this.written.set(nameOf(claim), written);
  }
}
