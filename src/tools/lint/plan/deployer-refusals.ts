// Explains what the deployer itself refuses, before the API server is asked.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Change } from './change.ts';
import { keepAnnotationCommands, annotateOrLabelCommand } from './commands.ts';
import { keepAnnotationObstacle, shortKindOf } from './deletions.ts';
import type { ObjectRefusal } from './effect/outcome.ts';
import type { Problem } from './finding.ts';
import { identityOf, kindAndNameOf } from './object-names.ts';
import type { RenderedVersions } from './renders.ts';

export function refusedByDeployer(
  refusal: Exclude<ObjectRefusal, { is: 'immutable' | 'cannot-expand' }>,
  change: Change,
): Problem {
  const { object } = refusal;
  if (refusal.is === 'foreign') return foreign(object, change);
  if (refusal.is === 'exists') {
    const message = `This hook still exists from an earlier run, and has no deletion policy that removes it. Helm 3 then fails the upgrade.`;
    const how = 'Use Helm 4, or change the chart so that the hook does not run in an upgrade.';
    return { severity: 'warning', object, message, steps: [{ how }] };
  }
  const isCertain = change.renders.live !== undefined;
  const condition = isCertain ? '' : ', unless the cluster already has that CRD';
  return {
    severity: isCertain ? 'error' : 'warning',
    object,
    message: `It needs ${kindAndNameOf(refusal.definition)}, which Helm does not install before it reads the objects of an upgrade. So Helm refuses the upgrade${condition}.`,
    steps: [{ how: 'Apply the CRD of the new version before you upgrade.' }],
  };
}

function foreign(object: KubernetesObject, change: Change): Problem {
  const { deployer, applied, effect, renders } = change;
  const { labels = {}, annotations = {} } = deployer.ownership ?? {};
  const identity = identityOf(object);
  const noun = shortKindOf(object);
  const message = (origin: string) =>
    `This ${noun} already exists${origin}, but does not belong to the release. ${deployer.name} refuses the upgrade.`;
  const isInCrds = renders.previousCrds?.some((crd) => identityOf(crd) === identity);
  const isOfSet =
    !change.live.has(identity) && effect.outcomeOf(object)?.object.kind === 'PersistentVolumeClaim';
  const origin = applied.objects.has(identity)
    ? ' as a hook'
    : isInCrds
      ? ' from crds/'
      : isOfSet && ' from a claim template';
  if (!origin) {
    const how = `Find out who has created it. If it is not this application's, give the ${noun} of the chart another name.`;
    return { severity: 'error', object, message: message(''), steps: [{ how }] };
  }
  const obstacle = keepAnnotationObstacle(object, change);
  if (obstacle)
    return { severity: 'error', object, message: message(origin), steps: [{ how: obstacle }] };
  const commands = [
    ...keepAnnotationCommands(object, change, annotations),
    annotateOrLabelCommand('label', object, labels),
  ];
  const how = `Hand the ${noun} to the release, and keep a rollback from deleting it:`;
  const asEdit = `Give the ${noun} of the chart another name, or let Helm take ownership of the existing one.`;
  const steps = [{ how, commands, asEdit }];
  return { severity: 'error', object, message: message(origin), steps, solved: {} };
}

/** Stands for the release in findings that are about no single object. */
export const releaseObject = (renders: RenderedVersions): KubernetesObject => ({
  apiVersion: 'helm.sh/v1',
  kind: 'Release',
  metadata: { name: renders.release ?? '', namespace: renders.namespace ?? 'default' },
});

/**
 * Reports that the upgrade could not be rendered. This is only a warning, because the chart may
 * look up something that only the real cluster has.
 */
export function unrenderedUpgrade(renders: RenderedVersions): Problem[] {
  const { refusal } = renders;
  if (refusal === undefined) return [];
  const message = `Helm can render the chart for an installation, but not for this upgrade: ${refusal}`;
  const how =
    'Give the values that the chart asks for. If it needs other objects of your cluster, use ordinal plan --release.';
  return [{ severity: 'warning', object: releaseObject(renders), message, steps: [{ how }] }];
}
