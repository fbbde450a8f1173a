// The options that a source of Argo CD has for its tool, after all that Argo CD does to them.
import {
  isJsonObject,
  nameOf,
  type Json,
  type JsonObject,
} from '../../../../core/api/meta/object.ts';
import { applyMergePatch } from '../../../../core/api/meta/patch/merge-patch.ts';
import { buildError } from '../../render/application-source.ts';
import { jsonValueAt, mappingAt } from '../fields.ts';
import { pathFrom, type FileTree } from '../git/file-tree.ts';
import { readMapping } from '../render/assemble-chart.ts';
import { gitLocationOf, type ArgoSource } from './argo-source.ts';

const TOOLS = ['kustomize', 'helm', 'directory', 'plugin'];
/** Options that only modify other options. */
const MODIFIERS = /^(force|label|commonAnnotationsEnvsubst$)/;

/** Whether the value is a Go zero value, which Argo CD cannot tell from an absent field. */
export const isZero = (value: Json): boolean =>
  isJsonObject(value)
    ? Object.values(value).every(isZero)
    : Array.isArray(value)
      ? value.length === 0
      : !value;

/**
 * Argo CD drops empty options from `spec.source`, so that they select no tool, but not from
 * `spec.sources`.
 */
export function withoutEmptyOptions(fields: JsonObject): JsonObject {
  const isEmpty = (tool: string) =>
    !jsonValueAt(fields, tool, 'valuesObject') &&
    Object.entries(mappingAt(fields, tool)).every(
      ([name, value]) => MODIFIERS.test(name) || isZero(value),
    );
  return Object.fromEntries(
    Object.entries(fields).filter(
      ([name]) => !TOOLS.includes(name) || name === 'plugin' || !isEmpty(name),
    ),
  );
}

/** The files that override a source's parameters. Argo CD Image Updater writes them. */
export const overrideFiles = ({ fields, application }: ArgoSource) =>
  ['.argocd-source.yaml', `.argocd-source-${nameOf(application)}.yaml`].map((name) =>
    pathFrom(gitLocationOf(fields).path, name),
  );

export function withOverrides(source: ArgoSource, tree: FileTree): ArgoSource {
  const patches = overrideFiles(source)
    .filter((file) => tree.isFile(file))
    .map((file) => Object.entries(readMapping(file, tree.text(file))))
    .map((entries) => Object.fromEntries(entries.filter(([name]) => TOOLS.includes(name))));
  return { ...source, fields: mappingAt(patches.reduce<Json>(applyMergePatch, source.fields)) };
}

/** The tool for which the source has options. */
export function namedTool({ fields }: ArgoSource): string | undefined {
  const named = TOOLS.filter((tool) => fields[tool]);
  if (named.length <= 1) return named[0];
  throw buildError(`its source has both ${named[0]} and ${named[1]}, which Argo CD refuses`);
}
