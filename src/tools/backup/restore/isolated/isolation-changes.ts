// Tells the user of a plain copy what `--isolated` would have removed. It compares the two copies,
// so that there is no second list of kinds and fields. Pure.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { SetName } from '../../objects/set-name.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import type { ObjectToRestore } from '../objects/restore-selection.ts';
import { isolatedObjects } from './isolated-objects.ts';
import { MESH_KEYS } from './without-mesh.ts';

const WITHOUT_EFFECT = [
  // An isolated Service is rebuilt from a few fields, so it also loses defaults and tools' records.
  /^spec\.(ipFamil|sessionAffinity|\w+TrafficPolicy|allocateLoadBalancerNodePorts|type=ClusterIP)/,
  /^metadata\.annotations\.(meta\.helm\.sh|kubectl\.kubernetes\.io)\//,
  // An OrdinalSet puts these on each of its PVCs, to keep Argo CD away from it.
  /argoproj\.io\/(compare|sync)-options$/,
];
/** Other values are not printed, because they may be secret. */
const WITH_VALUE = /^spec\.type$|\/hostname$/;

interface IsolationChange {
  readonly object: KubernetesObject;
  /** Completes a sentence about the object. */
  readonly text: string;
}

export function isolationChanges(
  plain: readonly ObjectToRestore[],
  source: { readonly backup: ReadBackup; readonly set: SetName | undefined },
): IsolationChange[] {
  const isolated = isolatedObjects(plain, source);
  return plain.flatMap(({ object, skipped: isSkipped }, index) => {
    const { object: confined, skipped } = isolated[index]!;
    if (isSkipped) return [];
    if (skipped)
      return { object, text: `is copied; --isolated leaves it out, because ${skipped.reason}` };
    const fields = changedFields(object, confined)
      .filter((field) => !WITHOUT_EFFECT.some((pattern) => pattern.test(field)))
      .filter((field) => !MESH_KEYS.some((key) => field.endsWith(key)));
    const kept = [...new Set(fields)].filter((field) => field !== 'spec.suspend');
    const texts =
      kept.length > 0
        ? [`keeps the original's ${kept.join(', ')}, which --isolated removes or changes`]
        : [];
    if (fields.includes('spec.suspend')) texts.push('will run in the copy; --isolated suspends it');
    return texts.map((text) => ({ object, text }));
  });
}

function changedFields(from: unknown, to: unknown, path = ''): string[] {
  if (from === to || from === undefined || (!from && !to)) return [];
  if (!isComposite(from) || !isComposite(to))
    return [typeof from === 'string' && WITH_VALUE.test(path) ? `${path}=${from}` : path];
  if (Array.isArray(from) && from.length !== to['length']) return [path];
  const pathOf = (key: string) => (Array.isArray(from) ? path : path ? `${path}.${key}` : key);
  return Object.keys(from).flatMap((key) => changedFields(from[key], to[key], pathOf(key)));
}

const isComposite = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;
