// A Helm post-renderer that turns the StatefulSets of a chart into OrdinalSets. It edits the text
// in place, so comments and all other values reach Helm as the chart wrote them.
import { isMap, isNode, isSeq, parseAllDocuments, type Node, type YAMLMap } from 'yaml';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { groupVersion } from '../../core/api/resource-definition.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { assertDefined } from '../../core/base/pure/assert.ts';
import { VERSION } from '../../core/base/version.ts';
import { manifestText } from '../framework/manifest-text.ts';

/** The field in which each kind of autoscaler (HPA, VPA and KEDA) names its target workload. */
const TARGET_FIELDS = new Map<unknown, string>([
  ['HorizontalPodAutoscaler', 'scaleTargetRef'],
  ['VerticalPodAutoscaler', 'targetRef'],
  ['ScaledObject', 'scaleTargetRef'],
]);

interface Edit {
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/**
 * Converts the StatefulSets with the given names, or all if there are none, and the autoscalers
 * that target them. Throws OrdinalError `ORD_MANIFEST`.
 */
export function postRender(manifests: string, names: readonly string[]): string {
  const objects = objectsIn(manifests);
  const sets = objects.filter(
    (object) => isStatefulSet(object) && (names.length === 0 || names.includes(nameOf(object))),
  );
  const missing = names.filter((name) => !sets.some((set) => nameOf(set) === name));
  if (missing.length > 0) {
    throw new OrdinalError('ORD_MANIFEST', `the chart has no StatefulSet ${missing.join(', ')}`);
  }
  const targets = objects.flatMap((object) => {
    const target = object.getIn(['spec', TARGET_FIELDS.get(object.get('kind'))]);
    if (!isMap(target) || !isStatefulSet(target)) return [];
    const isMeant = (set: YAMLMap) =>
      nameOf(set) === target.get('name') && mayShareNamespace(set, object);
    return sets.some(isMeant) ? [target] : [];
  });
  return [...sets, ...targets]
    .flatMap((map) => conversionOf(map, manifests))
    .sort((a, b) => b.from - a.from)
    .reduce(
      (whole, { from, to, text }) => whole.slice(0, from) + text + whole.slice(to),
      manifests,
    );
}

/** The names of the StatefulSets that `postRender` can convert. */
export const statefulSetsIn = (manifests: string) =>
  objectsIn(manifests).filter(isStatefulSet).map(nameOf);

function objectsIn(manifests: string): YAMLMap[] {
  const flatten = (node: unknown): YAMLMap[] => {
    if (!isMap(node)) return [];
    const items = node.get('items');
    return String(node.get('kind')).endsWith('List') && isSeq(items)
      ? items.items.flatMap(flatten)
      : [node];
  };
  // Helm accepts duplicate keys, and charts have them.
  return parseAllDocuments(manifests, { uniqueKeys: false }).flatMap(({ errors, contents }) => {
    if (!errors[0]) return flatten(contents);
    const [problem] = errors[0].message.split('\n');
    throw new OrdinalError('ORD_MANIFEST', `the manifests are not valid YAML: ${problem}`);
  });
}

const nameOf = (object: YAMLMap) => String(object.getIn(['metadata', 'name']));

/**
 * True for an apps/v1 StatefulSet or a reference to one. The apiVersion is checked because
 * OpenKruise also has a kind StatefulSet, but an autoscaler's target may omit it.
 */
function isStatefulSet(map: YAMLMap): boolean {
  return map.get('kind') === 'StatefulSet' && (map.get('apiVersion') ?? 'apps/v1') === 'apps/v1';
}

/**
 * True unless the objects name different namespaces. An object without a namespace may match any,
 * because Helm does not tell a post-renderer the release's namespace.
 */
function mayShareNamespace(...objects: YAMLMap[]): boolean {
  const namespaces = objects.map((object) => object.getIn(['metadata', 'namespace']));
  return new Set(namespaces.filter(Boolean)).size <= 1;
}

function conversionOf(map: YAMLMap, manifests: string): Edit[] {
  const apiVersion = groupVersion(ordinalSets);
  const replace = (node: unknown, value: string): Edit => {
    const [from, to] = rangeOf(node);
    return { from, to, text: manifests[from] === '"' ? `"${value}"` : value };
  };
  const kind = replace(map.get('kind', true), ordinalSets.kind);
  if (map.has('apiVersion')) return [kind, replace(map.get('apiVersion', true), apiVersion)];
  const [at] = rangeOf(map.items[0]?.key);
  const column = at - manifests.lastIndexOf('\n', at) - 1;
  const text = map.flow
    ? `"apiVersion": "${apiVersion}", `
    : `apiVersion: ${apiVersion}\n${' '.repeat(column)}`;
  return [kind, { from: at, to: at, text }];
}

function rangeOf(node: unknown): NonNullable<Node['range']> {
  return assertDefined(
    isNode(node) ? (node.range ?? undefined) : undefined,
    'the range of a parsed node',
  );
}

/** Helm 4 takes post-renderers as plugins. `program` is the path of our bin/ordinal.js. */
export function helmPlugin(program: string): Record<string, string> {
  return {
    'plugin.yaml': manifestText({
      apiVersion: 'v1',
      type: 'postrenderer/v1',
      name: 'ordinal',
      version: VERSION,
      runtime: 'subprocess',
      runtimeConfig: { platformCommand: [{ command: 'node', args: [program, 'post-render'] }] },
    }),
  };
}
