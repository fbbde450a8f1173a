// The fixes of a finding as edits to the repository, in the order in which to merge them.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { quoted } from '../../../../core/base/pure/command.ts';
import { fluxAnnotationGroupOf, SYNC_OPTIONS } from '../../../owners/plan/deployers.ts';
import { expandCommandsFor } from '../../../owners/plan/expand-command.ts';
import { shortKindOf } from '../deletions.ts';
import { RESOURCES_FINALIZER } from '../effect/argo-cd.ts';
import { identityOf, kindAndNameOf, listText } from '../object-names.ts';
import { KINDS_WITH_DATA } from '../rules/upgrade-rejected.ts';
import type { FindingContext } from './finding-context.ts';
import {
  causeLocationOf,
  commonAnnotationOf,
  declarationLocation,
  documentOf,
  rootRemovalOf,
} from './places.ts';
import type { Removal } from './removals.ts';
import type { SourceLocation, RenderedApplication } from './rendered-application.ts';
import { applyingToolOf, declarationTitleOf } from './tools.ts';

export interface Edit {
  /** One or more whole sentences. */
  readonly how: string;
  readonly place?: SourceLocation | undefined;
}

/** `leavesData`: the same object has an open finding of data-left-behind. */
export function editsOf(found: FindingContext, { leavesData = false } = {}): Edit[] {
  const { finding, deletion, removal, fields } = found;
  const place = causeLocationOf(found);
  if (finding.isUnchanged !== true && removal) return againstRemoval(found, removal);
  if (deletion?.cause?.is === 'forced') {
    const rest =
      fields.length > 0
        ? 'Keep the immutable fields as they are, and remove'
        : 'In a commit before this one, remove';
    return [{ how: `${rest} ${deletion.cause.setting}.`, place }];
  }
  if (finding.rule === 'upgrade-rejected' && leavesData) {
    const how =
      'Resolve data-left-behind for this object first. Do not force this change or delete the object, because only the rejection keeps its pods on their data.';
    return [{ how, place }];
  }
  if (finding.rule === 'upgrade-rejected' && fields.length > 0) return againstRejection(found);
  const sentences = finding.steps.flatMap(({ how, commands, asEdit }) =>
    commands ? (asEdit ?? []) : how,
  );
  return sentences.map((how, index) => ({ how, place: index === 0 ? place : undefined }));
}

/** The annotation that keeps an object when it is pruned, and when its application is deleted. */
export function keepAnnotationOf(application: RenderedApplication): string {
  const marks = {
    argocd: `${SYNC_OPTIONS}: Prune=false,Delete=false`,
    flux: `${fluxAnnotationGroupOf(application.declaration)}/prune: disabled`,
    helm: 'helm.sh/resource-policy: keep',
    kubectl: `that keeps it from being pruned (${SYNC_OPTIONS}: Prune=false for Argo CD, ${fluxAnnotationGroupOf()}/prune: disabled for Flux)`,
  };
  return marks[applyingToolOf(application)];
}

/**
 * Advises raising the chart's version if Flux would not deploy an edit otherwise. The result is
 * empty or starts with a space.
 */
export function versionAdviceOf({ chart }: RenderedApplication): string {
  return chart?.versioned
    ? ` If you edit the chart for that, raise the version in ${chart.versioned.file} in the same commit, or Flux does not deploy the edit.`
    : '';
}

function marking(object: KubernetesObject, application: RenderedApplication, mark: string) {
  const [key = ''] = mark.split(':');
  const common = object.metadata.annotations?.[key] && commonAnnotationOf(key, application);
  if (common) {
    const how = "in commonAnnotations, which overwrite the object's own and apply to all objects";
    return { what: `${kindAndNameOf(object)} the annotation ${mark} (${how})`, place: common };
  }
  const place = documentOf(object, application);
  const through = place ? '' : ", through the chart's values or a patch";
  return {
    what: `${kindAndNameOf(object)} the annotation ${mark}${through}`,
    place: place ?? declarationLocation(application),
  };
}

