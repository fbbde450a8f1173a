// The rules that differ in a repository, because each application has its own deployer.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import { deletesClaimsWithIt } from '../../../owners/plan/deleters.ts';
import type { Rule } from '../change.ts';
import { remediatesByUninstalling } from '../effect/flux.ts';
import type { Problem } from '../finding.ts';
import { owningDatabasesOf, unretainedClaimsOf } from '../rules/pvc-deleted-on-uninstall.ts';
import { keepAnnotationOf, versionAdviceOf } from './edits.ts';
import type { OwnerOf } from './finding-context.ts';
import type { RenderedApplication } from './rendered-application.ts';
import { fateOnDeletion, fateOnUninstall, applyingToolOf, declarationTitleOf } from './tools.ts';

/** Finds the PVCs that are deleted with their application. */
export const deletedWithApplication =
  (ownerOf: OwnerOf): Rule =>
  ({ after, renders }) => {
    const sets = [...after.workloads.values()]
      .filter(({ deletesClaims, disks }) => deletesClaims && disks.some(({ template }) => template))
      .map(({ object }) => object);
    return [...unretainedClaimsOf(after), ...sets, ...owningDatabasesOf(after)].flatMap(
      (object) => {
        const pair = ownerOf(object);
        // Without `previous`, the old application is preferred, because the rule is also applied to
        // the base alone to find unchanged findings.
        const application = renders.previous ? pair?.next : (pair?.old ?? pair?.next);
        return (application && problemOf(object, application)) ?? [];
      },
    );
  };

function problemOf(
  object: KubernetesObject,
  application: RenderedApplication,
): Problem | undefined {
  const engine = applyingToolOf(application);
  const fate = engine === 'helm' ? fateOnUninstall(object) : fateOnDeletion(object, application);
  if (engine === 'kubectl' || fate.is === 'kept') return undefined;
  const title = declarationTitleOf(application);
  const event = remediatesByUninstalling(application.declaration)
    ? `Any failed upgrade makes Flux uninstall ${title}, which`
    : `${application.declaration ? 'Removing or renaming' : 'Uninstalling'} ${title}`;
  const isClaim = object.kind === 'PersistentVolumeClaim';
  const [what, how] =
    isClaim || deletesClaimsWithIt(object)
      ? [
          isClaim
            ? 'this PVC, and with most storage classes also its data'
            : 'this database, and its operator then deletes its PVCs',
          `Give it the annotation ${keepAnnotationOf(application)}.`,
        ]
      : [
          'this set, and its retention policy then deletes its PVCs',
          'Set persistentVolumeClaimRetentionPolicy.whenDeleted to Retain.',
        ];
  const ofRemediation = remediatesByUninstalling(application.declaration)
    ? ' Also set spec.upgrade.remediation.strategy to rollback, so that a failed upgrade does not uninstall the release.'
    : '';
  const steps = [{ how: `${how}${ofRemediation}${versionAdviceOf(application)}` }];
  return { severity: 'warning', object, message: `${event} deletes ${what}.`, steps };
}
