// Judges rendered objects, with the validation of the embedded API server.
import { groupVersion } from '../api/resource-definition.ts';
import { servedKinds } from '../apiserver/served-kinds.ts';
import { OrdinalError } from '../base/errors.ts';
import { changeOf } from './plan/change.ts';
import { findProblems } from './plan/find-problems.ts';
import type { Acceptance, Finding } from './plan/finding.ts';
import { labelOf } from './plan/object-names.ts';
import type { Renders, RulesOf } from './plan/renders.ts';

/** Throws OrdinalError `ORD_MANIFEST` for an object that cannot be decoded. */
export function lintObjects(renders: Renders, accepted: readonly Acceptance[] = []): Finding[] {
  const change = changeOf(renders, builtInRules);
  for (const [object, problem] of [...change.after.malformed, ...change.before.malformed]) {
    throw new OrdinalError('ORD_MANIFEST', `${labelOf(object)} is not valid: ${problem}`);
  }
  return findProblems(change, accepted);
}

const builtInRules: RulesOf = ({ apiVersion, kind }) =>
  servedKinds.find(
    ({ resource }) => resource.kind === kind && groupVersion(resource) === apiVersion,
  )?.rules;
