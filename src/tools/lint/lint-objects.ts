// Judges rendered objects, with the validation of the embedded API server.
import { servedKinds } from '../../cluster/apiserver/served-kinds.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { groupVersion } from '../../core/api/resource-definition.ts';
import { InvalidManifestError } from './invalid-manifest-error.ts';
import { applicationOf } from './plan/application.ts';
import { changeOf, type Change } from './plan/change.ts';
import { deployerOf, installedObjects } from './plan/effect/effect.ts';
import { storedObject } from './plan/effect/merged-update.ts';
import { examinedCountsOf, type ExaminedCounts } from './plan/examined.ts';
import { findProblems } from './plan/find-problems.ts';
import type { Acceptance, Finding } from './plan/finding.ts';
import { invalidManifest } from './plan/invalid-manifest.ts';
import type { RenderedVersions, KindRulesLookup } from './plan/renders.ts';

export interface ObjectLintResult {
  readonly findings: Finding[];
  readonly examined: ExaminedCounts;
  readonly change: Change;
}

/** Throws OrdinalError `ORD_MANIFEST` for an object that cannot be decoded. */
export function lintObjects(
  renders: RenderedVersions,
  accepted: readonly Acceptance[] = [],
): ObjectLintResult {
  const change = changeOf(renders, builtInRules);
  for (const [object, problem] of [...change.after.malformed, ...change.applied.malformed]) {
    const isOfPrevious = !change.after.malformed.has(object);
    throw new InvalidManifestError(invalidManifest(object, problem), { isOfPrevious });
  }
  return { findings: findProblems(change, accepted), examined: examinedCountsOf(change), change };
}

/**
 * The objects that Helm's `lookup` finds after `current` is installed, without the API server's
 * defaults.
 */
export function objectsAfterInstallation(renders: RenderedVersions): KubernetesObject[] {
  const version = { application: applicationOf(renders.current), crds: renders.crds ?? [] };
  return installedObjects(deployerOf(renders), version);
}

/** Returns the object as a cluster would store it, with its defaults and server-set fields. */
export function asStored(object: KubernetesObject): KubernetesObject {
  const rules = object.kind === 'CustomResourceDefinition' ? undefined : builtInRules(object);
  return rules ? storedObject(object, rules) : object;
}

const RULES_BY_TYPE = new Map(
  servedKinds.map(({ resource, rules }) => [`${groupVersion(resource)} ${resource.kind}`, rules]),
);

export const builtInRules: KindRulesLookup = ({ apiVersion, kind }) =>
  RULES_BY_TYPE.get(`${apiVersion} ${kind}`);
