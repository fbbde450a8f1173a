// DELETE of an object and of a collection, and the form of their replies (API-905, API-910).
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { forbidden, isNotFound } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import {
  asSynthesizedObject,
  type ListResponse,
  type ObjectResponse,
  type StoredObject,
} from '../api-request.ts';
import { deprecationOf } from '../deprecation.ts';
import { methodNotAllowed } from '../request-info.ts';
import { behaviourOf } from '../served-kinds.ts';
import { deleteObject, deletionWarnings } from './delete-object.ts';
import { readDeleteOptions } from './delete-options.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';
import { handleList } from './list.ts';
import { withWarningsOnError } from './warned.ts';

/** Deletions of one collection request that run at the same time. */
const WORKERS = 16;

export async function handleDelete(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ObjectResponse> {
  const options = await readDeleteOptions(target.request);
  const { refusesDeletion, returnsDeleted = false } = behaviourOf(target.resource);
  const why = refusesDeletion?.(target.info.name);
  if (why !== undefined) throw forbidden(target.resource, target.info.name, why);
  const { stored, gone, warnings } = await withWarningsOnError(
    () => deletionWarnings(target, options),
    () => deleteObject(context, target, options),
  );
  const { resource } = target;
  const asObject = !gone || returnsDeleted;
  const reply = asObject ? stored : asSynthesizedObject(successStatus(resource, stored.object));
  return {
    kind: 'object',
    // API-905: a client that set the deprecated `orphanDependents: false` gets 202 while the
    // deletion is pending.
    code: !gone && options.orphanDependents === false ? 202 : 200,
    resource: asObject ? resource : undefined,
    subresource: '',
    stored: reply,
    warnings: [
      ...(asObject ? [] : deprecationOf(resource)),
      ...deletionWarnings(target, options),
      ...warnings,
    ],
  };
}

/** API-330: the Status that names what was deleted. */
function successStatus(resource: ResourceDefinition, object: KubernetesObject): KubernetesObject {
  const { name, uid } = object.metadata;
  const group = resource.group === '' ? {} : { group: resource.group };
  const details = { name, ...group, kind: resource.resource, uid };
  const status = { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success', details };
  return status;
}

/**
 * Deletes the objects that a list request with the same parameters would return, and replies with
 * that list.
 */
export async function handleDeleteCollection(
  context: HandlerContext,
  target: ResourceRequest,
): Promise<ListResponse> {
  const { resource, info, request } = target;
  const isOffered =
    resource.verbs.includes('deletecollection') && (!resource.namespaced || info.namespace !== '');
  if (!isOffered) throw methodNotAllowed();
  const options = await readDeleteOptions(request);
  const list = handleList(context, target);
  const queue = list.items.values();
  const worker = async () => {
    for (const item of queue) {
      const name = item.object.metadata.name ?? '';
      const one = { ...target, info: { ...info, verb: 'delete' as const, name } };
      await deleteObject(context, one, options).catch(ignoreNotFound);
    }
  };
  await Promise.all(Array.from({ length: WORKERS }, worker));
  return { ...list, warnings: deletionWarnings(target, options) };
}

function ignoreNotFound(error: unknown): StoredObject | undefined {
  if (isNotFound(error)) return undefined;
  throw error;
}
