// Says what a deletion or a scale-down would do to the data in volumes.
import type { PersistentVolume, PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { isBuiltIn } from '../../core/api/meta/built-in.ts';
import { jsonText } from '../../core/api/meta/exact-json.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { persistentVolumes } from '../../core/api/resources.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { asLoss, type Concern } from '../../core/base/pure/concern.ts';
import { concernText } from '../../core/base/pure/warning.ts';
import type { Client } from '../../core/client/client.ts';
import { fateOfData, isRetained } from '../owners/plan/storage.ts';
import type { ClaimFate, KnownClaims } from './plan/claim-fates.ts';
import { readClaims } from './read-claims.ts';

export interface DataReview {
  readonly concerns: readonly Concern[];
  /** The PVCs that outlive their set or their member. */
  readonly kept: readonly KeptClaim[];
}

interface KeptClaim extends Pick<PersistentVolumeClaim, 'metadata'> {
  /** Absent in this cluster. */
  readonly context?: string;
}

export async function reviewData(
  client: Client,
  targets: readonly KubernetesObject[],
  fatesOf: (known: KnownClaims) => ClaimFate[],
): Promise<DataReview> {
  if (targets.length === 0) return { concerns: [], kept: [] };
  const concerns = targets.filter(({ kind }) => kind === 'PersistentVolume').flatMap(riskOfVolume);
  try {
    const fates = fatesOf(await readClaims(client, targets));
    for (const fate of fates) concerns.push(...(await risksOfClaim(client, fate)));
    const kept = fates.flatMap(({ claim, context, loss }) =>
      loss === undefined ? { ...claim, ...(context && { context }) } : [],
    );
    return { concerns, kept };
  } catch (error) {
    // Whoever may not see PVCs can still delete a ConfigMap, or scale a stateless Deployment.
    if (isForbidden(error) && !targets.some(mayHoldData)) return { concerns, kept: [] };
    return { concerns: [...concerns, unfinishedCheck(error)], kept: [] };
  }
}

async function risksOfClaim(client: Client, { claim, context, loss }: ClaimFate) {
  if (loss === undefined) return [];
  const lost = (message: string) => [
    asLoss('pvc-deleted', message, { object: `persistentvolumeclaim/${nameOf(claim)}` }),
  ];
  if (context !== undefined) {
    const what = nameOf(claim) ? `PVC ${nameOf(claim)}` : 'any PVC that the set has left';
    return lost(
      `${what} in ${namespaceOf(claim)} of cluster ${context} ${loss}; ${fateOfData(undefined)}`,
    );
  }
  const name = claim.spec?.volumeName;
  if (!name) return [];
  const volume = await client
    .resource(persistentVolumes)
    .get({ name })
    .catch(ignoring(isNotFoundOrForbidden));
  return lost(`PVC ${nameOf(claim)} in ${namespaceOf(claim)} ${loss}; ${fateOfData(volume)}`);
}

/** It counts as a loss, because one cannot be ruled out. */
export const unfinishedCheck = (error: unknown) =>
  asLoss('unchecked', `the check for a loss of data could not finish: ${errorMessage(error)}`);

/** Two checks can fail for the same cause. */
export const distinct = (concerns: readonly Concern[]) => [
  ...new Map(concerns.map((concern) => [concernText(concern), concern])).values(),
];

function riskOfVolume(volume: PersistentVolume): Concern[] {
  const { namespace, name } = volume.spec?.claimRef ?? {};
  if (name === undefined) return [];
  const fate = isRetained(volume)
    ? 'the cluster will no longer know where that is'
    : 'that data is lost once the PVC is gone';
  const message = `PersistentVolume ${nameOf(volume)} has the data of PVC ${name} in ${namespace}; ${fate}`;
  return [asLoss('volume-deleted', message, { object: `persistentvolume/${nameOf(volume)}` })];
}

export const mayHoldData = (object: KubernetesObject) =>
  !isBuiltIn(object) ||
  /^(Namespace|CustomResourceDefinition|PersistentVolume(Claim)?)$/.test(object.kind) ||
  /"(persistentVolumeClaim|volumeClaimTemplates?)":/.test(jsonText(object));
