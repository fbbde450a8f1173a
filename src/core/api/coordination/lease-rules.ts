// The API server's rules for leases.
import { isBlank, nonNegative, type Causes } from '../core/field-rules.ts';
import {
  subdomainName,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from '../core/object-meta-validation.ts';
import { defineKind } from '../define-kind.ts';
import type { Lease, LeaseSpec, StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { fieldPath, forbidden, invalidValue } from '../meta/field-errors.ts';

const SPEC = fieldPath('spec');

export const leaseRules = defineKind<Lease>({
  namespaced: true,
  nameRule: subdomainName,
  hasStatus: false,
  unconditionalUpdate: false,
  createOnUpdate: true,
  prepareForCreate: dropCoordination,
  prepareForUpdate: dropCoordination,
  validate({ metadata, spec }) {
    return [
      ...validateObjectMeta(metadata, { namespaced: true, nameRule: subdomainName }),
      ...validateSpec(spec ?? {}),
    ];
  },
  validateUpdate({ metadata, spec }, old) {
    return [...validateObjectMetaUpdate(metadata, old.metadata), ...validateSpec(spec ?? {})];
  },
});

/**
 * Drops the fields of coordinated leader election, whose feature gate is off, unless the stored
 * Lease already has them.
 */
function dropCoordination(lease: Lease, old?: unknown): void {
  const before = (old as Lease | undefined)?.spec;
  if (lease.spec === undefined) return;
  if (before?.strategy === undefined) delete lease.spec.strategy;
  if (before?.preferredHolder === undefined) delete lease.spec.preferredHolder;
}

function validateSpec(spec: LeaseSpec): Causes {
  const duration = spec.leaseDurationSeconds;
  const causes: StatusCause[] = [];
  if (duration !== undefined && duration <= 0) {
    causes.push(
      invalidValue(SPEC.child('leaseDurationSeconds'), duration, 'must be greater than 0'),
    );
  }
  addAll(causes, nonNegative(spec.leaseTransitions, SPEC.child('leaseTransitions')));
  if (!isBlank(spec.preferredHolder) && isBlank(spec.strategy)) {
    const message = 'may only be specified if `strategy` is defined';
    causes.push(forbidden(SPEC.child('preferredHolder'), message));
  }
  return causes;
}
