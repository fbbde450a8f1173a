// The variables of a Kustomization's `postBuild`.
import { nameOf, type Json, type KubernetesObject } from '../../../api/meta/object.ts';
import type { Scope } from '../application.ts';
import { at, jsonText, mappingAt, mappingsAt, textAt } from '../fields.ts';
import { substituteValue, type Variables } from '../render/substitute.ts';
import { dataOf, placeholderFor } from '../unknown-values.ts';
import { referenceOf } from './flux-source.ts';

type Objects = readonly KubernetesObject[];

interface Substitution {
  readonly names: readonly string[];
  /** The values that matter to these files. A change of any other does not affect them. */
  usedBy(files: readonly string[]): unknown;
  apply(objects: Objects): Objects;
}

const SWITCH = 'kustomize.toolkit.fluxcd.io/substitute';

const isSwitchedOff = ({ metadata }: KubernetesObject) =>
  [metadata.labels?.[SWITCH], metadata.annotations?.[SWITCH]].includes('disabled');

export async function substitutionOf(
  declaration: KubernetesObject,
  scope: Scope,
): Promise<Substitution> {
  const postBuild = at(declaration, 'spec', 'postBuild');
  const values = new Map<string, string>();
  let hasExternal = false;
  for (const entry of mappingsAt(postBuild, 'substituteFrom')) {
    const source = await scope.find(referenceOf(entry, declaration), { isBuilt: true });
    for (const [name, value] of source ? dataOf(source) : []) values.set(name, value);
    hasExternal ||= !source;
  }
  const placeholder = (name: string) =>
    placeholderFor(`the variable ${name}`, name, scope.workspace);
  // Another Kustomization would have substituted these.
  for (const [name, value] of values) {
    values.set(
      name,
      value.replaceAll(/\$\{(\w+)\}/g, (_, n: string) => values.get(n) ?? placeholder(n)),
    );
  }
  for (const [name, value] of Object.entries(mappingAt(postBuild, 'substitute'))) {
    values.set(name, textAt(value) ?? '');
  }
  // A default is there because the variable is usually not set.
  const variables: Variables = (name, hasDefault) =>
    values.get(name)?.replaceAll('\n', '') ??
    (hasExternal && !hasDefault ? placeholder(name) : undefined);
  const substituted = (object: KubernetesObject) => {
    const result = substituteValue(
      object as unknown as Json,
      variables,
    ) as unknown as KubernetesObject;
    const name = textAt(result, 'metadata', 'name') ?? nameOf(object);
    return { ...result, metadata: { ...result.metadata, name } };
  };
  const isActive = values.size > 0 || hasExternal;
  return {
    names: [...values.keys()],
    usedBy(files) {
      if (!isActive || files.length === 0) return [...values];
      const texts = [jsonText(declaration), ...files.map((file) => scope.index.textOf(file))];
      const names = new Set(texts.flatMap((text) => text.match(/(?<=\$\{#?)\w+/g) ?? []));
      return [...names].map((name) => values.get(name) ?? hasExternal);
    },
    apply: (objects) =>
      objects.map((one) => (isActive && !isSwitchedOff(one) ? substituted(one) : one)),
  };
}
