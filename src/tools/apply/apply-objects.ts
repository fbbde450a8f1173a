// Creates or updates objects one after the other, as `kubectl apply` does.
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring } from '../../core/api/meta/status-error.ts';
import { effectiveChanges } from '../../core/api/ordinal/effective-changes.ts';
import { errorMessage, OrdinalError } from '../../core/base/errors.ts';
import { KindFinder, type ServedKind } from '../../core/client/kind-finder.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { poll } from '../../core/client/poll.ts';
import { applyObject, isSchemaFault, locateManifest } from '../explain/try-apply.ts';
import { definedKindOf, groupKindOf, kindAndNameOf } from '../lint/plan/object-names.ts';

export interface AppliedObject {
  readonly object: KubernetesObject;
  readonly kind: ServedKind;
  readonly outcome: 'created' | 'configured' | 'unchanged';
}

interface ApplyOptions {
  readonly onApplied: (applied: AppliedObject) => void;
  readonly onWarning: (manifest: KubernetesObject, text: string) => void;
  /** The file and the line that an error is about. */
  readonly placeOf: (manifest: KubernetesObject, problem: string) => string;
}

/** How long a CRD of the same manifests may take to be served. */
const SERVED = { timeoutMs: 30_000, intervalMs: 100 };
/** How long the changed schema of such a CRD may take to be in effect. */
const IN_EFFECT = { timeoutMs: 5000, intervalMs: 100 };

/** Stops at the first failure, with OrdinalError `ORD_APPLY_PARTIAL`. */
export async function applyObjects(
  { client, namespace }: OpenCluster,
  manifests: readonly KubernetesObject[],
  { onApplied, onWarning, placeOf }: ApplyOptions,
): Promise<AppliedObject[]> {
  const done: AppliedObject[] = [];
  let kinds = new KindFinder(client);
  const findAgain = (manifest: KubernetesObject) => (kinds = new KindFinder(client)).find(manifest);
  const applyOne = async (manifest: KubernetesObject): Promise<AppliedObject> => {
    const kind =
      (await kinds.find(manifest)) ?? (await poll(() => findAgain(manifest), Boolean, SERVED)).last;
    if (!kind) throw new Error(`the API server does not serve ${manifest.kind}`);
    const place = kind.namespaced ? namespaceOf(manifest) || namespace : undefined;
    const { placed, path } = locateManifest(manifest, kind, place);
    const write = () =>
      applyObject(placed, { client, path, onWarning: (text) => onWarning(manifest, text) });
    const hasNewSchema = done.some(
      ({ object, outcome }) =>
        outcome === 'configured' && definedKindOf(object) === groupKindOf(manifest),
    );
    const early = hasNewSchema
      ? await poll(() => write().catch(ignoring(isSchemaFault)), Boolean, IN_EFFECT)
      : undefined;
    const { live, stored } = early?.last ?? (await write());
    if (!live) return { object: stored, kind, outcome: 'created' };
    const isChanged = effectiveChanges(live, stored).length > 0;
    return { object: stored, kind, outcome: isChanged ? 'configured' : 'unchanged' };
  };
  for (const manifest of manifests) {
    const applied = await applyOne(manifest).catch((cause: unknown) => {
      const problem = errorMessage(cause);
      const labels = (some: readonly KubernetesObject[]) =>
        some.map(kindAndNameOf).join(', ') || 'none';
      const message =
        `${placeOf(manifest, problem)}: ${kindAndNameOf(manifest)} failed: ${problem}. ` +
        `Applied: ${labels(manifests.slice(0, done.length))}. ` +
        `Not applied: ${labels(manifests.slice(done.length))}`;
      const action = 'correct the cause, and run the same command again';
      throw new OrdinalError('ORD_APPLY_PARTIAL', message, { action, cause });
    });
    done.push(applied);
    onApplied(applied);
  }
  return done;
}
