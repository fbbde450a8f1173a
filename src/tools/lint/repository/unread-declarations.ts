// Manifests that the user names may declare applications, of which the rules then see nothing.
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { WrittenApplication } from '../report/report.ts';

export interface UnexaminedAcceptance {
  readonly application: string;
  readonly reason: string;
}

/** This file is loaded for each `lint`, so it does not import the sources. */
const DECLARATION =
  /^(argoproj\.io\/\w+ Application(Set)?|\w+\.toolkit\.fluxcd\.io\/\w+ (HelmRelease|Kustomization)|fluxcd\.controlplane\.io\/\w+ ResourceSet)$/;

const declaresApplication = ({ apiVersion, kind }: KubernetesObject) =>
  DECLARATION.test(`${apiVersion} ${kind}`);

export function unreadDeclarations(
  objects: readonly KubernetesObject[],
  accepted: readonly UnexaminedAcceptance[] = [],
): WrittenApplication[] {
  const distinct = new Map(
    objects.filter(declaresApplication).map((one) => [one.kind + keyOf(one), one]),
  );
  return [...distinct.values()].map((object) => {
    const name = keyOf(object);
    const entry = accepted.find(({ application }) => application === name);
    return {
      name,
      deployer: object.apiVersion.startsWith('argoproj.io/') ? 'argocd' : 'flux',
      examined: false,
      reason: `what this ${object.kind} installs was not read; run \`ordinal lint\` without -f, -k and --chart in its repository`,
      ...(entry && { accepted: entry.reason }),
    };
  });
}
