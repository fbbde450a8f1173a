// The input of admission steps, and helpers to match a request by resource and operation.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { forbidden, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { HandlerContext, ResourceRequest } from '../handlers/handler-context.ts';

/** A subresource view of a stored object, such as a Scale. */
export interface SubresourceView {
  readonly to: (object: KubernetesObject) => KubernetesObject;
  /** Applies the view's values to `object`. */
  readonly from: (face: KubernetesObject, object: KubernetesObject) => KubernetesObject;
}

export interface AdmissionRequest<T extends KubernetesObject = KubernetesObject> {
  readonly context: HandlerContext;
  readonly target: ResourceRequest;
  readonly operation: 'create' | 'update' | 'delete' | 'connect';
  /** The kind of the body if it differs from the resource, such as Binding. */
  readonly kind?: ResourceDefinition | undefined;
  /** The view that webhooks and policies receive instead of the stored object. */
  readonly face?: SubresourceView | undefined;
  /**
   * A private copy of the object, which mutating steps may change. In a delete request, this is the
   * object that is being deleted.
   */
  readonly object: T;
  /** Set only for an update. */
  readonly old: T | undefined;
  /** True if nothing will be stored. Steps must then have no side effects. */
  readonly dryRun: boolean;
  /** Steps append the warnings for the client here. */
  readonly warnings: string[];
  /** Adds an audit annotation. */
  audit(key: string, value: string): void;
}

/** The operation and objects of a write. */
export type AdmittedWrite = Pick<
  AdmissionRequest,
  'operation' | 'object' | 'old' | 'dryRun' | 'kind' | 'face'
>;

/** A request as admission sees it. */
export function admissionRequest(
  context: HandlerContext,
  target: ResourceRequest,
  { operation, kind, face, object, old, dryRun }: AdmittedWrite,
): AdmissionRequest {
  const audit = (key: string, value: string) => target.request.annotate?.(key, value);
  const warnings: string[] = [];
  return { context, target, operation, kind, face, object, old, dryRun, warnings, audit };
}

/**
 * An admission step allows the request by returning, and may change its object. It rejects the
 * request by throwing 403, or 404 for a missing namespace.
 */
export type AdmissionStep = (request: AdmissionRequest) => void;

/**
 * Returns the request, typed for `resource`, if it is one of `operations` on that resource and has
 * no subresource. Otherwise returns undefined.
 */
export function asRequestFor<T extends KubernetesObject>(
  request: AdmissionRequest,
  resource: string,
  ...operations: readonly AdmissionRequest['operation'][]
): AdmissionRequest<T> | undefined {
  const { resource: actual } = request.target;
  const isIt =
    actual.resource === resource &&
    request.target.info.subresource === '' &&
    operations.includes(request.operation);
  return isIt ? (request as AdmissionRequest<T>) : undefined;
}

/**
 * Returns the request, typed for `resource`, if it updates the given subresource. Otherwise returns
 * undefined.
 */
export function asSubresourceRequest<T extends KubernetesObject>(
  request: AdmissionRequest,
  resource: string,
  subresource: string,
): AdmissionRequest<T> | undefined {
  const { resource: actual, info } = request.target;
  const isIt =
    actual.resource === resource &&
    info.subresource === subresource &&
    request.operation === 'update';
  return isIt ? (request as AdmissionRequest<T>) : undefined;
}

/** Builds a 403 error that names the request's object. */
export function admissionForbiddenError(
  { target, object }: AdmissionRequest,
  why: string,
): StatusError {
  const { name = '', generateName = '' } = object.metadata;
  return forbidden(target.resource, name || generateName || 'Unknown', why);
}
