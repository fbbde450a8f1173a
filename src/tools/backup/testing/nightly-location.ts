// A backup location in memory, for tests of many nights. Each namespace has one PVC.
import { withHistory } from '../create/writing/record-history.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import { nextBackupName, namespaceScope } from '../format/backup-format.ts';
import type { BackupLocation } from '../format/backup-location.ts';
import { inOrderOfTime } from '../format/future-backups.ts';
import type { VolumeMeasure } from '../format/volume-record.ts';
import { staleBackups } from '../retention/backup-age.ts';
import { chooseForNamespaces } from '../retention/cluster-choice.ts';
import { heldBackups } from '../retention/holds.ts';
import { lastBackup } from '../retention/last-backup.ts';
import { planHoldRelease } from '../retention/many-holds.ts';
import { planRemoval } from '../retention/plan-removal.ts';
import { hasRules, type RetentionPolicy } from '../retention/retention.ts';
import { selectForAgeCheck, type selectBackupsToList } from '../retention/select-listed.ts';

export const DAY_MS = 86_400_000;
export const here = { system: 'cluster' };
export const DEFAULT_POLICY = {
  keepWithin: 2 * DAY_MS,
  keepDaily: 7,
  keepWeekly: 4,
  keepMonthly: 6,
};
export const STATES = [
  'healthy',
  'verified',
  'unread',
  'changing',
  'failing',
  'deleted',
  'excluded',
] as const;
export type State = (typeof STATES)[number];

interface Run {
  readonly policy: RetentionPolicy;
  readonly unlisted?: string[];
  /** By the clock of the machine that takes the backup. */
  readonly nowMs: number;
  readonly identity: { readonly system: string };
}

const byName = (backups: DescribedBackup[]) =>
  backups.toSorted((one, other) => (one.name < other.name ? -1 : 1));

/** Each night runs the product's own steps on descriptions in memory. */
export class NightlyLocation {
  backups: DescribedBackup[] = [];
  /** What the volume of a namespace contains, if not the same megabyte each night. */
  readonly contents = new Map<string, VolumeMeasure>();
  /** What retention has printed after the last backup. */
  remarks: readonly string[] = [];
  nowMs = Date.UTC(2026, 0, 1, 2);
  readonly #deletions = new Map<string, number>();

  async night(states: Record<string, State>, policy: RetentionPolicy, unlisted: string[] = []) {
    this.nowMs += DAY_MS;
    return await this.backUp(states, { policy, unlisted, nowMs: this.nowMs, identity: here });
  }

  async backUp(states: Record<string, State>, { policy, unlisted = [], nowMs, identity }: Run) {
    const created = new Date(nowMs).toISOString();
    const name = nextBackupName(created, undefined, this.names);
    const those = (...wanted: State[]) =>
      Object.keys(states).filter((key) => wanted.includes(states[key]!));
    for (const namespace of those('deleted'))
      this.#deletions.set(`${identity.system} ${namespace}`, nowMs);
    const read = those('healthy', 'verified', 'changing', 'failing');
    const uidIn = (place: string) => `${place} ${this.#deletions.get(place)}`;
    const objects = [...read, ...those('unread')].map((namespace) => ({
      apiVersion: 'v1',
      kind: unlisted.includes('persistentvolumeclaims') ? 'ConfigMap' : 'PersistentVolumeClaim',
      metadata: {
        namespace,
        name: 'data',
        uid: uidIn(`${identity.system} ${namespace}`),
        creationTimestamp: '2025-01-01T00:00:00Z',
      },
      spec: { volumeName: 'volume' },
    }));
    const leftOut = [
      ...unlisted,
      ...those('unread').map((namespace) => `data of PVC ${namespace}/data`),
      ...those('changing').map((namespace) => `a consistent copy of PVC ${namespace}/data`),
    ].map((what) => ({ what, reason: '' }));
    const measures = new Map(
      read.map((namespace) => [
        `${namespace}/data`,
        this.contents.get(namespace) ?? { storedBytes: 1e6, compression: '' },
      ]),
    );
    const begun = {
      format: 1,
      created,
      ordinal: '',
      identity,
      leftOut,
      excluded: those('excluded'),
    };
    const info = await withHistory({} as BackupLocation, {
      name,
      info: begun,
      objects,
      measures,
      earlier: this.backups,
    });
    const related = byName([...this.backups, { name, info }]);
    const { removable, remarks } = !hasRules(policy)
      ? { removable: [] as DescribedBackup[], remarks: [] }
      : await planRemoval(
          { name, info, here: identity, policy },
          { related, nowMs, isIntact: async () => true },
        );
    this.remarks = remarks;
    const verifications = those('verified', 'failing').map((namespace) => ({
      scope: namespaceScope(namespace),
      time: created,
      ...(states[namespace] === 'failing' && { failure: 'it crashed' }),
    }));
    this.backups = byName([
      ...this.backups.filter((backup) => !removable.includes(backup)),
      { name, info, verifications },
    ]);
    return name;
  }

  /** Returns the namespaces whose holds it has released. */
  release(pattern: string): string[] {
    const { releases } = planHoldRelease(inOrderOfTime(this.backups, this.nowMs), pattern);
    this.backups = this.backups.map(({ releasedNamespaces = [], ...one }) => ({
      ...one,
      releasedNamespaces: [...releasedNamespaces, ...(releases.get(one.name) ?? [])],
    }));
    return [...releases.values()].flat();
  }

  get names() {
    return this.backups.map(({ name }) => name);
  }

  withDataOf(namespace: string) {
    const has = ({ info }: DescribedBackup) =>
      info?.volumes?.some(({ claim, measure }) => measure && claim === `${namespace}/data`);
    return this.backups.filter(has).map(({ name }) => name);
  }

  stale(question: Parameters<typeof selectBackupsToList>[1] = {}) {
    const { judged, scopes } = selectForAgeCheck(this.backups, question, {
      nowMs: this.nowMs,
      here,
    });
    return staleBackups(judged, { nowMs: this.nowMs, maxAgeMs: DAY_MS / 2, scopes });
  }

  answersFor(namespace: string) {
    const inOrder = inOrderOfTime(this.backups, this.nowMs);
    const last = lastBackup(inOrder, { here, scope: 'all' });
    const newest = this.backups.find(({ name }) => name === last?.name)!;
    const { exceptions } = chooseForNamespaces({ ...newest, info: newest.info! }, this.backups, {});
    const choice = exceptions.get(namespace) ?? newest.name;
    const holds = [...heldBackups(this.backups).values()]
      .flat()
      .filter(({ group }) => group === `${namespace}/data`);
    return {
      restored: typeof choice === 'string' ? choice : 'refused',
      isStale: this.stale().some((text) => text.includes(`namespace ${namespace}`)),
      held: [...new Set(holds.map(({ before }) => before))].toSorted(),
    };
  }
}
