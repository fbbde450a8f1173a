// `ordinal adopt`: a StatefulSet becomes an OrdinalSet, or back, without a restart.
import { ordinalSets, type AnySet } from '../api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { statefulSets } from '../api/resources.ts';
import { systemClock } from '../base/clock.ts';
import { OrdinalError } from '../base/errors.ts';
import { adoptSet, type AdoptOptions } from '../controllers/statefulset/adopt-set.ts';
import type { ClusterOptions } from '../client/open-cluster.ts';
import { openCluster } from '../host/cluster/open-cluster.ts';

/** `set`: `sts/web` or `oset/web`. */
export async function adopt(set: string, options: ClusterOptions): Promise<void> {
  const [type = '', name = '', ...more] = set.split('/');
  const from = kindOf(type.toLowerCase());
  if (!from || name === '' || more.length > 0) {
    throw new OrdinalError('ORD_ADOPT', `"${set}" is neither a StatefulSet nor an OrdinalSet`, {
      action: 'specify the set as sts/web or oset/web',
    });
  }
  const { client, namespace } = openCluster(options);
  const adopted = await adoptSet({ client, clock: systemClock, namespace, name, from });
  process.stdout.write(`${name} is now of kind ${adopted.kind}; its pods keep running\n`);
  const warning = helmWarning(adopted, from);
  if (warning !== undefined) process.stderr.write(`ordinal: ${warning}\n`);
}

/** Helm makes again what its chart has: a second set of the old kind, whose pods can't be made. */
export function helmWarning(
  { apiVersion, kind, metadata }: AnySet,
  from: AdoptOptions['from'],
): string | undefined {
  const release = metadata.annotations?.['meta.helm.sh/release-name'];
  const isHelms = metadata.labels?.['app.kubernetes.io/managed-by'] === 'Helm';
  if (release === undefined && !isHelms) return undefined;
  const whose =
    release === undefined
      ? 'the set is managed by Helm'
      : `the set belongs to the Helm release ${release}`;
  const wanted = `apiVersion: ${apiVersion} and kind: ${kind}`;
  const another = from === 'OrdinalSet' ? 'an OrdinalSet' : 'a StatefulSet';
  const upgrade = `and the next upgrade will create ${another} beside it unless the chart has ${wanted}`;
  const warning = `${whose}, ${upgrade}`;
  if (from === 'OrdinalSet') return warning;
  return (
    `${warning}; for a chart that you cannot change, pass \`--post-renderer ordinal\` to every ` +
    'upgrade, because one without it deletes the set (see `ordinal post-render --help`)'
  );
}

function kindOf(type: string): AdoptOptions['from'] | undefined {
  const isNamed = ({ resource, singular, shortNames, group }: ResourceDefinition) =>
    [resource, singular, ...shortNames, `${resource}.${group}`].includes(type);
  if (isNamed(statefulSets)) return 'StatefulSet';
  return isNamed(ordinalSets) ? 'OrdinalSet' : undefined;
}
