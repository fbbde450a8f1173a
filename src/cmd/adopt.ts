// `ordinal adopt`: converts a StatefulSet to an OrdinalSet, or back, without restarting its pods.
import { openCluster } from '../cluster/host/connection/open-cluster.ts';
import { helmReleaseOf } from '../core/api/meta/helm-release.ts';
import { parseOneObject } from '../core/api/meta/object-arguments.ts';
import { ordinalSets, type AnySet } from '../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../core/api/resource-definition.ts';
import { statefulSets } from '../core/api/resources.ts';
import { systemClock } from '../core/base/clock.ts';
import { OrdinalError } from '../core/base/errors.ts';
import type { ClusterOptions } from '../core/client/open-cluster.ts';
import { adoptSet, type AdoptOptions } from '../statefulset/controller/adopt/adopt-set.ts';
import { announceChange } from './chosen-cluster.ts';
import { warn } from './until-interrupted.ts';

/** `set`: `sts/web` or `oset/web`. */
export async function adopt(set: string, options: ClusterOptions): Promise<void> {
  const { type = '', name = '' } = parseOneObject(set) ?? {};
  const from = kindOf(type);
  if (!from) {
    throw new OrdinalError('ORD_ADOPT', `"${set}" is neither a StatefulSet nor an OrdinalSet`, {
      action: 'specify the set as sts/web or oset/web',
    });
  }
  const cluster = openCluster(options);
  announceChange(`converting ${set}`, cluster);
  const { client, namespace } = cluster;
  const onWarning = (text: string) => warn(`warning: ${text}`);
  const adopted = await adoptSet({ client, clock: systemClock, namespace, name, from, onWarning });
  process.stdout.write(`${name} is now of kind ${adopted.kind}; its pods keep running\n`);
  process.stdout.write(followUpText(adopted));
  const warning = helmWarning(adopted, from);
  if (warning !== undefined) onWarning(warning);
}

/** What else names the old kind, and does not follow by itself. */
export function followUpText({ apiVersion, kind, metadata: { name } }: AnySet): string {
  const [before, after] = kind === 'OrdinalSet' ? ['sts', 'oset'] : ['oset', 'sts'];
  const reloader =
    'Reloader ignores an OrdinalSet, so use a checksum annotation in the pod template instead.';
  const lines = [
    `Change your manifest to apiVersion: ${apiVersion} and kind: ${kind}.`,
    'Make the same change in the target of each autoscaler (HPA, VPA or KEDA), which does nothing until then.',
    `Change ${before}/${name} to ${after}/${name} in scripts and CronJobs, such as backups.`,
    ...(kind === 'OrdinalSet'
      ? [reloader, 'The guide "Integrations" lists the other tools that need a change.']
      : []),
  ];
  return `${lines.join('\n')}\n`;
}

/**
 * The warning for a set that Helm manages. Helm would recreate the set with its old kind, and that
 * set could not create its pods.
 */
export function helmWarning(set: AnySet, from: AdoptOptions['from']): string | undefined {
  const { apiVersion, kind, metadata } = set;
  const release = helmReleaseOf(set);
  const isHelms = metadata.labels?.['app.kubernetes.io/managed-by'] === 'Helm';
  if (release === undefined && !isHelms) return undefined;
  const whose = release === undefined ? 'The Helm release' : `Helm release ${release}`;
  const change = `Change the chart to apiVersion: ${apiVersion} and kind: ${kind}`;
  if (from === 'OrdinalSet') {
    return (
      `${whose} still describes an OrdinalSet. ${change}, or omit \`--post-renderer ordinal\` ` +
      'from now on. Otherwise the next upgrade creates an OrdinalSet beside this set.'
    );
  }
  const protection =
    release === undefined
      ? 'Otherwise Helm deletes the set and stops all pods.'
      : 'The set now has the annotation helm.sh/resource-policy=keep, so that such a mistake does not delete it.';
  return (
    `${whose} still describes a StatefulSet. ${change}, or pass \`--post-renderer ordinal\` to ` +
    'every later upgrade. Helm 4 needs a plugin for that: write it with ' +
    '`ordinal integration helm DIR`, and install it with `helm plugin install DIR`. Helm 3 needs ' +
    '`--post-renderer-args post-render` instead. Make the first upgrade now, with the installed chart and unchanged values, ' +
    'because Helm 3 silently drops any other change in it. ' +
    `Do not roll back to an earlier revision. ${protection}`
  );
}

function kindOf(type: string): AdoptOptions['from'] | undefined {
  const isNamed = ({ resource, singular, shortNames, group }: ResourceDefinition) =>
    [resource, singular, ...shortNames, `${resource}.${group}`].includes(type);
  if (isNamed(statefulSets)) return 'StatefulSet';
  return isNamed(ordinalSets) ? 'OrdinalSet' : undefined;
}
