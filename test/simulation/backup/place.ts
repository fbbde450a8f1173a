// A set in a namespace of a simulated cluster, for stories about restores between several of them.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { viewNamespace } from '../../../src/tools/backup/objects/namespace-view.ts';
import {
  findUnfinishedRestores,
  finishOrUndoInstructions,
} from '../../../src/tools/backup/plan/unfinished-restore.ts';
import { originalsOf } from '../../../src/tools/backup/restore/plan/copy-record.ts';
import type { RestoreOptions } from '../../../src/tools/backup/restore/request/restore-options.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import {
  CLAIM,
  setOf,
  type SmallApplication,
  type Faults,
  type SetShape,
} from './small-application.ts';
import { LEASE_OVER_MS } from './stage.ts';

/** One set, of which the story restores backups. */
export class Place {
  readonly app: SmallApplication;
  readonly namespace: string;
  readonly name: string;
  /** The arguments that undo the last restore from here. */
  undo: readonly string[] = [];

  constructor(app: SmallApplication, namespace: string, name = 'db') {
    this.app = app;
    this.namespace = namespace;
    this.name = name;
  }

  async start(shape?: SetShape): Promise<this> {
    const { app, namespace, name } = this;
    if (namespace !== 'default')
      await app.site.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
    await app.site.create({ ...setOf(shape), metadata: { namespace, name } });
    await app.settle();
    return this;
  }

  async #table(): Promise<string> {
    return join(await this.app.site.directoryOf(this.namespace, `data-${this.name}-0`), 'table');
  }

  read = async () => readFileSync(await this.#table(), 'utf8');
  write = async (text: string) => writeFileSync(await this.#table(), text);

  async originals(): Promise<string[]> {
    const metadata = { namespace: this.namespace, name: `data-${this.name}-0` };
    return originalsOf(await this.app.site.get({ ...CLAIM, metadata })).map(
      (original) => `${original.namespace}/${original.name}`,
    );
  }

  async backUp(text: string): Promise<void> {
    const { app, namespace, name } = this;
    await this.write(text);
    const options = { to: app.location, set: `sts/${name}` };
    expect(
      await app.run(({ cluster, work }) =>
        backup({ ...cluster, namespace }, { ...options, ...work }),
      ),
    ).toMatch(/^ok/);
  }

  /** Runs `ordinal restore` with this set and `-n` with its namespace. */
  restore(more: Partial<RestoreOptions>, faults?: Faults): Promise<string> {
    const { app, namespace, name } = this;
    const onReplaced: RestoreOptions['onReplaced'] = ({ undo }) => void (this.undo = undo[0]!);
    const options = {
      from: app.location,
      set: `sts/${name}`,
      minReadyMs: 1000,
      onReplaced,
      ...more,
    };
    return app.run(
      ({ cluster, work }) => restore({ ...cluster, namespace }, { ...options, ...work }),
      faults,
    );
  }

  over(target: Place, more: Partial<RestoreOptions> = {}, faults?: Faults): Promise<string> {
    const newName = target.name === this.name ? undefined : target.name;
    return this.restore(
      { inPlace: true, newNamespace: target.namespace, newName, ...more },
      faults,
    );
  }
}

export function runPrinted(
  app: SmallApplication,
  args: readonly string[],
  more: Partial<RestoreOptions> = {},
) {
  const valueOf = (flag: string) =>
    args.includes(flag) ? args[args.indexOf(flag) + 1] : undefined;
  return new Place(app, valueOf('-n')!).restore({
    from: args[1]!,
    set: args[2],
    inPlace: args.includes('--in-place'),
    newNamespace: valueOf('--new-namespace'),
    newName: valueOf('--new-name'),
    ...more,
  });
}

export async function finishAsPrinted(
  { app, namespace }: Place,
  more?: Partial<RestoreOptions>,
): Promise<string> {
  await app.stage.time.pass(LEASE_OVER_MS);
  const [unfinished] = findUnfinishedRestores(await viewNamespace(app.site.client, namespace));
  return await runPrinted(app, finishOrUndoInstructions(unfinished!)[0].commands[0]!.args, more);
}
