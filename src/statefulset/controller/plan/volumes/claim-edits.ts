// Finds the edits of claim templates that existing PVCs do not have (OS-416). A PVC that merely
// differs from its template may have been tuned by hand, so a field counts only from the edit that
// changes it until the PVC has its value. `status.claimEdits` remembers those fields in between.
import { isSmallerSize } from '../../../../core/api/core/volume/claim-size.ts';
import type { PersistentVolumeClaim } from '../../../../core/api/generated/types.ts';
import { jsonEqual, semanticEqual } from '../../../../core/api/meta/json-equal.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { AnySet, AnySetSpec, AnySetStatus } from '../../../../core/api/ordinal/any-set.ts';
import {
  ATTRIBUTES_CLASS,
  fieldsOfClaim,
  metadataKeyOf,
  SIZE,
  STORAGE_CLASS,
  type ClaimFields,
} from '../../../../core/api/ordinal/claim-fields.ts';
import {
  claimTemplateHash,
  recordedTemplateHashOf,
} from '../../../../core/api/ordinal/claim-marks.ts';
import {
  claimName,
  memberClaimParts,
  ordinalsOf,
  ordinalState,
} from '../../../../core/api/ordinal/members.ts';
import { formatOrdinals, listedOrdinals } from '../../../../core/api/ordinal/ordinal-ranges.ts';
import { memberClaims } from '../../../../core/api/ordinal/overrides.ts';
import type { Plan, Snapshot } from '../snapshot.ts';

type Template = ReturnType<typeof memberClaims>[number];

export type ClaimEditInput = Pick<Snapshot, 'set' | 'claim' | 'namedClaims'>;

/** The edited fields that one PVC does not have. */
export interface ClaimEdit {
  readonly ordinal: number;
  readonly template: Template;
  /** Undefined while a member's PVC is missing, as in a migration or in a lost cluster. */
  readonly claim: PersistentVolumeClaim | undefined;
  /** The template's value of each field, which is undefined if the edit has removed it. */
  readonly values: ClaimFields;
}

/** The edits that the status has recorded, and those since the last accepted spec. */
export function claimEditsOf({ set, claim, namedClaims = [] }: ClaimEditInput): ClaimEdit[] {
  if (set.kind !== 'OrdinalSet') return [];
  const before = setBeforeEdit(set);
  const records = (set.status?.claimEdits ?? []).map((record) => ({
    ...record,
    ordinals: listedOrdinals(record.members),
  }));
  const ordinals = new Set(records.flatMap((record) => [...record.ordinals]));
  if (before) {
    const retained = namedClaims.flatMap((pvc) => memberClaimParts(nameOf(pvc), set) ?? []);
    for (const ordinal of [...ordinalsOf(set), ...retained.map((one) => Number(one.ordinal))])
      ordinals.add(ordinal);
  }
  return [...ordinals]
    .toSorted((a, b) => a - b)
    .flatMap((ordinal) =>
      memberClaims(set, ordinal).flatMap((template) => {
        const found = claim(claimName(nameOf(template), set, ordinal));
        if (!found && ordinalState(set, ordinal) === 'absent') return [];
        const edit = { ordinal, template, claim: found, values: fieldsOfTemplate(set, template) };
        const recorded = records
          .filter((record) => record.template === nameOf(template) && record.ordinals.has(ordinal))
          .flatMap(({ fields }) => fields);
        return stillMissing(edit, [...recorded, ...(before ? editedFields(before, edit) : [])]);
      }),
    );
}

/** The edits for the sync that carries out `plan`. Those of a stopped set wait for its start. */
export const dueClaimEdits = (facts: ClaimEditInput, plan: Plan): ClaimEdit[] =>
  (plan.status.stop ?? facts.set.status?.stop) ? [] : claimEditsOf(facts);

/** The set with its last accepted spec, if that gave its PVCs other fields. */
function setBeforeEdit(set: AnySet): AnySet | undefined {
  const { accepted } = set.status ?? {};
  if (!accepted || accepted.generation === set.metadata.generation) return undefined;
  const before = { ...set, spec: accepted.spec as AnySetSpec };
  return jsonEqual(claimInputs(before), claimInputs(set)) ? undefined : before;
}

