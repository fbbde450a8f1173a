// The API server's rules for CertificateSigningRequests. The server records the requester. Writes
// to the main resource, to /status and to /approval may each change different fields.
import { pathSegmentName } from '../core/object-meta-validation.ts';
import { defineKind, type KindDefinition } from '../define-kind.ts';
import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
} from '../generated/types.ts';
import {
  validateSigningRequest,
  validateSigningRequestUpdate,
} from './signing-request-validation.ts';

type Definition = KindDefinition<CertificateSigningRequest>;

const common: Definition = {
  namespaced: false,
  nameRule: pathSegmentName,
  hasStatus: true,
  fieldSelectors: { 'spec.signerName': ({ spec }) => spec.signerName ?? '' },
  prepareForCreate({ spec }, { requestor }) {
    const { name = '', uid = '', groups = [], extra = {} } = requestor ?? {};
    spec.username = name;
    for (const field of ['uid', 'groups', 'extra'] as const) delete spec[field];
    if (uid !== '') spec.uid = uid;
    if (groups.length > 0) spec.groups = [...groups];
    const entries = Object.entries(extra).map(
      ([key, values]) => [key, [...values]] as [string, string[]],
    );
    if (entries.length > 0) spec.extra = Object.fromEntries(entries);
  },
  prepareForUpdate(object, old) {
    object.spec = old.spec;
  },
  validate: (object) => validateSigningRequest(object),
  validateUpdate: (object, old) =>
    validateSigningRequestUpdate(object, old, { verdict: false, certificate: false }),
};

export const signingRequestRules = defineKind<CertificateSigningRequest>({
  ...common,
  prepareForStatusUpdate(object, old, { now }) {
    for (const type of ['Approved', 'Denied']) keepVerdict(object, old, type);
    stampConditions(object, old, now);
  },
  validateStatusUpdate: (object, old) =>
    validateSigningRequestUpdate(object, old, { verdict: false, certificate: true }),
});

/**
 * The rules for writes to /approval, which take the place of the /status rules in
 * `signingRequestRules`.
 */
export const signingApprovalRules = defineKind<CertificateSigningRequest>({
  ...common,
  prepareForStatusUpdate(object, old, { now }) {
    stampConditions(object, old, now);
    const conditions = object.status?.conditions;
    object.status = { ...old.status };
    delete object.status.conditions;
    if (conditions) object.status.conditions = conditions;
  },
  validateStatusUpdate: (object, old) =>
    validateSigningRequestUpdate(object, old, { verdict: true, certificate: false }),
});

type Conditions = readonly CertificateSigningRequestCondition[];

/**
 * Replaces the request's conditions of this type with the stored ones, if the update has not
 * changed how many there are.
 */
function keepVerdict(
  { status }: CertificateSigningRequest,
  { status: old }: CertificateSigningRequest,
  type: string,
): void {
  const before = ofType(old?.conditions ?? [], type);
  if (!status?.conditions || before.length !== ofType(status.conditions, type).length) return;
  let next = 0;
  status.conditions = status.conditions.map((condition) =>
    condition.type === type ? (before[next++] ?? condition) : condition,
  );
}

function ofType(conditions: Conditions, type: string): Conditions {
  return conditions.filter((condition) => condition.type === type);
}

/** Fills in the missing timestamps of conditions. */
function stampConditions(
  { status }: CertificateSigningRequest,
  { status: old }: CertificateSigningRequest,
  now: string,
): void {
  for (const condition of status?.conditions ?? []) {
    condition.lastUpdateTime ??= now;
    condition.lastTransitionTime ??=
      ofType(old?.conditions ?? [], condition.type).find(
        ({ status: value, lastTransitionTime }) =>
          value === condition.status && lastTransitionTime !== undefined,
      )?.lastTransitionTime ?? now;
  }
}
