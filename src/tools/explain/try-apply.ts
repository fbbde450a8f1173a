// Asks the API server what an object would be after `kubectl apply`, and changes nothing.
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
import { applyPatch, lastApplied, withAnnotations } from '../../core/api/meta/patch/apply-patch.ts';
import { DecodeError, plainMessage } from '../../core/api/meta/decode-context.ts';
import { decodeObject } from '../../core/api/meta/decode.ts';

export interface Attempt {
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
}

const DRY_RUN = {
  dryRun: 'All',
  fieldValidation: 'Strict',
  fieldManager: 'kubectl-client-side-apply',
};

/** Throws StatusError for errors that are not a verdict on the change itself. */
export async function tryApply(manifest: KubernetesObject, target: Target): Promise<Attempt> {
  const { client, path } = target;
  const { transport } = client;
  const object = `${path}/${encodeURIComponent(nameOf(manifest))}`;
  const live = await orNothing(transport.request({ method: 'GET', path: object }));
  const type = builtinTypes.type(manifest.kind) && isBuiltin(manifest) ? manifest.kind : undefined;
  const schema = {
    model: builtinTypes,
    type: type ? ({ form: 'object', name: type } as const) : undefined,
  };
  const applied = target.applied as JsonObject | undefined;
  const body = live
    ? applyPatch(applied ?? lastApplied(live), withAnnotations(manifest), schema)
    : manifest;
  const contentType = `application/${type ? 'strategic-merge-patch' : 'merge-patch'}+json`;
  try {
    const answer = live
      ? await transport.request({
          method: 'PATCH',
          path: object,
          query: DRY_RUN,
          body,
          contentType,
        })
      : await transport.request({ method: 'POST', path, query: DRY_RUN, body });
    return {
      live,
      wanted: answer as unknown as KubernetesObject,
      refusal: undefined,
      untried: undefined,
    };
  } catch (error) {
    const merged = live
      ? merge(live, body as JsonObject, type)
      : (manifest as unknown as JsonObject);
    const wanted = withDefaults(merged, target.nowMs);
    const untried = reasonNotToTry(error);
    if (untried !== undefined) return { live, wanted, refusal: undefined, untried };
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
  // kubectl also drops `resourceVersion` when it creates an object.
  const body = { ...manifest, metadata: { ...manifest.metadata, resourceVersion: undefined } };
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
  if (isNotFound(error)) return 'its namespace does not exist yet';
  if (isForbidden(error) && / cannot (create|patch) resource /.test(message)) {
    return 'you have no permission to change it';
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
