// Finds a PVC whose VolSync backups get another name, so that new backups are separated from the
// earlier ones.
import {
  isJsonObject,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { Application } from '../application.ts';
import type { Rule } from '../change.ts';
import type { Problem } from '../finding.ts';
import { groupKindOf } from '../object-names.ts';

interface Source {
  readonly object: KubernetesObject;
  readonly claim: string;
  /** The name of the series of backups, which a restore needs in order to find them. */
  readonly series: string;
}

export const backupRenamed: Rule = ({ before, after }) => {
  const olds = sourcesIn(before);
  const news = sourcesIn(after);
  const ofSameClaim = (sources: readonly Source[], { object, claim }: Source) =>
    sources.filter(
      (source) => source.claim === claim && namespaceOf(source.object) === namespaceOf(object),
    );
  const isIn = (sources: readonly Source[], source: Source) =>
    ofSameClaim(sources, source).some(({ series }) => series === source.series);
  return news.flatMap((next): Problem | never[] => {
    const ended = ofSameClaim(olds, next).find((old) => !isIn(news, old));
    if (!ended || isIn(olds, next)) return [];
    return {
      severity: 'warning',
      object: next.object,
      message: `VolSync now backs up the PVC ${next.claim} ${next.series}, and no longer ${ended.series}. Unless that leads to the same backups, a restore does not find the earlier ones.`,
      steps: [{ how: 'Keep the previous name, or note it for as long as you need its backups.' }],
    };
  });
};

function sourcesIn(application: Application): Source[] {
  return [...application.objects.values()].flatMap((object) => {
    if (groupKindOf(object) !== 'volsync.backube/ReplicationSource') return [];
    const spec = 'spec' in object && isJsonObject(object.spec) ? object.spec : {};
    const { sourcePVC: claim, restic, kopia } = spec;
    const text = (value: unknown, fallback = '') => (typeof value === 'string' ? value : fallback);
    // Kopia keeps the backups of many sources in one repository, and tells them apart by name.
    const series = isJsonObject(kopia)
      ? `as ${text(kopia['username'], nameOf(object))}@${text(kopia['hostname'], namespaceOf(object))}`
      : isJsonObject(restic) && `to the repository in the Secret ${text(restic['repository'])}`;
    return series && typeof claim === 'string' ? { object, claim, series } : [];
  });
}
