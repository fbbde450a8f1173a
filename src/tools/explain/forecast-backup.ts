// A new major version may convert the data of an application, and a rollback does not undo that.
import type { FieldChange } from '../../core/api/meta/changed-fields.ts';
import { helmReleaseOf } from '../../core/api/meta/helm-release.ts';
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { databaseOf } from '../catalog/plan/catalog.ts';
import { workloadOf } from '../catalog/plan/data/workload.ts';
import { hasHigherMajor } from '../catalog/plan/versions.ts';
import type { Note } from './plan/reason.ts';
import type { WriteStep } from './written.ts';

interface ObjectForecast {
  readonly object: string;
  readonly namespace?: string;
  readonly fields: readonly FieldChange[];
  readonly notes?: readonly Note[];
}

const isMajorUpgrade = ({ field, from, to }: FieldChange) =>
  /\.containers\[[^\]]+\]\.image$/.test(field) &&
  typeof from === 'string' &&
  typeof to === 'string' &&
  hasHigherMajor(to, from, databaseOf({ image: to }));

const hasClaims = (object: KubernetesObject | undefined) =>
  !!object && !!workloadOf(object)?.disks.length;

/** Advises each backup once. `stored` has the object of each forecast. */
export function withBackupAdvice<T extends ObjectForecast>(
  forecasts: readonly T[],
  { stored, write }: { stored: readonly (KubernetesObject | undefined)[]; write: WriteStep },
): T[] {
  const advised = new Set<string>();
  return forecasts.map((forecast, index) => {
    const { object: title, namespace = '', fields, notes = [] } = forecast;
    const [object, upgrade] = [stored[index], fields.find(isMajorUpgrade)];
    if (!object || !upgrade) return forecast;
    // An application keeps its data in the database beside it.
    const beside = stored.filter((_, other) => forecasts[other]?.namespace === namespace);
    const release = helmReleaseOf(object);
    const others = beside.filter((other) => other !== object).some(hasClaims);
    if (!others && !hasClaims(object)) return forecast;
    const own = others ? `namespace/${namespace}` : title.toLowerCase();
    const subject = release ? `release/${release}` : own;
    if (advised.has(`${namespace} ${subject}`)) return forecast;
    advised.add(`${namespace} ${subject}`);
    const place = subject.startsWith('namespace/') ? [] : ['-n', namespace];
    const args = ['backup', './backups', subject, ...place];
    const [command] = write({ how: '', commands: [{ program: 'ordinal', args }] }).commands;
    const note = `${upgrade.to as string} is a new major version, which may convert the data, and a rollback does not undo that. Take a backup first: \`${command}\``;
    return { ...forecast, notes: [...notes, note] };
  });
}
