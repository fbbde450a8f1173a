// Judges rendered objects, with the validation of the embedded API server.
import { groupVersion } from '../api/resource-definition.ts';
import { servedKinds } from '../apiserver/served-kinds.ts';
import { OrdinalError } from '../base/errors.ts';
import { changeOf } from './plan/change.ts';
import { changingCredentials } from './plan/changing-credentials.ts';
import { credentialsOf } from './plan/credentials.ts';
import { findProblems } from './plan/find-problems.ts';
import type { Acceptance, Finding } from './plan/finding.ts';
import { labelOf } from './plan/object-names.ts';
import type { Renders, RulesOf } from './plan/renders.ts';

export interface Judgement {
  readonly findings: Finding[];
  /** Whether the findings may be others when the chart's `lookup` finds the installed objects. */
  dependsOnLookup(): boolean;
  /** Whether a second render could show a generated password or key. */
  hasCredentials(): boolean;
}

/** Throws OrdinalError `ORD_MANIFEST` for an object that cannot be decoded. */
export function lintObjects(renders: Renders, accepted: readonly Acceptance[] = []): Judgement {
  const change = changeOf(renders, builtInRules);
  for (const [object, problem] of [...change.after.malformed, ...change.applied.malformed]) {
    throw new OrdinalError('ORD_MANIFEST', `${labelOf(object)} is not valid: ${problem}`);
  }
  const findings = findProblems(change, accepted);
  return {
    findings,
    dependsOnLookup: () =>
      findings.some(({ rule, severity }) => severity === 'error' && rule !== 'major-version') ||
      changingCredentials(change).length > 0,
    hasCredentials: () => credentialsOf(change.after).size > 0,
  };
}

const builtInRules: RulesOf = ({ apiVersion, kind }) =>
  servedKinds.find(
    ({ resource }) => resource.kind === kind && groupVersion(resource) === apiVersion,
  )?.rules;
