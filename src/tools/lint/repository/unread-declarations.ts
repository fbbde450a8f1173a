// Reports the applications that the user's manifests declare. The rules see nothing of those
// applications' objects.
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { UnexaminedAcceptance } from '../plan/acceptance.ts';
import type { WrittenApplication } from '../report/report.ts';

/** This file is loaded for each `lint`, so it does not import the sources. */
const DECLARATIONS = {
  Application: { deployer: 'argocd', api: /^argoproj\.io\/\w+$/ },
  ApplicationSet: { deployer: 'argocd', api: /^argoproj\.io\/\w+$/ },
  Kustomization: { deployer: 'flux', api: /^\w+\.toolkit\.fluxcd\.io\/\w+$/ },
  HelmRelease: { deployer: 'flux', api: /^\w+\.toolkit\.fluxcd\.io\/\w+$/ },
  ResourceSet: { deployer: 'flux', api: /^fluxcd\.controlplane\.io\/\w+$/ },
} as const;

export type DeclaringKind = keyof typeof DECLARATIONS;

const declaresApplication = (
  object: KubernetesObject,
): object is KubernetesObject & { kind: DeclaringKind } =>
  Object.hasOwn(DECLARATIONS, object.kind) &&
  DECLARATIONS[object.kind as DeclaringKind].api.test(object.apiVersion);

export function unreadDeclarations(
  objects: readonly KubernetesObject[],
  accepted: readonly UnexaminedAcceptance[] = [],
): WrittenApplication[] {
  const distinct = new Map(
    objects.filter(declaresApplication).map((object) => [object.kind + keyOf(object), object]),
  );
  return [...distinct.values()].map((object) => {
    const name = keyOf(object);
    const entry = accepted.find(({ application }) => application === name);
    return {
      name,
      deployer: DECLARATIONS[object.kind].deployer,
      examined: false,
      reason: `what this ${object.kind} installs was not read; run \`ordinal lint\` without -f, -k and --chart in its repository`,
      ...(entry && { accepted: entry.reason }),
    };
  });
}
