// The request of `kubectl apply`. `plan` sends it as a dry run, and `apply` for real.
import { statefulSetDefaults } from '../../core/api/apps/statefulset-defaults.ts';
import { serviceDefaults } from '../../core/api/core/service/service-defaults.ts';
import { DEFAULT_VERSION } from '../../core/api/emulated-version.ts';
import type { Service, StatefulSet } from '../../core/api/generated/types.ts';
import { DecodeError, decodeFault, plainMessage } from '../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../core/api/meta/decode.ts';
import {
  isJsonObject,
  nameOf,
  type JsonObject,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  lastApplied,
  withAnnotations,
  withLastApplied,
} from '../../core/api/meta/patch/last-applied.ts';
import { mergeManifest } from '../../core/api/meta/patch/merge-manifest.ts';
import { createMergePatch } from '../../core/api/meta/patch/merge-patch.ts';
import {
  isConflict,
  isForbidden,
  isNotFound,
  StatusError,
  isAlreadyExists,
} from '../../core/api/meta/status-error.ts';
import { builtinTypes } from '../../core/api/meta/type-model.ts';
import { errorMessage } from '../../core/base/errors.ts';
import { formatTime } from '../../core/base/pure/time.ts';
import type { Client } from '../../core/client/client.ts';
import type { ServedKind } from '../../core/client/kind-finder.ts';
import { retryOnConflict } from '../../core/client/retry-on-conflict.ts';
import type { TransportRequest } from '../../core/client/transport.ts';

export interface ApplyAttempt {
  /** Undefined if the object does not exist yet. */
  readonly live: KubernetesObject | undefined;
  /** The object with the server's defaults, or with Ordinal's if the server rejects the change. */
  readonly wanted: KubernetesObject;
  /** The server's reason for rejecting the change. */
  readonly refusal: string | undefined;
  /** Why the server could not be asked. */
  readonly untried: string | undefined;
  /** A value has the wrong type, so `wanted` lacks the defaults, and cannot be compared. */
  readonly isUndecodable?: true;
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
  /** Helm 4 applies the release on the server. Conflicts are assumed to be overwritten. */
  readonly isOnServer?: boolean | undefined;
  /** The object's CRD changes first, so the present schema has no say. */
  readonly hasNewSchema?: boolean;
  readonly onWarning?: TransportRequest['onWarning'];
}

/** With kubectl's field manager, so that both programs can take turns on an object. */
const WRITE = { fieldValidation: 'Strict', fieldManager: 'kubectl-client-side-apply' };
const DRY_RUN = { ...WRITE, dryRun: 'All' };

/** A controller may write the status of an object several times in a row. */
const CONFLICT_TRIES = 20;

/** Reads the object, and prepares the request that creates or patches it. */
async function prepare(manifest: KubernetesObject, target: Omit<Target, 'nowMs'>) {
  const { client, path, isOfHelm, onWarning } = target;
  const object = `${path}/${encodeURIComponent(nameOf(manifest))}`;
  const live = await orNothing(client.transport.request({ method: 'GET', path: object }));
  const recorded = isOfHelm ? manifest : withLastApplied(manifest);
  const request = async (parts: TransportRequest) =>
    (await client.transport.request({ ...parts, onWarning })) as unknown as KubernetesObject;
  if (!live) {
    const body = forCreation(recorded);
    const send = (query: typeof WRITE) => request({ method: 'POST', path, query, body });
    return { live, merged: body, send };
  }
  const kind = builtinKindOf(manifest);
  const applied = asJson(target.applied ?? lastApplied(live));
  const versions = { applied, wanted: withAnnotations(recorded), live: asJson(live) };
  const merged = mergeManifest(versions, { kind, retainsKeys: !isOfHelm });
  const patch = createMergePatch(live, merged);
  // The patch replaces whole lists, so it must fail if somebody has added an item since the read.
  const resourceVersion =
    manifest.metadata.resourceVersion || (kind && live.metadata.resourceVersion);
  const body = { ...patch, metadata: { ...(patch['metadata'] as JsonObject), resourceVersion } };
  const contentType = 'application/merge-patch+json';
  const send = async (query: typeof WRITE) =>
    Object.keys(patch).length === 0
      ? live
      : await request({ method: 'PATCH', path: object, query, body, contentType });
  return { live, merged, send };
}

const asJson = (object: object) => object as JsonObject;

/** As kubectl does, drops `resourceVersion` and the fields that are null. */
function forCreation(manifest: KubernetesObject): JsonObject {
  const wanted = asJson({ ...manifest, metadata: { ...manifest.metadata, resourceVersion: null } });
  return mergeManifest({ applied: {}, wanted, live: {} }, { kind: builtinKindOf(manifest) });
}

/** The set as it is after a deletion and an apply: without what other writers had added. */
export const asRecreated = (manifest: KubernetesObject, nowMs: number) =>
  withDefaults(forCreation(manifest), nowMs);

/** Returns the object before and after the change. Throws StatusError. */
export const applyObject = (
  manifest: KubernetesObject,
  target: Pick<Target, 'client' | 'path' | 'onWarning'>,
) =>
  retryOnConflict(CONFLICT_TRIES, async () => {
    const { live, send } = await prepare(manifest, target);
    return { live, stored: await send(WRITE) };
  });

/** Changes nothing. Throws StatusError for errors that are not a verdict on the change itself. */
export const tryApply = (manifest: KubernetesObject, target: Target): Promise<ApplyAttempt> =>
  retryOnConflict(CONFLICT_TRIES, () => tryOnce(manifest, target));

