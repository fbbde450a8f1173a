// The tool that deploys an application, with the settings of its declaration.
import { hookEventsOf } from '../../../../core/api/helm-hooks.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  argoFateOnDeletion,
  argoFateOnPrune,
  DELETED,
  fluxFate,
  helmKeepsOnUninstall,
  helmKeepsOnUpgrade,
  KEPT,
  type DeletionOutcome,
} from '../../../owners/plan/deployers.ts';
import { ARGO_CD, hasResourcesFinalizer, prunesAutomatically } from '../effect/argo-cd.ts';
import { fieldOf } from '../effect/fields.ts';
import { deletesInventory, FLUX, fluxPrunes } from '../effect/flux.ts';
import { fateUnderAnyTool, kubectlDeployer } from '../effect/kubectl.ts';
import type { RenderedApplication } from './rendered-application.ts';

/** Flux applies the objects of a Kustomization itself, and gives those of a HelmRelease to Helm. */
export type ApplyingTool = 'argocd' | 'flux' | 'helm' | 'kubectl';

export function applyingToolOf({ deployer, declaration }: RenderedApplication): ApplyingTool {
  if (deployer === 'flux') return declaration?.kind === 'HelmRelease' ? 'helm' : 'flux';
  return deployer === 'helmfile' ? 'helm' : deployer;
}

export const toolNameOf = ({ deployer }: RenderedApplication) =>
  ({ argocd: ARGO_CD, flux: FLUX, helmfile: 'Helm', helm: 'Helm', kubectl: kubectlDeployer.name })[
    deployer
  ];

/** `the HelmRelease shop/db`. */
export function declarationTitleOf({ deployer, declaration, name }: RenderedApplication): string {
  return `the ${declaration?.kind ?? (deployer === 'helmfile' ? 'release' : 'application')} ${name}`;
}

const onCondition = (fate: DeletionOutcome, condition: string | false): DeletionOutcome =>
  fate.is === 'deleted' && condition ? { is: 'deleted', condition } : fate;

/**
 * What happens to an object that is removed from an application which itself remains. The
 * application may see the new commit before its own declaration is updated, so it prunes if either
 * version of the declaration does.
 */
export function fateOnPrune(
  object: KubernetesObject,
  old: RenderedApplication,
  next: RenderedApplication,
): DeletionOutcome {
  const declarations = [old.declaration, next.declaration];
  switch (applyingToolOf(old)) {
    case 'argocd': {
      const fates = declarations.map((other) => argoFateOnPrune(object, other));
      const isSpared =
        next.objects.length === 0 &&
        !declarations.some(
          (declaration) => fieldOf(declaration, 'spec.syncPolicy.automated.allowEmpty') === true,
        );
      const isManual = isSpared || !declarations.some(prunesAutomatically);
      const fate = fates.find(({ is }) => is === 'deleted') ?? KEPT;
      const why = isSpared ? ', because the Application becomes empty and lacks allowEmpty' : '';
      return onCondition(fate, isManual && `once somebody syncs with pruning${why}`);
    }
    case 'flux':
      return declarations.some(fluxPrunes) ? fluxFate(object, old.declaration) : KEPT;
    case 'helm':
      return helmKeepsOnUpgrade(object) || hookEventsOf(object).length > 0 ? KEPT : DELETED;
    default:
      return fateUnderAnyTool(object);
  }
}

/** What happens to an object when its application is deleted or uninstalled. */
export function fateOnDeletion(
  object: KubernetesObject,
  application: RenderedApplication,
): DeletionOutcome {
  const { declaration } = application;
  switch (applyingToolOf(application)) {
    case 'argocd':
      return hasResourcesFinalizer(declaration) ? argoFateOnDeletion(object, declaration) : KEPT;
    case 'flux':
      return declaration && deletesInventory(declaration) ? fluxFate(object, declaration) : KEPT;
    case 'helm':
      if (declaration && !deletesInventory(declaration)) return KEPT;
      return onCondition(fateOnUninstall(object), !declaration && 'if the release is uninstalled');
    default:
      return fateUnderAnyTool(object);
  }
}

export const fateOnUninstall = (object: KubernetesObject): DeletionOutcome =>
  helmKeepsOnUninstall(object) || hookEventsOf(object).length > 0 ? KEPT : DELETED;
