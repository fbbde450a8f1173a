// What the user has asked to expand, the objects that this concerns, and their new sizes.
import {
  isSmallerSize,
  requestedSizeOf,
  statusCapacityOf,
} from '../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim, Pod } from '../../../core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { claimName } from '../../../core/api/ordinal/members.ts';
import { parsePodName } from '../../../core/api/ordinal/pod-identity.ts';

export interface ExpandRequest {
  readonly kind: 'StatefulSet' | 'OrdinalSet' | 'PersistentVolumeClaim';
  readonly namespace: string;
  readonly name: string;
  /** A valid quantity. */
  readonly size: string;
  /** The claim template. It may be left out if the set has only one. */
  readonly volume?: string | undefined;
  /** The user has suspended a deployer whose state cannot be read in this cluster. */
  readonly assumeSuspended?: boolean | undefined;
}

/** The objects of an expansion, as they were read. */
export interface Expansion {
  /** The set or the PVC that the user has named. */
  readonly target: KubernetesObject;
  readonly size: string;
  /** Undefined if the target is a PVC. */
  readonly template: { readonly set: AnySet; readonly name: string } | undefined;
  /** The PVCs of the target, also unbound ones. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** All pods of the namespace. */
  readonly pods: readonly Pod[];
}

/** A problem, and the way out. */
export interface Obstacle {
  readonly message: string;
  readonly action: string;
}

export const isBound = ({ status }: PersistentVolumeClaim) => status?.phase === 'Bound';

/** The PVCs of a claim template by ordinal, also those of members that were scaled away. */
export function claimsOfTemplate(
  set: AnySet,
  template: string,
  claims: readonly PersistentVolumeClaim[],
): PersistentVolumeClaim[] {
  const ordinalOf = (claim: PersistentVolumeClaim) => parsePodName(nameOf(claim)).ordinal;
  return claims
    .filter((claim) => nameOf(claim) === claimName(template, set, ordinalOf(claim)))
    .toSorted((a, b) => ordinalOf(a) - ordinalOf(b));
}

export const templateSizeOf = ({ spec }: AnySet, template: string) =>
  requestedSizeOf(spec?.volumeClaimTemplates?.find((one) => nameOf(one) === template) ?? {});

/** The storage provider has refused the size that the PVC requests now. */
export function isInfeasible(claim: PersistentVolumeClaim): boolean {
  const { allocatedResourceStatuses, allocatedResources } = claim.status ?? {};
  const [tried, requested] = [allocatedResources?.['storage'], requestedSizeOf(claim)];
  const isOutdated = isSmallerSize(tried, requested) || isSmallerSize(requested, tried);
  return !isOutdated && allocatedResourceStatuses?.['storage']?.endsWith('Infeasible') === true;
}

/** The error of the last attempt to expand the volume. */
export const resizeErrorOf = ({ status }: PersistentVolumeClaim) =>
  status?.conditions?.find(({ type, status: is }) => type.endsWith('ResizeError') && is === 'True');

/**
 * The PVCs whose request must change. One that asks for more is lowered only if it has not got it,
 * and either the user has named it or that expansion has failed.
 */
export function claimsToChange({ claims, size, template }: Expansion): PersistentVolumeClaim[] {
  return claims.filter(isBound).filter((claim) => {
    if (isSmallerSize(requestedSizeOf(claim), size)) return true;
    const isAbove = isSmallerSize(size, requestedSizeOf(claim));
    const mayLower = !template || isInfeasible(claim) || resizeErrorOf(claim) !== undefined;
    return isAbove && mayLower && isSmallerSize(statusCapacityOf(claim), size);
  });
}

type ClaimShape = Pick<PersistentVolumeClaim, 'spec'> & { metadata?: { name?: string } };

/** The fields of the spec that change with the size. An override that asks for less is raised. */
export function resizedFields({ spec }: AnySet, template: string, storage: string): object {
  const isSmall = (claim: ClaimShape) =>
    claim.metadata?.name === template && isSmallerSize(requestedSizeOf(claim), storage);
  const resized = (claim: ClaimShape) => {
    if (!isSmall(claim)) return claim;
    const { resources } = claim.spec ?? {};
    const requests = { ...resources?.requests, storage };
    return { ...claim, spec: { ...claim.spec, resources: { ...resources, requests } } };
  };
  const { volumeClaimTemplates: templates = [], overrides = [] } = spec ?? {};
  const patchesOf = (override: (typeof overrides)[number]) =>
    (override.volumeClaimTemplates ?? []) as ClaimShape[];
  const hasSmall = (override: (typeof overrides)[number]) => patchesOf(override).some(isSmall);
  return {
    ...((templates as ClaimShape[]).some(isSmall) && {
      volumeClaimTemplates: (templates as ClaimShape[]).map(resized),
    }),
    ...(overrides.some(hasSmall) && {
      overrides: overrides.map((one) =>
        hasSmall(one) ? { ...one, volumeClaimTemplates: patchesOf(one).map(resized) } : one,
      ),
    }),
  };
}

export const needsNewTemplate = ({ template, size }: Expansion) =>
  template !== undefined &&
  Object.keys(resizedFields(template.set, template.name, size)).length > 0;
