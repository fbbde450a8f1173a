// Finds the fields that a cluster would silently drop from a new object, because its version or its
// CustomResourceDefinition does not have them.
import type { KubernetesObject } from '../api/meta/object.ts';
import { StatusError } from '../api/meta/status-error.ts';
import type { Client } from './client.ts';

/** The paths of the fields that a strict write was rejected for. */
export function unknownFieldsIn(error: unknown): string[] {
  const message = error instanceof StatusError ? error.message : '';
  return Array.from(message.matchAll(/unknown field "([^"]+)"/g), ([, path = '']) => path);
}

/**
 * Asks with a dry run at the path of the collection. The server decodes the object before it looks
 * at the namespace or the name, and all its other objections are left to the real request.
 */
export async function unknownFieldsOf(
  client: Client,
  object: KubernetesObject,
  path: string,
): Promise<string[]> {
  const { name, namespace } = object.metadata;
  const body = { ...object, metadata: { name, namespace }, status: undefined };
  const query = { dryRun: 'All', fieldValidation: 'Strict' };
  try {
    await client.transport.request({ method: 'POST', path, query, body });
    return [];
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    return unknownFieldsIn(error);
  }
}
