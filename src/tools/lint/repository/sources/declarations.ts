// The kinds of objects that declare applications.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { DeclaredSource } from '../application.ts';
import { jsonValueAt } from '../fields.ts';
import { groupOf } from '../manifest-index.ts';
import type { Revision } from '../revision.ts';
import type { DeclaringKind } from '../unread-declarations.ts';
import { argoApplicationSet } from './argo-application-set.ts';
import { argoApplication } from './argo-application.ts';
import { fluxHelmRelease } from './flux-helm-release.ts';
import { fluxKustomization } from './flux-kustomization.ts';
import { fluxResourceSet } from './flux-resource-set.ts';

const DECLARED_SOURCES = Object.values({
  Application: argoApplication,
  ApplicationSet: argoApplicationSet,
  Kustomization: fluxKustomization,
  HelmRelease: fluxHelmRelease,
  ResourceSet: fluxResourceSet,
} satisfies Record<DeclaringKind, DeclaredSource>);

export const sourceOf = (object: KubernetesObject) =>
  DECLARED_SOURCES.find(({ kind, group }) => kind === object.kind && group === groupOf(object));

export const isDeclaration = (object: KubernetesObject) =>
  sourceOf(object)?.fields.some((field) => jsonValueAt(object, 'spec', field)) === true;

/** The sources of the declarations that a file seems to have. It is not parsed. */
export function sourcesIn(file: string, { index }: Revision): DeclaredSource[] {
  const kinds = index.kindsIn(file);
  return DECLARED_SOURCES.filter(
    ({ kind, group }) => kinds.includes(kind) && index.readText(file).includes(`${group}/v`),
  );
}

/** Whether the templates among the files of a chart generate applications. */
export const declaresByTemplates = (files: readonly string[], { index }: Revision) =>
  files.some(
    (file) =>
      /(^|\/)templates\//.test(file) &&
      DECLARED_SOURCES.some(
        ({ kind, group }) =>
          index.readText(file).includes(`${group}/v`) &&
          new RegExp(`^kind: *["']?${kind}\\b`, 'm').test(index.readText(file)),
      ),
  );
