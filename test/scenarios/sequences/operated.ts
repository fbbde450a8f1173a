// The steps that only the databases with an operator take: a frozen member, certificate changes,
// and a restore that does not wait for the members of its backup.
import { setTimeout as lasting } from 'node:timers/promises';
import { ignoring, isNotFound, isPodReady } from 'ordinalset';
import { expect } from 'vitest';
import { backupsOf } from '../../databases/backups.ts';
import { secretsOf, userCertificate } from '../../databases/certificates.ts';
import type { VerifyingClient } from '../../databases/verifying-client.ts';
import { until } from '../../e2e/support/until.ts';
import { siteOf } from '../operator-guides.ts';
import { accidents, edits, type Database, type Steps } from './steps.ts';

export interface OperatedDatabase extends Database {
  /** As `ordinal backup` takes it. */
  readonly subject: string;
  readonly client: VerifyingClient;
  readonly address: string;
  /** What a certificate has to cover. */
  readonly names: readonly string[];
  change(spec: object): Promise<void>;
  /** Waits only until the database can answer, not until it is ready. */
  rows(): Promise<number[]>;
  /** With the numbers of acknowledged writes at its start and at its end. */
  backup?: { readonly source: string; readonly before: number; readonly after: number };
}

const certificates: Steps<OperatedDatabase> = {
  async 'new-ca'({ namespace, database }) {
    await database.client.restartForNext('ca');
    await secretsOf(namespace.client, namespace.name)
      .delete('shop-ca-key')
      .catch(ignoring(isNotFound));
    await database.change({ tls: { secretName: null } });
  },
  async 'user-certificate'({ namespace, database, pick }) {
    await database.client.restartForNext('ca');
    const secretName = `mine-${pick}`;
    await secretsOf(namespace.client, namespace.name).create(
      secretName,
      userCertificate(database.names),
    );
    await database.change({ tls: { secretName } });
  },
};

/** How long a frozen member overlaps with the next steps. */
const FROZEN_MS = 15_000;

const freezes: Steps<OperatedDatabase> = {
  /** The member's port stays open. It must become unready, or a drain could take another one. */
  async 'freeze-member'({ cluster, namespace, database, pick, betweenFaults, inBackground }) {
    const name = database.members()[pick % database.members().length]!;
    const signal = (word: 'STOP' | 'CONT') => cluster.signalPod!(namespace.pod(name)!, word);
    await betweenFaults(async () => {
      await until(`${name} is ready`, () => isPodReady(namespace.pod(name)), { seconds: 180 });
      await signal('STOP');
      await until(`${name} is unready`, () => !isPodReady(namespace.pod(name)), { seconds: 120 });
    });
    // The pod may have been replaced by then.
    inBackground(() => lasting(FROZEN_MS).then(() => signal('CONT').catch(() => {})));
  },
};

const backups: Steps<OperatedDatabase> = {
  backup: (context) =>
    context.betweenFaults(async () => {
      const { database, directory } = context;
      const count = async () => (await database.client.acknowledged()).length;
      const before = await count();
      const source = await backupsOf(siteOf(context), database.subject, directory).take();
      database.backup = { source, before, after: await count() };
    }),
};

const restores: Steps<OperatedDatabase> = {
  'restore-in-place': (context) =>
    context.betweenFaults(async () => {
      const { database, directory } = context;
      const { client, subject } = database;
      const { source, before, after } = database.backup!;
      await client.pointAt('');
      await client.expectAllIn(() => database.rows());
      const later = await client.begunAfter(after);
      // The restore waits until the members work.
      await database.update('1');
      await backupsOf(siteOf(context), subject, directory).restoreInPlace(source);
      const rows = new Set(await database.rows());
      expect(later.filter(({ id }) => rows.has(id))).toEqual([]);
      await client.returnTo(before);
      await client.pointAt(database.address);
      // A later step may restart the application, which would hide that it is locked out.
      await client.untilWriting();
    }),
};

export const operatedSteps: readonly Steps<OperatedDatabase>[] = [
  backups,
  freezes,
  edits,
  certificates,
  accidents,
  edits,
  restores,
  certificates,
  accidents,
  edits,
  accidents,
];
