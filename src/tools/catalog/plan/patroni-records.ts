// Recognizes the ConfigMaps or Endpoints in which Patroni records its leader and its configuration.
import { matches, selectorFromMap } from '../../../core/api/meta/labels.ts';
import { nameOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

const SUFFIXES = ['', '-leader', '-config', '-sync', '-failover'];

/** Patroni finds its members by the labels of its records, so the pods have those labels too. */
export function patroniRecordsAmong(set: AnySet, candidates: readonly KubernetesObject[]) {
  const configuration = candidates.find(({ metadata: { name, labels = {}, annotations } }) => {
    const isOfPods = matches(selectorFromMap(labels), set.spec?.template.metadata?.labels);
    const isRecord = name?.endsWith('-config') && annotations?.initialize !== undefined;
    return isRecord && Object.keys(labels).length > 0 && isOfPods;
  });
  if (!configuration) return [];
  const scope = nameOf(configuration).slice(0, -'-config'.length);
  // The leader's Endpoints have the name of the scope, and its ConfigMap has a suffix.
  const names = SUFFIXES.slice(configuration.kind === 'Endpoints' ? 0 : 1).map(
    (one) => scope + one,
  );
  return candidates.filter((one) => one.kind === configuration.kind && names.includes(nameOf(one)));
}
