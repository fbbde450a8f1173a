// One set on a simulated cluster, for short scripted stories about a restore. Each member has one
// file, which says `old` in the backup and `new` afterwards.
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { PersistentVolumeClaim } from '../../../src/core/api/generated/types.ts';
import { nameOf, namespaceOf } from '../../../src/core/api/meta/object.ts';
import { statusError } from '../../../src/core/api/meta/status-error.ts';
import { OrdinalError } from '../../../src/core/base/errors.ts';
import type { BackupOptions } from '../../../src/tools/backup/create/backup-options.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import type { RestoreOptions } from '../../../src/tools/backup/restore/request/restore-options.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import type { Command, CommandOptions } from './command.ts';
import type { Address, Site } from './site.ts';
import { Stage } from './stage.ts';

export const hasGnuTar = spawnSync('tar', ['--version']).stdout?.includes('GNU tar');

const namespace = 'default';
export const addressOf = (kind: string, name: string, apiVersion = 'v1') => ({
  apiVersion,
  kind,
  metadata: { namespace, name },
});
export const CLAIM = addressOf('PersistentVolumeClaim', 'data-db-0');
export const CLAIM_SPEC = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
};

export const VOLUMES = [{ name: 'data', persistentVolumeClaim: { claimName: nameOf(CLAIM) } }];

export const containersOf = (image = 'db:1', mount: object = {}) => [
  { name: 'main', image, volumeMounts: [{ name: 'data', mountPath: '/data', ...mount }] },
];

export interface SetShape {
  readonly kind?: 'StatefulSet' | 'OrdinalSet';
  readonly spec?: object;
  readonly pod?: object;
  readonly claim?: object;
  /** The pod template names the PVC, so that a restore needs a blocker. */
  readonly isShared?: boolean;
}

export function setOf({ kind = 'StatefulSet', spec, pod, claim, isShared }: SetShape = {}) {
  const labels = { app: 'db' };
  return {
    ...addressOf(kind, 'db', kind === 'StatefulSet' ? 'apps/v1' : 'apps.ordinal.dev/v1alpha1'),
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: containersOf(), ...(isShared && { volumes: VOLUMES }), ...pod },
      },
      volumeClaimTemplates: isShared
        ? []
        : [{ metadata: { name: 'data' }, spec: { ...CLAIM_SPEC, ...claim } }],
      ...spec,
    },
  };
}

export type Faults = Partial<
  Pick<CommandOptions, 'admit' | 'interfere' | 'interruption' | 'onScript'>
>;

/** Lets somebody else act once, at the first step of the command that matches. */
export function onceAt(step: RegExp, act: () => Promise<unknown>): Faults {
  let hasActed = false;
  const interfere = async (text: string) => {
    if (hasActed || !step.test(text)) return;
    hasActed = true;
    await act();
  };
  return { interfere };
}

export const forbid = (request: RegExp): Faults => ({
  admit({ method, path, body, query }) {
    if (!query?.['dryRun'] && request.test(`${method} ${path} ${JSON.stringify(body)}`))
      throw statusError('Forbidden', 'not for this user');
  },
});

export const refusalWith = (pattern: string) => new RegExp(`^refused: .*${pattern}`, 's');

export class SmallApplication {
  readonly stage: Stage;
  readonly site: Site;
  readonly location: string;
  set = setOf();

  constructor(stage: Stage, site: Site) {
    [this.stage, this.site, this.location] = [stage, site, join(stage.directory, 'backups')];
  }

  settle = () => this.stage.time.pass(5000);

  async start(shape?: SetShape): Promise<void> {
    if (shape?.isShared) await this.site.create({ ...CLAIM, spec: CLAIM_SPEC });
    await this.site.create((this.set = setOf(shape)));
    await this.settle();
  }

  async edit(spec: object): Promise<void> {
    await this.site.patch(this.set, { spec });
    await this.settle();
  }

  async remove(...objects: readonly Address[]): Promise<void> {
    for (const object of objects) await this.site.delete(object);
    await this.settle();
  }

  /** Gives the first member's volume a provisioner that has no snapshots. */
  async denySnapshots(where = namespace): Promise<void> {
    const claim = { ...CLAIM, metadata: { ...CLAIM.metadata, namespace: where } };
    const { spec } = (await this.site.get(claim)) as PersistentVolumeClaim;
    const volume = { ...CLAIM, kind: 'PersistentVolume', metadata: { name: spec!.volumeName! } };
    const annotated = (key: string) => ({ metadata: { annotations: { [key]: 'plain.test' } } });
    await this.site.patch(claim, annotated('volume.kubernetes.io/storage-provisioner'));
    await this.site.patch(volume, annotated('pv.kubernetes.io/provisioned-by'));
  }

  async write(text: string, file = 'table'): Promise<void> {
    for (const claim of await this.site.list('v1', 'PersistentVolumeClaim'))
      writeFileSync(
        join(await this.site.directoryOf(namespaceOf(claim), nameOf(claim)), file),
        text,
      );
  }

  async read(): Promise<string> {
    return readFileSync(
      join(await this.site.directoryOf(namespace, nameOf(CLAIM)), 'table'),
      'utf8',
    );
  }

  /** The images of the running members, by ordinal. */
  images(where = namespace): string {
    return this.site.pods
      .filter((pod) => namespaceOf(pod) === where && pod.metadata.labels?.['app'] === 'db')
      .filter(({ status }) => status?.phase === 'Running')
      .toSorted((one, other) => nameOf(one).localeCompare(nameOf(other)))
      .map(({ spec }) => spec?.containers[0]?.image)
      .join(' ');
  }

  async backUp(options: Partial<BackupOptions> = {}, faults?: Faults): Promise<void> {
    await this.write('old');
    const wanted = { to: this.location, set: this.#subject, ...options };
    expect(
      await this.run(({ cluster, work }) => backup(cluster, { ...wanted, ...work }), faults),
    ).toMatch(/^ok/);
    await this.write('new');
  }

  restore(options: Partial<RestoreOptions> = {}, faults?: Faults): Promise<string> {
    const wanted = { from: this.location, set: this.#subject, minReadyMs: 1000, ...options };
    return this.run(({ cluster, work }) => restore(cluster, { ...wanted, ...work }), faults);
  }

  /** Returns `ok:` and the warnings, or `refused:` and the error with its advice. */
  async run(call: (command: Command) => Promise<unknown>, faults?: Faults): Promise<string> {
    const options = { site: this.site, namespace, unreadable: new Set<string>(), admit: () => {} };
    const outcome = await this.stage
      .command('command', { ...options, interruption: undefined, ...faults }, call)
      .then(
        (warnings) => (warnings ? `ok: ${warnings.join('; ')}` : 'killed'),
        (error: Error) =>
          `refused: ${error.message}; ${error instanceof OrdinalError ? error.action : ''}`,
      );
    await this.settle();
    return outcome;
  }

  get #subject(): string {
    return `${this.set.kind.toLowerCase()}/db`;
  }
}

export async function play(story: (app: SmallApplication) => Promise<void>): Promise<void> {
  const stage = new Stage(1, { isScripted: true });
  const app = new SmallApplication(stage, await stage.startSite('source', 1));
  const { violation, trace } = await stage.play(() => story(app));
  expect(violation?.message, trace.join('\n')).toBeUndefined();
}
