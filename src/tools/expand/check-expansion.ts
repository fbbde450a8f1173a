// Checks an expansion before its first write. The API server answers whatever a dry run can ask.
import type { PersistentVolumeClaim } from '../../core/api/generated/types.ts';
import { canonicalJson } from '../../core/api/meta/canonical-json.ts';
import { changedFields } from '../../core/api/meta/changed-fields.ts';
import {
  nameOf,
  namespacedName,
  namespaceOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { parseJson } from '../../core/api/meta/parse-json.ts';
import {
  ignoring,
  isAlreadyExists,
  isForbidden,
  isNotFound,
  isNotFoundOrForbidden,
  StatusError,
} from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import { resourceQuotas } from '../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import {
  configMaps,
  persistentVolumeClaims,
  statefulSets,
  storageClasses,
} from '../../core/api/resources.ts';
import { mapInLanes } from '../../core/base/all-or-first-error.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { listScalable } from '../owners/list-scalable.ts';
import { patchSize } from './patch-size.ts';
import { recordConfigMap, recordedClaims, recreatedSet } from './plan/expansion-record.ts';
import { claimsToChange, resizedFields, type Expansion } from './plan/expansion.ts';
import { classObstacle } from './plan/larger-claims.ts';
import { quotaObstacle, titleOfTarget } from './plan/refusals.ts';
import { refusal, setApiOf } from './read-expansion.ts';

/** How many PVCs are patched at a time. Their volumes all grow at once. */
export const CLAIM_LANES = 16;
const DRY = { dryRun: true } as const;

export const sizeSpec = (storage: string) => () => ({ resources: { requests: { storage } } });

async function listOptional<T extends KubernetesObject>(
  client: Client,
  resource: ResourceDefinition<T>,
  namespace: string,
): Promise<readonly T[]> {
  const list = listAll(client.resource(resource), resource.namespaced ? { namespace } : {});
  return (await list.catch(ignoring(isNotFoundOrForbidden)))?.items ?? [];
}

const rejecting = (what: string) => (error: unknown) => {
  if (!(error instanceof StatusError)) throw error;
  const action = 'remove that cause, and run this command again';
  throw refusal(
    { message: `the API server would reject ${what}: ${error.message}`, action },
    error,
  );
};

/** Throws OrdinalError `ORD_EXPAND_REFUSED` unless all PVCs may get the size. */
export async function checkClaims(client: Client, expansion: Expansion): Promise<void> {
  const { target, size } = expansion;
  const namespace = namespaceOf(target);
  const overQuota = quotaObstacle(expansion, await listOptional(client, resourceQuotas, namespace));
  if (overQuota) throw refusal(overQuota);
  const api = client.resource(persistentVolumeClaims);
  const isFixed = (error: unknown) =>
    isForbidden(error) && errorMessage(error).includes('must support resize');
  const tryPatch = (claim: PersistentVolumeClaim) =>
    patchSize(api, claim, { specOf: sizeSpec(size), isDryRun: true }).then(
      () => [],
      (error: unknown) =>
        isFixed(error) ? [claim] : rejecting(`${size} for PVC ${nameOf(claim)}`)(error),
    );
  const fixed = (await mapInLanes(claimsToChange(expansion), CLAIM_LANES, tryPatch)).flat();
  if (fixed.length === 0) return;
  const workloads = await listScalable(client, namespace);
  const classes = await listOptional(client, storageClasses, namespace);
  throw refusal(classObstacle(expansion, fixed, { classes, workloads }));
}

/** Throws OrdinalError `ORD_EXPAND_REFUSED` unless each write for the claim template would pass. */
export async function checkTemplate(client: Client, expansion: Expansion): Promise<void> {
  const { size, claims } = expansion;
  const { set, name: volume } = expansion.template!;
  const api = setApiOf(client, set.kind);
  const title = titleOfTarget(set);
  if (set.kind === 'OrdinalSet') {
    const specOf = (now: AnySet) => resizedFields(now, volume, size);
    return await patchSize(api, set, { specOf, isDryRun: true }).catch(rejecting(title));
  }
  const name = namespacedName(set);
  const record = { set, volume, size, claims: recordedClaims(claims) };
  const stored = recordConfigMap(record);
  const records = client.resource(configMaps);
  const ofRecord = rejecting(`the ConfigMap that stores ${title} during its recreation`);
  await records.create(stored, DRY).catch(ignoring(isAlreadyExists)).catch(ofRecord);
  await records
    .delete(namespacedName(stored), { dryRun: ['All'] })
    .catch(ignoring(isNotFound))
    .catch(ofRecord);
  const ofSet = rejecting(`the recreation of ${title}`);
  await api.delete(name, { dryRun: ['All'], propagationPolicy: 'Orphan' }).catch(ofSet);
  await api.patch(name, { type: 'merge', body: {} }, DRY).catch(ofSet);
  const wanted = recreatedSet(record);
  // The server finds that the name is taken only after admission and validation have passed. The
  // quota is the last admission step, and counts the old set only until it is deleted.
  await api
    .create(wanted, { ...DRY, fieldValidation: 'Strict' })
    .catch(ignoring((error) => isAlreadyExists(error) || isOverQuota(error)))
    .catch(ofSet);
  await checkSameSpec(client, wanted);
}

const isOverQuota = (error: unknown) =>
  isForbidden(error) && errorMessage(error).includes('exceeded quota');

/**
 * A webhook or a disabled feature gate may change the pod template of a new set, which would
 * restart all pods. The server returns its version only for a name that is free.
 */
async function checkSameSpec(client: Client, wanted: AnySet): Promise<void> {
  const name = nameOf(wanted);
  const other = `${name.slice(0, 40)}-expand-test`;
  const accepted = await client
    .resource(statefulSets)
    .create({ ...wanted, metadata: { ...wanted.metadata, name: other } } as never, DRY)
    .catch(ignoring((error) => error instanceof StatusError));
  if (!accepted) return;
  const text = canonicalJson(accepted.spec?.template).replaceAll(other, name);
  const spec = { ...wanted.spec, template: parseJson(text) };
  const [change] = changedFields(wanted, { ...wanted, spec } as KubernetesObject);
  if (!change) return;
  throw refusal({
    message: `the API server would change ${change.field} of a recreated StatefulSet ${name}, which would restart its pods`,
    action: `a webhook or a feature gate has changed since the set was created. First give the set the value that the server wants, or expand only its PVCs, each as pvc/NAME`,
  });
}
