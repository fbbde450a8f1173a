// Warnings about scheduling constraints: deprecated node labels, and selectors that match nothing.
import type {
  Affinity,
  LabelSelector,
  NodeSelectorTerm,
  PodAffinity,
  TopologySpreadConstraint,
} from '../../generated/types.ts';
import { addAll } from '../../meta/add-all.ts';
import type { FieldPath } from '../../meta/field-errors.ts';
import { validateLabelValue } from '../../meta/names.ts';
import { sortedEntries } from '../field-rules.ts';

type Warnings = readonly string[];

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';
const MATCHES_NOTHING = 'a null labelSelector results in matching no pod';
const OLD_LABELS: Readonly<Record<string, string>> = {
  'beta.kubernetes.io/arch': 'deprecated since v1.14; use "kubernetes.io/arch" instead',
  'beta.kubernetes.io/os': 'deprecated since v1.14; use "kubernetes.io/os" instead',
  'failure-domain.beta.kubernetes.io/region':
    'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  'failure-domain.beta.kubernetes.io/zone':
    'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  'beta.kubernetes.io/instance-type':
    'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
  'app.kubernetes.io/created-by': 'deprecated since v1.9',
  'scheduler.alpha.kubernetes.io/preferAvoidPods':
    'deprecated since v1.22; use Taints and Tolerations instead',
  'node-role.kubernetes.io/master': 'use "node-role.kubernetes.io/control-plane" instead',
};

/** The warning for a deprecated node label; undefined for other labels. */
export function deprecatedNodeLabelWarning(key: string): string | undefined {
  return Object.hasOwn(OLD_LABELS, key) ? OLD_LABELS[key] : undefined;
}

/** Warnings about a plain `nodeSelector` at `path`. */
export function nodeSelectorWarnings(
  selector: Record<string, string> | undefined,
  path: FieldPath,
): Warnings {
  const warnings: string[] = [];
  for (const [key] of sortedEntries(selector)) {
    const message = deprecatedNodeLabelWarning(key);
    if (message !== undefined) warnings.push(`${path.key(key).toString()}: ${message}`);
  }
  return warnings;
}

/** Warnings about a selector of nodes by their labels at `path`. */
export function labelSelectorWarnings(
  selector: LabelSelector | undefined,
  path: FieldPath,
): Warnings {
  const warnings: string[] = [];
  for (const [i, { key }] of (selector?.matchExpressions ?? []).entries()) {
    const message = deprecatedNodeLabelWarning(key);
    const keyPath = path.child('matchExpressions').index(i).child('key');
    if (message !== undefined) warnings.push(`${keyPath.toString()}: ${key} is ${message}`);
  }
  for (const [label] of sortedEntries(selector?.matchLabels)) {
    const message = deprecatedNodeLabelWarning(label);
    const labelPath = path.child('matchLabels', label);
    if (message !== undefined) warnings.push(`${labelPath.toString()}: ${message}`);
  }
  return warnings;
}

/**
 * Warnings about the node selector term at `path`. With `values`, invalid label values get a
 * warning too, because validation accepts them in preferred terms.
 */
export function nodeTermWarnings(
  term: NodeSelectorTerm | undefined,
  path: FieldPath,
  { values = false }: { values?: boolean } = {},
): Warnings {
  const warnings: string[] = [];
  for (const [i, expression] of (term?.matchExpressions ?? []).entries()) {
    const itemPath = path.child('matchExpressions').index(i);
    const message = deprecatedNodeLabelWarning(expression.key);
    if (message !== undefined) {
      warnings.push(`${itemPath.child('key').toString()}: ${expression.key} is ${message}`);
    }
    if (!values) continue;
    for (const [j, value] of (expression.values ?? []).entries()) {
      for (const fault of validateLabelValue(value)) {
        warnings.push(
          `${itemPath.child('values').index(j).toString()}: ${value} is invalid, ${fault}`,
        );
      }
    }
  }
  return warnings;
}

/** Warnings about the affinity to nodes in the affinity at `path`. */
export function nodeAffinityWarnings(affinity: Affinity | undefined, path: FieldPath): Warnings {
  const nodes = affinity?.nodeAffinity;
  const nodesPath = path.child('nodeAffinity');
  const termsPath = nodesPath.child(REQUIRED, 'nodeSelectorTerms');
  const warnings: string[] = [];
  for (const [i, term] of (nodes?.[REQUIRED]?.nodeSelectorTerms ?? []).entries()) {
    addAll(warnings, nodeTermWarnings(term, termsPath.index(i)));
  }
  for (const [i, { preference }] of (nodes?.[PREFERRED] ?? []).entries()) {
    const preferencePath = nodesPath.child(PREFERRED).index(i).child('preference');
    addAll(warnings, nodeTermWarnings(preference, preferencePath, { values: true }));
  }
  return warnings;
}

/** Warnings about the affinities to pods in the affinity at `path`. */
export function podAffinityWarnings(affinity: Affinity | undefined, path: FieldPath): Warnings {
  const warnings: string[] = [];
  for (const field of ['podAffinity', 'podAntiAffinity'] as const) {
    addAll(warnings, termsWithoutSelector(affinity?.[field], path.child(field)));
  }
  return warnings;
}

function termsWithoutSelector(affinity: PodAffinity | undefined, path: FieldPath): Warnings {
  const warnings: string[] = [];
  for (const [i, { labelSelector }] of (affinity?.[REQUIRED] ?? []).entries()) {
    if (labelSelector !== undefined) continue;
    warnings.push(
      `${path.child(REQUIRED).index(i).child('labelSelector').toString()}: ${MATCHES_NOTHING}`,
    );
  }
  for (const [i, { podAffinityTerm }] of (affinity?.[PREFERRED] ?? []).entries()) {
    if (podAffinityTerm?.labelSelector !== undefined) continue;
    const selector = path.child(PREFERRED).index(i).child('podAffinityTerm', 'labelSelector');
    warnings.push(`${selector.toString()}: ${MATCHES_NOTHING}`);
  }
  return warnings;
}

/** Warnings about the topology spread constraints at `path`. */
export function spreadWarnings(
  constraints: readonly TopologySpreadConstraint[] | undefined,
  path: FieldPath,
): Warnings {
  const warnings: string[] = [];
  for (const [i, { topologyKey, labelSelector }] of (constraints ?? []).entries()) {
    const itemPath = path.index(i);
    const message = deprecatedNodeLabelWarning(topologyKey);
    if (message !== undefined) {
      warnings.push(`${itemPath.child('topologyKey').toString()}: ${topologyKey} is ${message}`);
    }
    if (labelSelector === undefined) {
      warnings.push(`${itemPath.child('labelSelector').toString()}: ${MATCHES_NOTHING}`);
    }
  }
  return warnings;
}
