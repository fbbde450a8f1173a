// The variables of a Kustomization's `postBuild`.
import { nameOf, type Json, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { buildError } from '../../render/application-source.ts';
import type { RenderScope } from '../application.ts';
import { jsonValueAt, jsonText, mappingAt, mappingsAt, textAt } from '../fields.ts';
import { isManifestName } from '../manifest-index.ts';
import { substituteValue, type Variables } from '../render/substitute.ts';
import { dataOf, placeholderFor } from '../unknown-values.ts';
import { referenceOf } from './flux-source.ts';

type Objects = readonly KubernetesObject[];

interface Substitution {
  readonly names: readonly string[];
  /**
   * Returns the values of the variables that these files use. A change of any other variable does
   * not affect the files.
   */
  usedBy(files: readonly string[]): unknown;
  apply(objects: Objects): Objects;
}

const SWITCH = 'kustomize.toolkit.fluxcd.io/substitute';

const isSwitchedOff = ({ metadata }: KubernetesObject) =>
  [metadata.labels?.[SWITCH], metadata.annotations?.[SWITCH]].includes('disabled');

const STRICT = new WeakMap<RenderScope['tree'], boolean>();

/**
 * Whether an unset variable is an error. That is the default since Flux 2.9 (kustomize-controller
 * 1.9), unless a feature gate is off. If the repository shows neither the version nor the gate, the
 * variable is empty, as in older versions.
 */
function isStrict({ tree, index }: RenderScope): boolean {
  const texts = [...tree.entries.keys()].filter(isManifestName).map((file) => index.readText(file));
  const found = (pattern: RegExp) => texts.flatMap((text) => text.match(pattern) ?? []);
  const gates = found(/(?<=StrictPostBuildSubstitutions=)\w+/g);
  if (gates.length > 0) return !gates.includes('false');
  const minors = [
    ...found(/(?<=\/kustomize-controller:v1\.)\d+/g),
    ...index
      .objectsOfKind('FluxInstance')
      .map(([, one]) => textAt(one, 'spec', 'distribution', 'version')?.split('.')[1]),
  ];
  return minors.length > 0 && minors.every((minor) => minor === 'x' || Number(minor) >= 9);
}

function checkVariables(names: readonly string[], postBuild: Json | undefined): void {
  const invalid = names.find((name) => !/^[a-z_]\w*$/i.test(name));
  if (invalid !== undefined)
    throw buildError(`Flux refuses "${invalid}" as the name of a variable`);
  for (const [name, value] of Object.entries(mappingAt(postBuild, 'substitute'))) {
    if (typeof value === 'string' || value === null) continue;
    throw buildError(`the value of ${name} in postBuild.substitute must be a string`);
  }
}

function substituted(object: KubernetesObject, variables: Variables): Objects {
  try {
    const result = substituteValue(
      object as unknown as Json,
      variables,
    ) as unknown as KubernetesObject;
    const { metadata } = result;
    // Flux skips an object that has lost its name.
    if (typeof metadata.name !== 'string' || metadata.name === '') return [];
    if (!('namespace' in metadata)) return [result];
    const namespace = textAt(metadata, 'namespace') ?? 'default';
    return [{ ...result, metadata: { ...metadata, namespace } }];
  } catch (error) {
    const label = `${object.kind.toLowerCase()}/${nameOf(object)}`;
    throw buildError(`Flux cannot substitute variables in ${label}: ${errorMessage(error)}`);
  }
}

export async function substitutionOf(
  declaration: KubernetesObject,
  scope: RenderScope,
): Promise<Substitution> {
  const postBuild = jsonValueAt(declaration, 'spec', 'postBuild');
  const values = new Map<string, string>();
  let hasExternal = false;
  for (const entry of mappingsAt(postBuild, 'substituteFrom')) {
    const source = await scope.find(referenceOf(entry, declaration), { isBuilt: true });
    for (const [name, value] of source ? dataOf(source) : []) values.set(name, value);
    hasExternal ||= !source;
  }
  const placeholder = (name: string) =>
    placeholderFor(`the variable ${name}`, name, scope.workspace);
  // Variables inside the values are resolved here, because the Kustomization that deploys their
  // ConfigMap or Secret would have substituted them.
  for (const [name, value] of values) {
    values.set(
      name,
      value.replaceAll(/\$\{(\w+)\}/g, (_, n: string) => values.get(n) ?? placeholder(n)),
    );
  }
  for (const [name, value] of Object.entries(mappingAt(postBuild, 'substitute'))) {
    values.set(name, textAt(value) ?? '');
  }
  const variables: Variables = (name, hasDefault) => {
    // A variable with a default is assumed to be unset, because that is usually why it has a
    // default.
    if (values.has(name) || hasDefault) return values.get(name)?.replaceAll('\n', '');
    if (hasExternal) return placeholder(name);
    if (!STRICT.has(scope.tree)) STRICT.set(scope.tree, isStrict(scope));
    if (STRICT.get(scope.tree))
      throw buildError(`the variable ${name} is not set and has no default`);
    return undefined;
  };
  const isActive =
    values.size > 0 || hasExternal || jsonValueAt(postBuild, 'substituteStrategy') === 'Always';
  return {
    names: [...values.keys()],
    usedBy(files) {
      if (!isActive || files.length === 0) return [...values];
      const texts = [jsonText(declaration), ...files.map((file) => scope.index.readText(file))];
      const names = new Set(texts.flatMap((text) => text.match(/(?<=\$\{#?)\w+/g) ?? []));
      return [...names].map((name) => values.get(name) ?? hasExternal);
    },
    apply(objects) {
      if (!isActive || objects.every(isSwitchedOff)) return objects;
      checkVariables([...values.keys()], postBuild);
      return objects.flatMap((object) =>
        isSwitchedOff(object) ? object : substituted(object, variables),
      );
    },
  };
}
