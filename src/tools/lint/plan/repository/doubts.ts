// Lowers an error to a warning if the repository alone cannot show that it will occur. The
// behaviour of clusters and deployers is modelled in `effect/`, not here.
import { isBuiltIn } from '../../../../core/api/meta/built-in.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { imageNameOf } from '../../../catalog/plan/image.ts';
import { operatedStoreOf } from '../../../catalog/plan/operated-store.ts';
import { applicationOf, objectsOfKind } from '../application.ts';
import type { Finding } from '../finding.ts';
import { identityOf, kindAndNameOf, listText } from '../object-names.ts';
import { successionsOf } from '../successors.ts';
import { changesKnownValues } from './changed-values.ts';
import { manifestsOf, type FindingContext } from './finding-context.ts';
import { asGenerated } from './generated-secrets.ts';
import { unexaminedReasonOf } from './pairs.ts';
import { lineWithValue } from './places.ts';
import { containsPlaceholder, textOfField, textOfObject } from './unknown-values.ts';

/** Returns a sentence with the reason, if there is one. */
type Doubt = (found: FindingContext) => string | undefined;

export function downgradeIfUncertain(found: FindingContext): Finding {
  const { finding } = found;
  if (finding.severity !== 'error') return finding;
  const doubt = DOUBTS.map((one) => one(found)).find(Boolean);
  if (!doubt) return asGenerated(found) ?? finding;
  return { ...finding, severity: 'warning', message: `${finding.message} ${doubt}` };
}

const unknownOf = ({ pair }: FindingContext) => [
  ...(pair.old?.unknown ?? []),
  ...(pair.next?.unknown ?? []),
];

const dependsOn = (names: readonly string[]) =>
  names.length === 0
    ? undefined
    : `That depends on ${listText([...new Set(names)])}, which lint cannot read.`;

const onPlaceholder: Doubt = (found) => {
  const { finding, fields, removal, change } = found;
  const unknown = unknownOf(found);
  if (unknown.length === 0) return undefined;
  const namesIn = (text: string) =>
    unknown.filter((value) => containsPlaceholder(value, text)).map(({ name }) => name);
  const manifests = manifestsOf(found);
  if (fields.length > 0) {
    // There is doubt only if all fields depend on unknown values, because one known field is enough
    // for a rejection.
    const names = fields.map((field) => namesIn(textOfField(field, manifests)));
    return names.every((list) => list.length > 0) ? dependsOn(names.flat()) : undefined;
  }
  if (removal && removal.reason.is !== 'retargeted') {
    // If a name depends on an unknown value, an added object may in fact be the removed one.
    const added = objectsOfKind(change.after, removal.object.kind).filter(
      (object) => !change.before.objects.has(identityOf(object)),
    );
    const isPruned = removal.reason.is === 'pruned' && added.length > 0;
    return isPruned
      ? dependsOn(namesIn([removal.object, ...added].map(identityOf).join()))
      : undefined;
  }
  const texts = finding.rule === 'secret-regenerated' ? manifests.map(textOfObject) : [];
  return dependsOn(namesIn([finding.message, ...texts].join()));
};

/**
 * Doubts a finding because unknown chart values could override any field, unless the change itself
 * sets that field.
 */
const onValues: Doubt = (found) => {
  const { pair, removal } = found;
  const names = unknownOf(found).flatMap(({ name, placeholder }) => (placeholder ? [] : name));
  if (names.length === 0 || (removal && /ended|retargeted/.test(removal.reason.is)))
    return undefined;
  const isOfValues = found.fields.length === 0 && changesKnownValues(pair);
  return isOfValues || lineWithValue(found) ? undefined : dependsOn(names);
};

/**
 * Doubts the deletion of a Namespace in which the application has no data. Many applications define
 * their own Namespace, which is deleted with them.
 */
const ownNamespace: Doubt = ({ finding: { rule, object }, change, pair }) => {
  if (rule !== 'namespace-deleted') return undefined;
  const isInside = (other: KubernetesObject) => namespaceOf(other) === nameOf(object);
  const workloads = [...change.before.workloads.values()].filter((workload) =>
    isInside(workload.object),
  );
  const hasData =
    workloads.some(({ disks }) => disks.length > 0) ||
    [...change.before.objects.values()].some(
      (candidate) =>
        isInside(candidate) &&
        (candidate.kind === 'PersistentVolumeClaim' || operatedStoreOf(candidate)),
    );
  const isOwn = workloads.some((workload) =>
    pair.old?.objects.some((own) => identityOf(own) === identityOf(workload.object)),
  );
  const isUsed = [...change.after.objects.values()].some(isInside);
  return isOwn && !hasData && !isUsed ? 'The application itself has no data there.' : undefined;
};

/**
 * Doubts the deletion of a Secret that an ExternalSecret, a SealedSecret or a similar resource of
 * the same name replaces.
 */
const providedSecret: Doubt = ({ finding: { rule, object }, deletion, change }) => {
  if (rule !== 'secret-regenerated' || !deletion) return undefined;
  const provider = [...change.after.objects.values()].find(
    (other) =>
      !isBuiltIn(other) &&
      /Secret|Item/.test(other.kind) &&
      namespaceOf(other) === namespaceOf(object) &&
      textOfObject(other).includes(`"${nameOf(object)}"`),
  );
  return provider && `That is harmless if ${kindAndNameOf(provider)} provides the same values.`;
};

/**
 * Doubts that a workload succeeds the removed one, because a commit may remove one application and
 * add an unrelated one with the same mount path.
 */
const unrelatedSuccessor: Doubt = ({ finding: { rule, object }, change, pair }) => {
  if (rule !== 'data-left-behind') return undefined;
  const { old, next } =
    successionsOf(change).find((successor) => successor.next?.object === object) ?? {};
  if (!old || !next || identityOf(old.object) === identityOf(object)) return undefined;
  const images = new Set(old.pod.containers?.map(imageNameOf));
  const isRelated =
    next.pod.containers?.some((container) => images.has(imageNameOf(container))) ||
    applicationOf(pair.old?.objects ?? []).workloads.has(identityOf(old.object));
  return isRelated
    ? undefined
    : `That matters only if it is the successor of ${kindAndNameOf(old.object)}.`;
};

const inGap: Doubt = ({ finding, pair }) =>
  finding.rule === 'object-missing' && unexaminedReasonOf(pair) !== undefined
    ? 'The part of the application that was not rendered may have it.'
    : undefined;

const DOUBTS = [inGap, providedSecret, unrelatedSuccessor, onPlaceholder, onValues, ownNamespace];