async function tryOnce(manifest: KubernetesObject, target: Target): Promise<ApplyAttempt> {
  const { live, merged, send } = await prepare(manifest, target);
  const { client, path, isOnServer } = target;
  try {
    const wanted = await (isOnServer
      ? dryRunOfHelm(client, { placed: manifest, path }, { force: true })
      : send(DRY_RUN));
    return { live, wanted, refusal: undefined, untried: undefined };
  } catch (error) {
    // The defaults cannot be filled in beside a wrong quantity.
    const undecodable = undecodableField(merged, error);
    if (undecodable !== undefined) {
      const wanted = merged as unknown as KubernetesObject;
      return { live, wanted, refusal: undecodable, untried: undefined, isUndecodable: true };
    }
    const wanted = withDefaults(merged, target.nowMs);
    const untried =
      target.hasNewSchema && isSchemaFault(error)
        ? 'its CRD has not been updated yet'
        : reasonNotToTry(error);
    if (untried !== undefined) {
      const refusal = untried === NO_NAMESPACE ? await tryElsewhere(manifest, target) : undefined;
      return { live, wanted, refusal, untried: refusal === undefined ? untried : undefined };
    }
    if (!isRefusal(error, manifest) && !(isOnServer && isUnmergeable(error))) throw error;
    const message = errorMessage(error);
    // For a patch that it cannot decode, the server quotes the whole object and may name no field.
    const clearer = message.includes('patch: Invalid value:')
      ? await tryCreate(manifest, target)
      : undefined;
    const hint = isConflict(error) ? ', or remove resourceVersion and uid from the manifest' : '';
    const refusal = clearer ?? `${message}${hint}`;
    return { live, wanted, refusal, untried: undefined };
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
  const isMistake = / is invalid: |cannot be handled as|: Invalid value: /.test(refusal ?? '');
  return isMistake ? refusal : undefined;
}

/**
 * Names the field and the value for which the server has refused a built-in object, if it could not
 * decode them. Its own message for a quantity names neither, and that for a patch quotes it all.
 */
export function undecodableField(object: JsonObject, refusal: unknown): string | undefined {
  const type = builtinKindOf(object as unknown as KubernetesObject);
  const isUnclear = /quantit(y|ies)|patch: Invalid value:/.test(errorMessage(refusal));
  if (type === undefined || !isUnclear) return undefined;
  try {
    decodeObject(object, { type });
    return undefined;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return type === 'Secret' ? plainMessage(error) : decodeFault(error, object);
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
    const message = undecodableField(body, error) ?? errorMessage(error);
    // A name conflict or an exceeded quota is caused by the existing object, and ends when that is
    // deleted.
    return isAlreadyExists(error) || message.includes('exceeded quota') ? undefined : message;
  }
}

/** Sends Helm's server-side apply as a dry run, and returns the object. Throws StatusError. */
export async function dryRunOfHelm(
  client: Client,
  { placed, path }: { placed: KubernetesObject; path: string },
  { force }: { force: boolean },
) {
  return (await client.transport.request({
    method: 'PATCH',
    path: `${path}/${encodeURIComponent(nameOf(placed))}`,
    query: { fieldManager: 'helm', dryRun: 'All', force: String(force) },
    contentType: 'application/apply-patch+yaml',
    body: placed,
  })) as unknown as KubernetesObject;
}

/** The server answers a repeated variable or port, or an unknown field, with an internal error. */
export const isUnmergeable = (error: unknown) =>
  error instanceof StatusError && /failed to create typed (patch|live) object/.test(error.message);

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

/** The codes for a malformed body, a denial by admission, a large body and an invalid object. */
const REFUSAL_CODES = [400, 403, 413, 422];

export const isSchemaFault = (error: unknown) =>
  error instanceof StatusError && /unknown field| is invalid: /.test(error.message);

/** A conflict lasts only if the manifest itself names a version of the object. */
function isRefusal(error: unknown, { metadata }: KubernetesObject): boolean {
  if (isConflict(error)) return Boolean(metadata.resourceVersion || metadata.uid);
  return error instanceof StatusError && REFUSAL_CODES.includes(error.code);
}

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

/**
 * Decides by the API group, because a custom resource may have the same kind name as a built-in
 * one.
 */
function builtinKindOf({ apiVersion, kind }: KubernetesObject): string | undefined {
  const isBuiltin = !apiVersion.includes('.') || /^[a-z.]*k8s\.io\//.test(apiVersion);
  return isBuiltin && builtinTypes.type(kind) ? kind : undefined;
}

async function orNothing(request: Promise<unknown>): Promise<KubernetesObject | undefined> {
  try {
    const answer = await request;
    return isJsonObject(answer) ? (answer as unknown as KubernetesObject) : undefined;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

/** Drops empty lists and rewrites quantities as the server does, unless a field is unknown. */
function asStored(object: JsonObject): JsonObject {
  const type = builtinKindOf(object as unknown as KubernetesObject);
  try {
    const decoded = type === undefined ? undefined : decodeObject(object, { type });
    return decoded?.problems.length === 0 ? decoded.object : object;
  } catch (error) {
    if (error instanceof DecodeError) return object;
    throw error;
  }
}

function withDefaults(object: JsonObject, nowMs: number): KubernetesObject {
  const copy = structuredClone(asStored(object)) as unknown as KubernetesObject;
  if (copy.kind === 'StatefulSet' && copy.apiVersion === 'apps/v1') {
    const context = {
      featureGates: new Map(),
      emulatedVersion: DEFAULT_VERSION,
      now: formatTime(nowMs),
    } as const;
    statefulSetDefaults(copy as StatefulSet, context);
  }
  if (copy.kind === 'Service' && copy.apiVersion === 'v1') {
    try {
      serviceDefaults(copy as Service);
    } catch {
      // The refusal names the malformed value.
    }
  }
  return copy;
}
