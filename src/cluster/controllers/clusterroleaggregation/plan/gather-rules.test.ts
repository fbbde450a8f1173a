import { expect, it } from 'vitest';
import type { ClusterRole, PolicyRule } from '../../../../core/api/generated/types.ts';
import { aggregateClusterRoleRules } from './gather-rules.ts';

const rule = (resource: string): PolicyRule => ({
  apiGroups: [''],
  resources: [resource],
  verbs: ['get'],
});

const role = (name: string, into: string[], rules: PolicyRule[] = []): ClusterRole => ({
  apiVersion: 'rbac.authorization.k8s.io/v1',
  kind: 'ClusterRole',
  metadata: { name, labels: Object.fromEntries(into.map((label) => [label, 'true'])) },
  rules,
});

const gathering = (name: string, labels: string[], rules: PolicyRule[] = []): ClusterRole => ({
  ...role(name, [], rules),
  aggregationRule: {
    clusterRoleSelectors: labels.map((label) => ({ matchLabels: { [label]: 'true' } })),
  },
});

it('API-1105: aggregates the rules of all selected roles in name order, without duplicates', () => {
  const all = [
    role('b', ['view'], [rule('pods'), rule('services')]),
    role('a', ['view', 'edit'], [rule('secrets')]),
    role('c', ['edit'], [rule('pods'), rule('nodes')]),
    role('d', [], [rule('events')]),
  ];
  const wanted = ['secrets', 'pods', 'services', 'nodes'].map(rule);
  expect(aggregateClusterRoleRules(gathering('all', ['view', 'edit']), all)).toEqual(wanted);
});

it('API-1105: an aggregated role ignores its own rules, and loses those that no selected role has', () => {
  const self = { ...gathering('self', ['view'], [rule('pods')]) };
  self.metadata = { ...self.metadata, labels: { view: 'true' } };
  expect(aggregateClusterRoleRules(self, [self])).toEqual([]);
});

it('API-1105: a role without an aggregationRule, or with up-to-date rules, is not changed', () => {
  const source = role('source', ['view'], [rule('pods')]);
  expect(aggregateClusterRoleRules(source, [source])).toBeUndefined();
  expect(
    aggregateClusterRoleRules(gathering('x', ['view'], [rule('pods')]), [source]),
  ).toBeUndefined();
});