function claimInputs({ spec }: AnySet): unknown {
  const { volumeClaimTemplates = [], selector, overrides = [] } = spec ?? {};
  const patches = overrides
    .filter((override) => override.volumeClaimTemplates)
    .map((override) => [override.ordinals, override.volumeClaimTemplates]);
  return [
    volumeClaimTemplates,
    volumeClaimTemplates.length && (selector?.matchLabels ?? {}),
    patches,
  ];
}

/** SS-203: the labels of the selector win over those of the template. */
function fieldsOfTemplate({ spec }: AnySet, template: Template): ClaimFields {
  const labels = { ...template.metadata?.labels, ...spec?.selector?.matchLabels };
  return fieldsOfClaim({ ...template, metadata: { ...template.metadata, labels } });
}

function editedFields(before: AnySet, { ordinal, template, claim, values }: ClaimEdit): string[] {
  const old = memberClaims(before, ordinal).find(
    (memberClaim) => nameOf(memberClaim) === nameOf(template),
  );
  // A template that is new, or was recovered from the PVCs (OS-109), does not show what was edited.
  // Its PVCs get only the fields that they lack.
  if (!old || before.status?.accepted?.generation === 0) {
    const present = claim ? fieldsOfClaim(claim) : values;
    return [...values.keys()].filter((field) => isMutable(field) && !present.has(field));
  }
  const oldValues = fieldsOfTemplate(before, old);
  return [...new Set([...oldValues.keys(), ...values.keys()])].filter((field) =>
    differs(field, oldValues, values),
  );
}

const isMutable = (field: string) =>
  field === ATTRIBUTES_CLASS || metadataKeyOf(field) !== undefined;

/**
 * A larger size is left to OS-401. Other removed fields of the spec, such as a data source, mean
 * nothing to a PVC that exists.
 */
function differs(field: string, present: ClaimFields, wanted: ClaimFields): boolean {
  const from = present.get(field);
  const to = wanted.get(field);
  if (field === SIZE) return isSmallerSize(to as string | undefined, from as string | undefined);
  if (isMutable(field)) return from !== to;
  return (to !== undefined || field === STORAGE_CLASS) && !semanticEqual(from, to);
}

/** The edit with those of `fields` that its PVC does not have, if there are any. */
function stillMissing(edit: ClaimEdit, fields: readonly string[]): ClaimEdit[] {
  const { claim, template, values } = edit;
  if (fields.length === 0) return [];
  const present = claim && fieldsOfClaim(claim);
  // The API server gives a new PVC the default class, which its template does not name.
  const isFromTemplate = claim && recordedTemplateHashOf(claim) === claimTemplateHash(template);
  const mayDiffer = (field: string) => !isFromTemplate || field !== STORAGE_CLASS;
  const missing = fields
    .filter((field) => !present || (mayDiffer(field) && differs(field, present, values)))
    .toSorted();
  if (missing.length === 0) return [];
  return [{ ...edit, values: new Map(missing.map((field) => [field, values.get(field)])) }];
}

/** The edits with the PVCs that have just been written. */
export function editsAfter(
  edits: readonly ClaimEdit[],
  written: ReadonlyMap<string, PersistentVolumeClaim>,
): ClaimEdit[] {
  return edits.flatMap((edit) => {
    const claim = edit.claim && written.get(nameOf(edit.claim));
    return claim ? stillMissing({ ...edit, claim }, [...edit.values.keys()]) : edit;
  });
}

/** The value of `status.claimEdits`. */
export function claimEditRecord(edits: readonly ClaimEdit[]): AnySetStatus['claimEdits'] {
  const groups = new Map<string, { template: string; fields: string[]; ordinals: number[] }>();
  for (const { ordinal, template, values } of edits) {
    const shared = { template: nameOf(template), fields: [...values.keys()] };
    const key = JSON.stringify(shared);
    const group = groups.get(key) ?? { ...shared, ordinals: [] };
    group.ordinals.push(ordinal);
    groups.set(key, group);
  }
  if (groups.size === 0) return undefined;
  return [...groups.values()].map(({ template, ordinals, fields }) => ({
    template,
    members: formatOrdinals(ordinals),
    fields,
  }));
}

/** Adds the record to the plan's status, which must have it whenever `status.accepted` advances. */
export function withClaimEdits(plan: Plan, edits: readonly ClaimEdit[]): Plan {
  const claimEdits = claimEditRecord(edits);
  return claimEdits ? { ...plan, status: { ...plan.status, claimEdits } } : plan;
}
