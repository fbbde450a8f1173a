// The request of `kubectl apply`. `plan` sends it as a dry run, and `apply` for real.
import { DEFAULT_VERSION } from '../../core/api/emulated-version.ts';
import {
  isJsonObject,
  nameOf,
  type JsonObject,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import { applyMergePatch } from '../../core/api/meta/patch/merge-patch.ts';
import { applyStrategicMerge } from '../../core/api/meta/patch/strategic-merge.ts';
import {
  isForbidden,
  isInvalid,
  isNotFound,
  StatusError,
  isAlreadyExists,
} from '../../core/api/meta/status-error.ts';
import { builtinTypes } from '../../core/api/meta/type-model.ts';
import { statefulSetDefaults } from '../../core/api/apps/statefulset-defaults.ts';
import type { StatefulSet } from '../../core/api/generated/types.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import { errorMessage } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import {
  createClientSideApplyPatch,
  lastApplied,
  withAnnotations,
  withLastApplied,
} from '../../core/api/meta/patch/apply-patch.ts';
import type { ServedKind } from '../../core/client/kind-finder.ts';
import { DecodeError, plainMessage } from '../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../core/api/meta/decode.ts';

export interface ApplyAttempt {
  /** Undefined if the object does not exist yet. */
  readonly live: KubernetesObject | undefined;
  /** The object with the server's defaults, or with Ordinal's if the server rejects the change. */
  readonly wanted: KubernetesObject;
  /** The server's reason for rejecting the change. */
  readonly refusal: string | undefined;
  /** Why the server could not be asked. */
  readonly untried: string | undefined;
}

interface Target {
  readonly client: Client;
  /** The API path of the object's collection. */
  readonly path: string;
  readonly nowMs: number;
  /** The manifest that was applied before. Default: the one that kubectl has recorded. */
  readonly applied?: KubernetesObject | undefined;
  /** Helm does not record the manifest in the object, whose annotations have a size limit. */
  readonly isOfHelm?: boolean;
}

/** With kubectl's field manager, so that both programs can take turns on an object. */
const WRITE = { fieldValidation: 'Strict', fieldManager: 'kubectl-client-side-apply' };
const DRY_RUN = { ...WRITE, dryRun: 'All' };

/** Reads the object, and prepares the request that creates or patches it. */
async function prepare(manifest: KubernetesObject, target: Omit<Target, 'nowMs'>) {
  const { client, path } = target;
  const { transport } = client;
  const object = `${path}/${encodeURIComponent(nameOf(manifest))}`;
  const live = await orNothing(transport.request({ method: 'GET', path: object }));
  const type = builtinTypes.type(manifest.kind) && isBuiltin(manifest) ? manifest.kind : undefined;
  const schema = {
    model: builtinTypes,
    type: type ? ({ form: 'object', name: type } as const) : undefined,
    retainsKeys: !target.isOfHelm,
  };
  const applied = target.applied as JsonObject | undefined;
  const recorded = target.isOfHelm ? manifest : withLastApplied(manifest);
  const body = live
    ? createClientSideApplyPatch(applied ?? lastApplied(live), withAnnotations(recorded), schema)
    : forCreation(recorded);
  const contentType = `application/${type ? 'strategic-merge-patch' : 'merge-patch'}+json`;
  const send = async (query: typeof WRITE) =>
    (await transport.request(
      live
        ? { method: 'PATCH', path: object, query, body, contentType }
        : { method: 'POST', path, query, body },
    )) as unknown as KubernetesObject;
  return { live, type, body, send };
}

/** As kubectl does, drops `resourceVersion` and the fields that are null. */
function forCreation(manifest: KubernetesObject): JsonObject {
  const metadata = { ...manifest.metadata, resourceVersion: null };
  return applyMergePatch({}, { ...manifest, metadata } as unknown as JsonObject) as JsonObject;
}

/** Returns the object before and after the change. Throws StatusError. */
export async function applyObject(
  manifest: KubernetesObject,
  target: Pick<Target, 'client' | 'path'>,
) {
  const { live, send } = await prepare(manifest, target);
  return { live, stored: await send(WRITE) };
}

/** Changes nothing. Throws StatusError for errors that are not a verdict on the change itself. */
export async function tryApply(manifest: KubernetesObject, target: Target): Promise<ApplyAttempt> {
  const { live, type, body, send } = await prepare(manifest, target);
  try {
    return { live, wanted: await send(DRY_RUN), refusal: undefined, untried: undefined };
  } catch (error) {
    const merged = live ? merge(live, body, type) : (manifest as unknown as JsonObject);
    const wanted = withDefaults(merged, target.nowMs);
    const untried = reasonNotToTry(error);
    if (untried !== undefined) {
      const refusal = untried === NO_NAMESPACE ? await tryElsewhere(manifest, target) : undefined;
      return { live, wanted, refusal, untried: refusal === undefined ? untried : undefined };
    }
    if (!REFUSALS.some((isRefusal) => isRefusal(error))) throw error;
    const message = errorMessage(error);
    // For a patch that it cannot decode, the server quotes the whole object and may name no field.
    const clearer = message.includes('patch: Invalid value:')
      ? await tryCreate(manifest, target)
      : undefined;
    const ofQuantity =
      type !== undefined && /quantit(y|ies)/.test(message)
        ? decodeFault(manifest, type)
        : undefined;
    return { live, wanted, refusal: ofQuantity ?? clearer ?? message, untried: undefined };
  }
}

