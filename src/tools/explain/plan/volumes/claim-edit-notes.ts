// What the edits of an OrdinalSet's claim templates do to its existing PVCs, and what they do not
// reach (OS-416 … OS-418). `plan` and `why` take the edits from the controller's planner.
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { fieldPath } from '../../../../core/api/meta/field-errors.ts';
import { validateLabels } from '../../../../core/api/meta/labels.ts';
import { controllerOf, isObserved, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';
import {
  ATTRIBUTES_CLASS,
  dangerOf,
  isPassedOn,
  LABEL,
  metadataKeyOf,
  SIZE,
  STORAGE_CLASS,
} from '../../../../core/api/ordinal/claim-fields.ts';
import { quotedCommand } from '../../../../core/base/pure/command.ts';
import { asWarning } from '../../../../core/base/pure/concern.ts';
import { isLeftByMigration } from '../../../../statefulset/controller/plan/claims.ts';
import {
  claimEditsOf,
  type ClaimEdit,
} from '../../../../statefulset/controller/plan/volumes/claim-edits.ts';
import {
  CLAIM_EDIT_REFUSED,
  claimWritesOf,
} from '../../../../statefulset/controller/plan/volumes/claim-writes.ts';
import { claimsOfSet, findNamed, newestEvent, newestWarning, type ClusterFacts } from '../facts.ts';
import { claimsText, truncatedListText, type Note } from '../reason.ts';

/** One edited field, and the PVCs that lack the same value of it. */
interface Lack {
  readonly field: string;
  readonly value: unknown;
  readonly claims: PersistentVolumeClaim[];
}

/** For `plan`. `set` has the new spec and generation, and the status of the existing set. */
export function notesOnClaimTemplateChange(set: AnySet, facts: ClusterFacts): Note[] {
  return lacksOf(set, editsOf(set, facts)).map((lack) => {
    if (isInvalidLabel(lack))
      return asWarning(
        'invalid-claim-label',
        `${fieldText(lack)} is invalid, so the API server rejects it for ${claimsText(lack.claims.map(nameOf))}, and no new member can get a PVC`,
      );
    return isPassedOn(lack.field, lack.value)
      ? `${fieldText(lack)} is set on ${claimsText(lack.claims.map(nameOf))}, without a restart`
      : unreachedText(set, lack);
  });
}

const isInvalidLabel = ({ field, value }: Lack) =>
  field.startsWith(LABEL) &&
  typeof value === 'string' &&
  validateLabels({ [metadataKeyOf(field) ?? '']: value }, fieldPath('labels')).length > 0;

/** For `why`. `set` has the spec that the controller goes by. */
export function notesOnClaimEdits(set: AnySet, facts: ClusterFacts): string[] {
  const edits = editsOf(set, facts);
  const unreached = lacksOf(set, edits).filter(({ field, value }) => !isPassedOn(field, value));
  const own = claimsOfSet(set, facts);
  return [
    ...unreached.map((lack) => unreachedText(set, lack)),
    ...(isObserved(set) && !set.status?.stop ? notesOnUnwritten(set, edits, facts) : []),
    ...notesOnAttributesClasses(own, facts),
  ];
}

function editsOf(set: AnySet, facts: ClusterFacts): ClaimEdit[] {
  const claim = (name: string) => findNamed(facts.claims, name);
  return claimEditsOf({ set, claim, namedClaims: claimsOfSet(set, facts) });
}

function lacksOf(set: AnySet, edits: readonly ClaimEdit[]): Lack[] {
  const lacks = new Map<string, Lack>();
  for (const { claim, template, values } of edits) {
    if (!claim) continue;
    // A PVC that is replaced gets the whole spec (OS-404, OS-412).
    const isReplaced = claim.status?.phase !== 'Bound' || isLeftByMigration(set, claim, template);
    for (const [field, value] of values) {
      if (isReplaced && metadataKeyOf(field) === undefined && field !== SIZE) continue;
      const key = JSON.stringify([field, value]);
      const lack = lacks.get(key) ?? { field, value, claims: [] };
      lack.claims.push(claim);
      lacks.set(key, lack);
    }
  }
  return [...lacks.values()];
}

function fieldText({ field, value }: Lack): string {
  const key = metadataKeyOf(field);
  if (key !== undefined) return `the ${field.startsWith(LABEL) ? 'label' : 'annotation'} ${key}`;
  return value === undefined ? field : `${field}: ${JSON.stringify(value)}`;
}

function unreachedText(set: AnySet, lack: Lack): string {
  const { field, value, claims } = lack;
  const what = fieldText(lack);
  const where = claimsText(claims.map(nameOf));
  const key = metadataKeyOf(field);
  if (key !== undefined) {
    const verb = field.startsWith(LABEL) ? 'label' : 'annotate';
    // The `--` keeps kubectl from reading a key with a leading dash as an option.
    const command = (...change: string[]) =>
      quotedCommand(
        'kubectl',
        verb,
        'pvc',
        ...claims.map(nameOf),
        '-n',
        namespaceOf(set),
        ...change,
      );
    const dashes = key.startsWith('-') ? ['--'] : [];
    if (typeof value !== 'string')
      return `${what} was removed from the claim template, but stays on ${where}; to remove it, run ${command(...dashes, `${key}-`)}`;
    return `${what} is not passed on to ${where}, because it ${dangerOf(key, value)}; to set it anyway, run ${command('--overwrite', ...dashes, `${key}=${value}`)}`;
  }
  if (field === ATTRIBUTES_CLASS)
    return `the VolumeAttributesClass was removed from the claim template, but stays on ${where}, because Kubernetes cannot clear it; name another class to change it`;
  const only = `${value === undefined ? `the removal of ${field}` : what} applies only to new PVCs, and not to ${where}`;
  if (field === SIZE) return `${only}, because a PVC cannot shrink`;
  // An operator would revert an edit of its set.
  if (field !== STORAGE_CLASS || value === undefined || controllerOf(set)) return only;
  return set.spec?.volumeMigration
    ? `${only}, because block volumes and sets with OnDelete are not migrated`
    : `${only}; set spec.volumeMigration to migrate the data`;
}

/** The edits that the controller is to write, and has not. */
function notesOnUnwritten(set: AnySet, edits: readonly ClaimEdit[], facts: ClusterFacts): string[] {
  return groupedByText(claimWritesOf(set, edits), (write) => {
    const { claim, labels, annotations, attributesClass, awaitsSize } = write;
    const keys = Object.keys({ ...labels, ...annotations });
    const names = [
      ...keys,
      ...(attributesClass ? [`the VolumeAttributesClass ${attributesClass}`] : []),
    ];
    const subject = `PVC ${nameOf(claim)} `;
    const { message } =
      newestEvent(
        facts,
        set,
        (event) => event.reason === CLAIM_EDIT_REFUSED && !!event.message?.startsWith(subject),
      ) ?? {};
    const cause =
      awaitsSize && keys.length === 0
        ? 'it is sent together with the new size, when the PVC is expanded'
        : `the controller keeps trying${message ? `: ${message}` : ''}`;
    return (where) =>
      `${truncatedListText(names)} from the claim template has not reached ${where}; ${cause}`;
  });
}

/** The PVCs whose driver has not applied their VolumeAttributesClass. */
export function notesOnAttributesClasses(
  claims: readonly PersistentVolumeClaim[],
  facts: ClusterFacts,
): string[] {
  const unapplied = claims.filter(
    ({ spec, status }) =>
      status?.phase === 'Bound' &&
      spec?.volumeAttributesClassName &&
      spec.volumeAttributesClassName !== status.currentVolumeAttributesClassName,
  );
  return groupedByText(
    unapplied.map((claim) => ({ claim })),
    ({ claim }) => {
      const name = `the VolumeAttributesClass ${claim.spec?.volumeAttributesClassName}`;
      const state = claim.status?.modifyVolumeStatus?.status;
      const error = claim.status?.conditions?.find(({ type }) => type === 'ModifyVolumeError');
      const said = error?.message ?? newestWarning(facts, claim, ['VolumeModifyFailed'])?.message;
      const cause = said ? `: ${said}` : '';
      if (state === 'Infeasible')
        return (where) =>
          `the storage driver has refused ${name} for ${where}${cause}; name another class`;
      const hint = HINTS[state ?? ''] ?? 'it has not answered, and may not support such classes';
      return (where) =>
        `the storage driver has not applied ${name} to ${where}${cause || `; ${hint}`}`;
    },
  );
}

const HINTS: Readonly<Record<string, string | undefined>> = {
  Pending: 'check that this class exists',
  InProgress: 'the modification is in progress',
};

/** One note for all the PVCs that get the same text. */
function groupedByText<T extends { readonly claim: PersistentVolumeClaim }>(
  items: readonly T[],
  textOf: (item: T) => (where: string) => string,
): string[] {
  const groups = new Map<
    string,
    { text: (where: string) => string; claims: PersistentVolumeClaim[] }
  >();
  for (const item of items) {
    const text = textOf(item);
    const group = groups.get(text('')) ?? { text, claims: [] };
    group.claims.push(item.claim);
    groups.set(text(''), group);
  }
  return [...groups.values()].map(({ text, claims }) => text(claimsText(claims.map(nameOf))));
}
