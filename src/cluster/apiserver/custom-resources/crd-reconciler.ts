// Reconciles CRDs right after they are written (API-1006, API-1007): accepts names, establishes
// them, and deletes the objects of a terminating CRD. Upstream does this asynchronously.
import { namesOfDefinition } from '../../../core/api/apiextensions/custom-kind.ts';
import {
  CLEANUP_FINALIZER,
  desiredCrdStatus,
} from '../../../core/api/apiextensions/definition-status.ts';
import type { CustomResourceDefinition } from '../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { customResourceDefinitions } from '../../../core/api/other-resources.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { Clock, Timer } from '../../../core/base/clock.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { backoffMs } from '../../../core/base/pure/backoff.ts';
import { formatTime } from '../../../core/base/pure/time.ts';
import type { Random } from '../../../core/base/random.ts';
import type { Store } from '../../storage/store.ts';
import { registerCrdApiServices } from '../api-services/register-services.ts';
import {
  changeIfExists,
  listObjects,
  type ObjectChange,
  type ObjectTarget,
} from '../registry/object-store.ts';

export interface CrdReconcilerOptions {
  readonly store: Store;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Deletes all objects of a resource in a namespace (empty: of a cluster-scoped resource). */
  deleteAll(resource: ResourceDefinition, namespace: string): Promise<void>;
}

/** Reconciles all CRDs. Calls run one after the other; failures are logged. */
export type ReconcileCrds = () => Promise<void>;

const targetOf = ({ metadata }: CustomResourceDefinition): ObjectTarget => ({
  resource: customResourceDefinitions,
  namespace: '',
  name: metadata.name ?? '',
});

/** Retry for about half an hour, in case a webhook is down. Later, the next CRD write retries. */
const TRIES_MAX = 10;
const BACKOFF = { initialMs: 1_000, maxMs: 300_000 };

export function createCrdReconciler(options: CrdReconcilerOptions): ReconcileCrds {
  const { clock, logger } = options;
  let last: Promise<void> = Promise.resolve();
  let failures = 0;
  let timer: Timer | undefined;
  const failed = (name: string, error: unknown) => {
    logger.warn('cannot update the status of a CustomResourceDefinition', {
      name,
      error: errorMessage(error),
    });
    if (timer || failures >= TRIES_MAX) return;
    timer = clock.schedule(backoffMs(failures++, BACKOFF), () => void again());
  };
  const settle = async () => {
    timer?.cancel();
    timer = undefined;
    try {
      // Repeat, because a name that one CRD releases may be accepted for another.
      while (await settleOnce(options, failed));
      await registerCrdApiServices(options);
    } catch (error) {
      failed('', error);
    }
    if (!timer) failures = 0;
  };
  const again = () => (last = last.then(settle));
  return again;
}

/** Returns true if it wrote anything. A failing CRD does not block the others. */
async function settleOnce(
  options: CrdReconcilerOptions,
  failed: (name: string, error: unknown) => void,
): Promise<boolean> {
  const definitions = listObjects(options.store, customResourceDefinitions, '');
  let changed = false;
  for (const definition of definitions) {
    try {
      changed = (await settleOne(options, definition, definitions)) || changed;
    } catch (error) {
      failed(nameOf(definition), error);
    }
  }
  return changed;
}

async function settleOne(
  options: CrdReconcilerOptions,
  definition: CustomResourceDefinition,
  all: readonly CustomResourceDefinition[],
): Promise<boolean> {
  if (definition.metadata.deletionTimestamp !== undefined) return endOne(options, definition);
  const group = all.filter(({ spec }) => spec.group === definition.spec.group);
  const now = formatTime(options.clock.now());
  const decide = (object: KubernetesObject): ObjectChange => {
    const current = object as CustomResourceDefinition;
    const status = desiredCrdStatus(current, group, now);
    if (status === current.status || status === undefined) return { action: 'keep' };
    return { action: 'put', object: { ...current, status } as KubernetesObject };
  };
  if (desiredCrdStatus(definition, group, now) === definition.status) return false;
  await changeIfExists(options.store, targetOf(definition), decide);
  return true;
}

/** Deletes the objects of a terminating CRD, and then removes its finalizer. */
async function endOne(
  options: CrdReconcilerOptions,
  definition: CustomResourceDefinition,
): Promise<boolean> {
  if (!definition.metadata.finalizers?.includes(CLEANUP_FINALIZER)) return false;
  const served = namesOfDefinition(definition);
  // Use the storage version, because the conversion webhook may already be deleted.
  const stored = definition.spec.versions.find(({ storage }) => storage)?.name;
  const resource = served.find(({ version }) => version === stored) ?? served[0];
  if (resource && resource.resource !== '') {
    await deleteObjects(options, resource);
    if (listObjects(options.store, resource, '').length > 0) return false;
  }
  const decide = (object: KubernetesObject): ObjectChange => {
    const finalizers = object.metadata.finalizers ?? [];
    const rest = finalizers.filter((finalizer) => finalizer !== CLEANUP_FINALIZER);
    if (rest.length === 0) return { action: 'delete' };
    return {
      action: 'put',
      object: { ...object, metadata: { ...object.metadata, finalizers: rest } },
    };
  };
  await changeIfExists(options.store, targetOf(definition), decide);
  return true;
}

async function deleteObjects(
  options: CrdReconcilerOptions,
  resource: ResourceDefinition,
): Promise<void> {
  const objects = listObjects(options.store, resource, '');
  const waiting = objects.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const namespaces = new Set(waiting.map(({ metadata }) => metadata.namespace ?? ''));
  for (const namespace of namespaces) await options.deleteAll(resource, namespace);
}