/**
 * Finds the mistakes of an object whose namespace is yet to be created, with a dry run in the
 * namespace `default`. What the policies of that namespace deny does not count.
 */
async function tryElsewhere(manifest: KubernetesObject, { client, path }: Target) {
  const moved = { ...manifest, metadata: { ...manifest.metadata, namespace: 'default' } };
  const other = path.replace(/\/namespaces\/[^/]+\//, '/namespaces/default/');
  const refusal = await tryCreate(moved, { client, path: other });
  const isMistake = / is invalid: |cannot be handled as/.test(refusal ?? '');
  return isMistake ? refusal : undefined;
}

function decodeFault(manifest: KubernetesObject, type: string): string | undefined {
  try {
    decodeObject(manifest as unknown as JsonObject, { type });
    return undefined;
  } catch (error) {
    if (error instanceof DecodeError) return plainMessage(error);
    throw error;
  }
}

/**
 * Returns why the server would refuse to create the object, even after the existing object of that
 * name was deleted.
 */
export async function tryCreate(
  manifest: KubernetesObject,
  { client, path }: Pick<Target, 'client' | 'path'>,
): Promise<string | undefined> {
  const body = forCreation(manifest);
  try {
    await client.transport.request({ method: 'POST', path, query: DRY_RUN, body });
    return undefined;
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    const message = errorMessage(error);
    // A name conflict or an exceeded quota is caused by the existing object, and ends when that is
    // deleted.
    return isAlreadyExists(error) || message.includes('exceeded quota') ? undefined : message;
  }
}

export const NO_NAMESPACE = 'its namespace does not exist yet';
export const NO_PERMISSION = 'you have no permission to change it';

/** Puts the manifest into the namespace, or into none, and returns the path of its collection. */
export function locateManifest(manifest: KubernetesObject, kind: ServedKind, namespace?: string) {
  const { namespace: _given, ...metadata } = manifest.metadata;
  const place = namespace === undefined ? {} : { namespace };
  const scope = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  const placed = { ...manifest, metadata: { ...metadata, ...place } };
  return { placed, path: `${kind.root}${scope}/${kind.name}` };
}

/** Rejections by validation, by admission and for malformed bodies. */
const REFUSALS = [isInvalid, isForbidden, (error: unknown) => hasCode(error, 400)];

const hasCode = (error: unknown, code: number) =>
  error instanceof StatusError && error.status.code === code;

/**
 * Recognizes errors that give no verdict on the change, in which case Ordinal's own validation is
 * used.
 */
function reasonNotToTry(error: unknown): string | undefined {
  const message = errorMessage(error);
  if (isNotFound(error)) return message.startsWith('namespaces ') ? NO_NAMESPACE : message;
  if (isForbidden(error) && / cannot (create|patch) resource /.test(message)) {
    return NO_PERMISSION;
  }
  return message.includes('does not support dry run') ? message : undefined;
}

function merge(live: KubernetesObject, patch: JsonObject, type: string | undefined): JsonObject {
  const object = live as unknown as JsonObject;
  if (type !== undefined) return applyStrategicMerge(object, patch, { type, model: builtinTypes });
  return applyMergePatch(object, patch) as JsonObject;
}

/**
 * Decides by the API group, because a custom resource may have the same kind name as a built-in
 * one.
 */
const isBuiltin = ({ apiVersion }: KubernetesObject) =>
  !apiVersion.includes('.') || /^[a-z.]*k8s\.io\//.test(apiVersion);

async function orNothing(request: Promise<unknown>): Promise<KubernetesObject | undefined> {
  try {
    const answer = await request;
    return isJsonObject(answer) ? (answer as unknown as KubernetesObject) : undefined;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

function withDefaults(object: JsonObject, nowMs: number): KubernetesObject {
  const copy = structuredClone(object) as unknown as KubernetesObject;
  if (copy.kind === 'StatefulSet' && copy.apiVersion === 'apps/v1') {
    const context = {
      featureGates: new Map(),
      emulatedVersion: DEFAULT_VERSION,
      now: formatTime(nowMs),
    } as const;
    statefulSetDefaults(copy as StatefulSet, context);
  }
  return copy;
}
