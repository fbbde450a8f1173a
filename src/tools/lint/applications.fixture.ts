// Small applications of a repository for tests, and what lint says about them.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { lintApplications } from './lint-applications.ts';
import { object } from './manifests.fixture.ts';
import type { RenderedApplication } from './plan/repository/rendered-application.ts';

type Objects = readonly KubernetesObject[];
type Applications = readonly RenderedApplication[];

function declared(type: string, name: string, objects: Objects, spec: object): RenderedApplication {
  const declaration = object(type, name, { spec });
  const deployer = declaration.kind === 'Application' ? 'argocd' : 'flux';
  return { id: `${declaration.kind}/${name}`, name, deployer, declaration, objects };
}

export const argo = (name: string, objects: Objects, spec: object = {}) =>
  declared('argoproj.io/v1alpha1 Application', name, objects, {
    syncPolicy: { automated: { prune: true, allowEmpty: true } },
    ...spec,
  });

export function withFinalizer(application: RenderedApplication): RenderedApplication {
  const declaration = structuredClone(application.declaration);
  if (declaration) declaration.metadata.finalizers = ['resources-finalizer.argocd.argoproj.io'];
  return { ...application, declaration };
}

export const kustomization = (name: string, objects: Objects, spec: object = {}) =>
  declared('kustomize.toolkit.fluxcd.io/v1 Kustomization', name, objects, { prune: true, ...spec });

export const helmRelease = (name: string, objects: Objects, spec: object = {}, chart = {}) => ({
  ...declared('helm.toolkit.fluxcd.io/v2 HelmRelease', name, objects, spec),
  chart: { release: name, namespace: 'shop', chartName: 'app', ...chart },
});

/** The parent with the declarations of its children among its objects, and these children. */
export function parentWithChildren(
  parent: RenderedApplication,
  ...children: Applications
): Applications {
  const own = children.filter((child) => child.parent === undefined);
  const written = own.flatMap(({ generator, declaration }) => generator ?? declaration ?? []);
  return [
    { ...parent, objects: [...parent.objects, ...written] },
    ...children.map((child) => ({ ...child, parent: child.parent ?? parent.id })),
  ];
}

export const withFiles = (application: RenderedApplication, files: Record<string, string>) => ({
  ...application,
  files: () => Object.entries(files).map(([path, text]) => ({ path, text })),
});

/** The findings that the change brings. */
export const newFindings = (previous: Applications, current: Applications) =>
  lintApplications({ previous, current }).findings.filter(
    ({ rule, unchanged }) => !unchanged && rule !== 'pvc-deleted-on-uninstall',
  );

/** Each of them as `error pvc-deleted persistentvolumeclaim/data`. */
export const verdicts = (previous: Applications, current: Applications) =>
  newFindings(previous, current).map(
    ({ severity, rule, object: name }) => `${severity} ${rule} ${name}`,
  );
