// The consequences of a change of a set that often surprise users.
import type { Pod } from '../../../../core/api/generated/types.ts';
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { nameOf } from '../../../../core/api/meta/object.ts';
import type { Stall } from '../../../../core/api/ordinal/accepted-spec.ts';
import { isStopped, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { unknownOverrideFields } from '../../../../core/api/ordinal/overrides.ts';
import { parsePodName } from '../../../../core/api/ordinal/pod-identity.ts';
import { nameCollisionsOf, type NameCollision } from '../../../../core/api/ordinal/same-claims.ts';
import { mountedClaim } from '../../../../statefulset/controller/plan/claims.ts';
import type { ClusterFacts } from '../facts.ts';
import type { Note } from '../reason.ts';
import { notesOnClaimTemplateChange } from '../volumes/claim-edit-notes.ts';
import { growthObstacle } from './workarounds.ts';

interface Change {
  readonly live: AnySet | undefined;
  readonly wanted: AnySet;
  readonly fields: readonly FieldChange[];
  readonly facts: ClusterFacts;
  readonly keepsPods: boolean;
}

const mountsOurs = ({ set, template }: NameCollision, pod: Pod) =>
  parsePodName(nameOf(pod)).parent === set &&
  mountedClaim(pod, template) === `${template}-${nameOf(pod)}`;

const STORAGE_CLASS = /^spec\.volumeClaimTemplates\[([^\]]+)\]\.spec\.storageClassName$/;

function storageClassNote({ field }: FieldChange): string | undefined {
  const template = STORAGE_CLASS.exec(field)?.[1];
  return (
    template &&
    `The existing PVCs of ${template} keep their storage class and their data stays where it is; ` +
      'only new PVCs get the new class. An OrdinalSet with spec.volumeMigration can migrate them.'
  );
}

/** OS-209: the fields that a stopped set follows. */
const AT_ONCE = /^metadata\.|^spec\.stopped$|\.whenDeleted$/;
const WAITS_FOR_START = 'The set is stopped, so the changes take effect only after its next start.';

export function notesOnChange({ live, wanted, fields, facts, keepsPods }: Change): Note[] {
  const ofTemplate = fields.filter(({ field }) => field.startsWith('spec.template'));
  const isMetadata = ({ field }: FieldChange) => field.startsWith('spec.template.metadata');
  const notes: Note[] = [];
  if (ofTemplate.length > 0 && ofTemplate.every(isMetadata) && keepsPods) {
    notes.push(
      'The pods restart only because their labels or annotations ' +
        'change; their containers stay the same.',
    );
  }
  if (live && wanted.spec?.hooks?.verify && ofTemplate.length > 0) {
    notes.push(
      'The update continues only after hooks.verify has succeeded in each updated member.',
    );
  }
  if (live && wanted.spec?.paused && ofTemplate.length > 0)
    notes.push('The set is paused, so no pod is updated until you resume it.');
  notes.push(...unknownOverrideFields(wanted));
  const group = wanted.spec?.updateStrategy?.rollingUpdate?.group?.name;
  if (live && group !== undefined && ofTemplate.length > 0) {
    notes.push(`The update waits for its turn in the rollout group ${group}.`);
  }
  if (keepsPods && fields.some(({ field }) => field === 'spec.serviceName')) {
    notes.push('Running pods keep their old DNS names until they restart.');
  }
  if (live?.kind === 'OrdinalSet') {
    notes.push(...fields.flatMap((change) => growthObstacle(wanted, change, facts) ?? []));
    notes.push(...notesOnClaimTemplateChange(wanted, facts));
  } else if (live) notes.push(...fields.flatMap((change) => storageClassNote(change) ?? []));
  const collision = nameCollisionsOf(wanted).find((nameCollision) =>
    facts.pods.some((pod) => mountsOurs(nameCollision, pod)),
  );
  if (collision) {
    const { set, ofOurs } = collision;
    notes.push(
      `The pods of ${set} use PVCs with the same names, so both sets would write ` +
        `to one volume. Rename the volume claim template ${ofOurs}.`,
    );
  }
  const waits = live && isStopped(wanted) && fields.some(({ field }) => !AT_ONCE.test(field));
  return waits ? [WAITS_FOR_START, ...notes] : notes;
}

/** `stored` is the set with the edit, and `next` the one that the controller goes by. */
export function noteOnStall(stall: Stall, { stored, next }: Record<'stored' | 'next', AnySet>) {
  const [asked, obeyed] = [stored, next].map(({ spec }) => spec?.replicas ?? 1);
  const size =
    asked === obeyed
      ? `replicas: ${asked} applies`
      : `it keeps ${obeyed} replicas instead of ${asked}`;
  const effect = `A stalled set updates no member, and deletes no PVC in a scale-down; ${size}.`;
  return stall.reason === 'InvalidSpec'
    ? effect
    : `The set would stall: ${stall.message}. ${effect}`;
}
