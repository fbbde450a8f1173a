// CRDs in the groups `*.k8s.io` and `*.kubernetes.io` need an approval annotation (API-1006).
import type { CustomResourceDefinition, StatusCause } from '../generated/types.ts';
import { fieldPath, invalidValue, required } from '../meta/field-errors.ts';

const ANNOTATION = 'api-approved.kubernetes.io';
const PULL = 'https://github.com/kubernetes/enhancements/pull/1111';

export interface Approval {
  readonly state: 'approved' | 'bypassed' | 'invalid' | 'missing';
  /** Upstream's message. */
  readonly reason: string;
}

/** True for groups that belong to the Kubernetes community. */
export function isProtectedGroup(group: string): boolean {
  return /(^|\.)(k8s|kubernetes)\.io$/.test(group);
}

/** Parses the approval annotation of a CRD. */
export function approvalOf({ metadata }: CustomResourceDefinition): Approval {
  const value = metadata.annotations?.[ANNOTATION];
  if (value === undefined) {
    const reason = `protected groups must have approval annotation "${ANNOTATION}", see ${PULL}`;
    return { state: 'missing', reason };
  }
  if (value.startsWith('unapproved')) {
    return { state: 'bypassed', reason: `not approved: ${JSON.stringify(value)}` };
  }
  if (URL.canParse(value) && new URL(value).host !== '') {
    return { state: 'approved', reason: `approved in ${value}` };
  }
  const reason =
    `protected groups must have approval annotation "${ANNOTATION}" ` +
    `with either a URL or a reason starting with "unapproved", see ${PULL}`;
  return { state: 'invalid', reason };
}

/**
 * Validates the approval annotation of a CRD in a protected group. An update passes if it does not
 * change the approval state.
 */
export function checkApproval(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition | undefined,
): readonly StatusCause[] {
  if (!isProtectedGroup(definition.spec.group)) return [];
  const { state, reason } = approvalOf(definition);
  if (old && approvalOf(old).state === state) return [];
  const path = fieldPath('metadata', 'annotations').key(ANNOTATION);
  const causes: StatusCause[] = [];
  if (state === 'missing') causes.push(required(path, reason));
  if (state === 'invalid') {
    causes.push(invalidValue(path, definition.metadata.annotations?.[ANNOTATION] ?? '', reason));
  }
  return causes;
}