function againstRemoval(found: FindingContext, removal: Removal): Edit[] {
  const { object, pair, reason, newOwner } = removal;
  const old = pair.old ?? pair.application;
  const { what, place } = marking(object, old, keepAnnotationOf(old));
  const cause = causeLocationOf(found);
  if (reason.is === 'remediated') {
    const how =
      'Set spec.upgrade.remediation.strategy to rollback, and keep the immutable fields as they are.';
    return [{ how, place: declarationLocation(pair.application) }];
  }
  const whole = reason.is === 'ended' ? sparing(rootRemovalOf(removal).pair.old ?? old) : undefined;
  const isTakenOver = newOwner !== undefined || found.change.after.objects.has(identityOf(object));
  const afterwards = isTakenOver
    ? `The ${shortKindOf(object)} is then taken over as it is.`
    : `The ${shortKindOf(object)} then stays in the cluster. If it is no longer needed, accept this finding instead.`;
  const first = `First merge a commit that only gives ${what}, and wait until it is applied.`;
  return [
    { how: `${first}${versionAdviceOf(old)}`, place },
    ...(whole ? [whole] : []),
    { how: `Then merge this change. ${afterwards}`, place: cause },
  ];
}

/** The edit that keeps all objects of an application when it is deleted. */
function sparing(application: RenderedApplication): Edit | undefined {
  const { declaration, generator } = application;
  const settings: Readonly<Record<string, string>> = {
    Application: `remove the finalizer ${RESOURCES_FINALIZER}`,
    ApplicationSet: `set spec.syncPolicy.preserveResourcesOnDeletion to true in the ApplicationSet, and have no finalizer in its template`,
    Kustomization: 'set spec.deletionPolicy to Orphan',
    HelmRelease: 'set spec.suspend to true',
  };
  const setting = settings[generator?.kind ?? ''] ?? settings[declaration?.kind ?? ''];
  const how = `Or, to keep all objects of ${declarationTitleOf(application)}, let that first commit ${setting}.`;
  return setting === undefined ? undefined : { how, place: declarationLocation(application) };
}

function againstRejection(found: FindingContext): Edit[] {
  const { finding, fields, pair, change } = found;
  const { object } = finding;
  const { application } = pair;
  const place = causeLocationOf(found);
  const keep = { how: `Keep ${listText(fields.map(({ field }) => field))} as before.`, place };
  if (KINDS_WITH_DATA.test(object.kind)) {
    const how =
      object.kind === 'PersistentVolumeClaim'
        ? 'Or add a second PVC in one commit, copy the data to it, and switch the pods over in the next. Do not force this change, because that deletes the data.'
        : `Do not force this change, because that deletes the ${object.kind} with its content.`;
    const isGrowth = change.effect.refusals.some(
      (refusal) =>
        refusal.is === 'cannot-expand' && identityOf(refusal.object) === identityOf(object),
    );
    const allow =
      "Or first set allowVolumeExpansion in its StorageClass, if the class's driver can expand volumes.";
    return [keep, ...(isGrowth ? [{ how: allow }] : []), { how }];
  }
  const expansions = object.kind === 'StatefulSet' ? expandCommandsFor(object, fields) : [];
  if (expansions.length > 0) {
    const how = `Or suspend ${declarationTitleOf(application)}, and run ${quoted(...expansions)}, which restarts no pod. Merge this change before you resume it, because a forced apply of the old size would delete the set.`;
    return [keep, { how }];
  }
  const old = change.before.workloads.get(identityOf(object));
  const claims = old?.disks.some(({ template }) => template)
    ? ' Its existing PVCs stay, with their present size and class.'
    : '';
  const retain = {
    how: `Or first merge a commit that sets persistentVolumeClaimRetentionPolicy.whenDeleted to Retain, and wait until it is applied.${versionAdviceOf(application)}`,
    place: documentOf(object, pair.old) ?? declarationLocation(application),
  };
  const [start, preparation] = old?.deletesClaims ? ['Then', [retain]] : ['Or', []];
  const mark = {
    argocd: `${SYNC_OPTIONS}: Force=true,Replace=true`,
    flux: `${fluxAnnotationGroupOf(application.declaration)}/force: enabled`,
  }[applyingToolOf(application) as string];
  if (mark === undefined) {
    const how = `${start} merge this change, and have ${kindAndNameOf(object)} deleted in the cluster${claims && ' without its pods (--cascade=orphan)'}, because no setting makes the deployer do that. The next upgrade creates it again.${claims}`;
    return [keep, ...preparation, { how }];
  }
  const forcing = marking(object, application, mark);
  const how = `${start}, in this change, give ${forcing.what}. It is then deleted${old ? ' with its pods' : ''}, and created again.${claims}`;
  const last = { how: 'Remove that annotation in the next commit.' };
  return [keep, ...preparation, { how, place: forcing.place }, last];
}
