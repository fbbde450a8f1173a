// Explains the bare `404 page not found` that the server returns for an unknown kind.
import { StatusError } from '../api/meta/status-error.ts';
import { groupVersion, resourcePath, type ResourceDefinition } from '../api/resource-definition.ts';
import type { Transport } from './transport.ts';

/** Wraps a transport, so that errors name the kind if it is not served. */
export function withKindInErrors(
  transport: Transport,
  resource: ResourceDefinition,
): Pick<Transport, 'request' | 'watch'> {
  const named = async <T>(path: string, answer: Promise<T>) => {
    try {
      return await answer;
    } catch (error) {
      throw explained(error, resource, path);
    }
  };
  return {
    request: (request) => named(request.path, transport.request(request)),
    watch: (request, handler) => named(request.path, transport.watch(request, handler)),
  };
}

function explained(error: unknown, resource: ResourceDefinition, path: string): unknown {
  if (error instanceof StatusError && lacksNamespace(error, resource, path)) {
    const message = `${resource.resource} are namespaced, and no namespace was given: set metadata.namespace, or pass { namespace, name }`;
    return new StatusError({ ...error.status, message });
  }
  // A 404 for a missing object includes the object's name, so a 404 without a name means that the
  // kind is not served.
  const isKind = error instanceof StatusError && error.code === 404 && !error.status.details?.name;
  if (!isKind) return error;
  const subresource = subresourceOf(path);
  const what = [resource.resource, ...(subresource === '' ? [] : [subresource])].join('/');
  const message = `the server does not serve ${what} in ${groupVersion(resource)}`;
  const advice = resource.group.includes('.') ? adviceFor(subresource) : '';
  return new StatusError({ ...error.status, message: `${message}${advice}` });
}

/**
 * True if the error results from omitting the namespace of a namespaced resource, which can then
 * only be listed and watched.
 */
function lacksNamespace({ code }: StatusError, resource: ResourceDefinition, path: string) {
  if (!resource.namespaced) return false;
  const collection = resourcePath(resource);
  if (path === collection) return code === 405;
  return path.startsWith(`${collection}/`) && (code === 404 || code === 405);
}

/** The advice for groups with a dot in their name, which usually come from CRDs. */
function adviceFor(subresource: string): string {
  return subresource === ''
    ? ': apply its CustomResourceDefinition first'
    : ': its CustomResourceDefinition has to declare it';
}

function subresourceOf(path: string): string {
  const rest = path.replace(/^\/apis\/[^/]+\/[^/]+\/(namespaces\/[^/]+\/)?/, '');
  return rest.split('/')[2] ?? '';
}
