// Finds the objects that a declaration refers to, such as a HelmRepository or a ConfigMap with
// variables. It renders only the applications whose files seem to have them.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { Reference, RenderScope } from './application.ts';
import {
  objectsOf,
  type ApplicationTree,
  type ApplicationNode,
  type ApplicationRoot,
} from './node.ts';
import { isKustomizationFile } from './render/kustomization-file.ts';
import type { Revision } from './revision.ts';
import { withPlaceholdersForEncrypted } from './unknown-values.ts';

type Objects = readonly KubernetesObject[];

const INDEXES = new WeakMap<Objects, Map<string, KubernetesObject>>();
const GENERATING = new WeakMap<Revision['tree'], string[]>();

function findIn(objects: Objects, { kind, namespace, name }: Reference) {
  const index =
    INDEXES.get(objects) ??
    new Map(
      objects.map((object) => [`${object.kind}/${namespaceOf(object)}/${nameOf(object)}`, object]),
    );
  INDEXES.set(objects, index);
  return index.get(`${kind}/${namespace}/${name}`);
}

/** How many folders two paths have in common. */
function nearness(path: string, other: string): number {
  const names = other.split('/');
  const index = path.split('/').findIndex((name, place) => name !== names[place]);
  return index < 0 ? names.length : index;
}

export function scopeOf(
  {
    root,
    parent,
  }: { readonly root: ApplicationRoot; readonly parent: ApplicationNode | undefined },
  { revision, readers }: ApplicationTree,
): RenderScope {
  const here = parent?.application.inputs[0] ?? root.file;
  const inAncestors = (reference: Reference, node = parent): KubernetesObject | undefined =>
    node &&
    (findIn(objectsOf(node), reference) ?? (node.parent && inAncestors(reference, node.parent)));
  const rank = (file: string) => nearness(file, root.file) * 100 + nearness(file, here);
  const inFiles = ({ kind, namespace, name }: Reference) => {
    const [[, object] = []] = revision.index
      .objectsOfKind(kind)
      .filter(([, one]) => nameOf(one) === name && ['', namespace].includes(namespaceOf(one)))
      .sort(([left], [right]) => rank(right) - rank(left));
    const placed = object && { ...object, metadata: { ...object.metadata, namespace } };
    return placed && withPlaceholdersForEncrypted(placed, revision.workspace);
  };
  const find: RenderScope['find'] = async (reference, { isBuilt = false } = {}) => {
    const inherited = inAncestors(reference);
    if (inherited) return inherited;
    const affinity = (node: ApplicationNode) =>
      node.root === root ? 1000 : nearness(node.root.file, root.file);
    const providers = [
      ...new Set(filesFor(reference, revision).flatMap((file) => readers.get(file) ?? [])),
    ]
      .filter((node) => node.root === root || node.root.isDeclared)
      .sort((left, right) => affinity(right) - affinity(left));
    for (const provider of providers) {
      const { application } = provider;
      if (!application.build) continue;
      if (!isBuilt) await provider.render();
      const objects = isBuilt ? await application.build().catch(() => []) : objectsOf(provider);
      const found = findIn(objects, reference);
      if (found) return found;
    }
    return inFiles(reference);
  };
  return {
    siblings: parent ? objectsOf(parent) : [],
    known: (reference) => inAncestors(reference) ?? inFiles(reference),
    find,
    ...revision,
  };
}

/**
 * Returns the files that may define the object. The match is loose, because a kustomization may add
 * a prefix or a suffix to the name, or generate the object.
 */
function filesFor({ kind, name }: Reference, { tree, index }: Revision): string[] {
  const written = index.objectsOfKind(kind).filter(([, one]) => name.includes(nameOf(one)));
  const generating =
    GENERATING.get(tree) ??
    [...tree.entries.keys()]
      .filter(isKustomizationFile)
      .filter((file) => /^(configMap|secret)Generator/m.test(index.readText(file)));
  GENERATING.set(tree, generating);
  const isGenerated = ['ConfigMap', 'Secret'].includes(kind);
  return [
    ...written.map(([file]) => file),
    ...(isGenerated ? generating.filter((file) => index.readText(file).includes(name)) : []),
  ];
}
