// Compares the values that a HelmRelease gets in two revisions.
import { jsonEqual } from '../../../../core/api/meta/json-equal.ts';
import { fieldOf } from '../effect/fields.ts';
import { listText } from '../object-names.ts';
import type { RenderedApplicationPair } from './pairs.ts';
import type { RenderedApplication, ValuesSource } from './rendered-application.ts';
import { objectsWithData, type SettingCheck } from './settings/setting-check.ts';
import { declarationTitleOf } from './tools.ts';

type Sources = readonly ValuesSource[];

const sourcesOf = (application: RenderedApplication | undefined) =>
  application?.chart?.valuesSources ?? [];
const isOpaque = ({ known }: ValuesSource) => known === undefined;
const namesOf = (sources: Sources) => listText([...new Set(sources.map(({ name }) => name))]);

/**
 * Whether the readable values differ. Sources that are unreadable in either revision are ignored,
 * because their values may be unchanged.
 */
export function changesKnownValues({ old, next }: RenderedApplicationPair): boolean {
  const opaque = new Set(
    [old, next].flatMap(sourcesOf).flatMap((source) => (isOpaque(source) ? source.name : [])),
  );
  const knownOf = (application: RenderedApplication | undefined) => [
    fieldOf(application?.declaration, 'spec.values') ?? null,
    ...sourcesOf(application).flatMap(({ name, known = '' }) => (opaque.has(name) ? [] : known)),
  ];
  return !jsonEqual(knownOf(old), knownOf(next));
}

/** The sources with unknown values that `others` do not have. */
function withOwnUnknowns(sources: Sources, others: Sources): Sources {
  const shared = new Set(others.flatMap(({ placeholders }) => placeholders));
  return sources.filter(({ placeholders }) =>
    placeholders.some((placeholder) => !shared.has(placeholder)),
  );
}

export const unreadValuesCheck: SettingCheck = ({ old, next }) => {
  // A release of a helmfile has no declaration.
  const object = next && (next.declaration ?? objectsWithData(next)[0]);
  if (!old || !next || !object) return undefined;
  const before = sourcesOf(old);
  const after = sourcesOf(next);
  const finding = { rule: 'value-ignored', severity: 'warning', object } as const;
  const lost = after.filter(
    ({ name, isExternal }) =>
      isExternal && before.some((source) => source.name === name && !source.isExternal),
  );
  if (lost.length > 0) {
    return {
      ...finding,
      message: `The repository no longer has ${namesOf(lost)}, from which ${declarationTitleOf(next)} takes values. These values were not examined, and the release fails if the cluster lacks them.`,
      how: 'Make the name in valuesFrom match again, or make sure that something else creates the object. A generator of kustomize appends a hash to the name, unless it has disableNameSuffixHash.',
    };
  }
  const gone = withOwnUnknowns(before, after);
  const added = withOwnUnknowns(after, before);
  // A replaced single value matters only for a release with data. A wholly unknown source always
  // matters, because the render then does not show whether the release has data.
  const replacesValue = gone.length > 0 && objectsWithData(old).length > 0;
  const changed = [
    ...gone.filter(isOpaque),
    ...added.filter((source) => isOpaque(source) || replacesValue),
  ];
  if (changed.length === 0) return undefined;
  return {
    ...finding,
    message: `Values of ${declarationTitleOf(next)} that lint cannot read have changed, in ${namesOf(changed)}. Their effect was not examined.`,
    how: 'Check that they change no version, name or storage setting. Keep those settings apart from the passwords and unencrypted, so that lint can examine them.',
  };
};
