// One seed: a backup on which the application may crash is verified, and restored over newer data.
// The user then wants the newer data back, and does what the messages say.
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nameOf, namespaceOf } from '../../../src/core/api/meta/object.ts';
import { SCRATCH_LABEL } from '../../../src/core/api/ordinal/restore-marks.ts';
import { errorMessage, OrdinalError } from '../../../src/core/base/errors.ts';
import { StreamFailure } from '../../../src/core/client/exec-stream.ts';
import { withOutageRetries } from '../../../src/core/client/outage-retries.ts';
import { backup } from '../../../src/tools/backup/create/backup.ts';
import { readVerifications } from '../../../src/tools/backup/format/verifications.ts';
import { abortRestores } from '../../../src/tools/backup/restore/abort-restore.ts';
import { restore } from '../../../src/tools/backup/restore/restore.ts';
import { openLocation } from '../../../src/tools/backup/storage/open-location.ts';
import { verifyBackup } from '../../../src/tools/backup/verify/verify.ts';
import type { Interruption, Command, CommandOptions } from './command.ts';
import { BAD_FILE, Crashes } from './crashes.ts';
import type { Outage } from './network.ts';
import { contentsOf, NAMESPACE, OwnedApplication } from './owned-application.ts';
import type { Site } from './site.ts';
import { LEASE_OVER_MS, Stage, Violated, type BackupRun, type Dice } from './stage.ts';
import { changeVolume, fillVolume } from './volume-files.ts';

const SCRATCH = 'scratch';
const CHECK = 'test -s /data/table';
const TROUBLES = ['interruption', 'dropped command', 'deleted pod', 'memory', 'peer'] as const;
/** Longer than an outage, because a command that times out shows nothing. */
const TIMEOUT_MS = 200_000;

interface Faults {
  readonly interruption?: Interruption | undefined;
  /** Only in scripts. */
  readonly outage?: Outage | undefined;
}

interface Verification extends Faults {
  readonly trouble?: (typeof TROUBLES)[number];
  readonly runsCommand?: boolean;
}

export interface CrashingStory {
  /** The application crashes on the data of the backup. */
  readonly isBad: boolean;
  readonly verifications: readonly Verification[];
  readonly restores: readonly Faults[];
  readonly thenRunsRetention?: boolean;
  /** Only in scripts: what strikes the undo or the abort. */
  readonly wayBack?: Faults;
}

function drawStory({ oneIn, pick, random }: Dice, claims: number): CrashingStory {
  const interruptionIf = (strikes: boolean): Interruption | undefined =>
    strikes
      ? { type: oneIn(4) ? 'interrupt' : 'kill', step: 1 + random.integer(30 * claims) }
      : undefined;
  const trouble = pick(TROUBLES);
  const troubled = {
    trouble,
    runsCommand: oneIn(2),
    interruption: interruptionIf(trouble === 'interruption'),
  };
  return {
    isBad: oneIn(2),
    verifications: oneIn(2) ? [troubled, {}] : [troubled],
    restores: Array.from({ length: 1 + random.integer(2) }, () => ({
      interruption: interruptionIf(oneIn(2)),
    })),
    thenRunsRetention: oneIn(2),
  };
}

/** A script is played on a set of one member. */
export async function runCrashing(seed: number, script?: CrashingStory): Promise<BackupRun> {
  const stage = new Stage(seed, { isScripted: !!script });
  const run = new Run(stage, await stage.startSite('source', 0x5a5a5a), script);
  return await stage.play(() => run.play());
}

class Run {
  readonly #stage: Stage;
  readonly #site: Site;
  readonly #app: OwnedApplication;
  readonly #crashes: Crashes;
  readonly #place: string;
  readonly #story: CrashingStory;
  #backup = '';

  constructor(stage: Stage, site: Site, script: CrashingStory | undefined) {
    [this.#stage, this.#site, this.#app] = [
      stage,
      site,
      new OwnedApplication(stage, site, script && 1),
    ];
    this.#crashes = new Crashes(stage, site);
    this.#place = join(stage.directory, 'backups');
    this.#story = script ?? drawStory(stage, this.#app.claims.length);
  }

  async play(): Promise<void> {
    const { random, pick, trace } = this.#stage;
    const app = this.#app;
    trace.push(`the backup is ${this.#story.isBad ? 'bad' : 'intact'}`);
    const metadata = { name: SCRATCH, labels: { [SCRATCH_LABEL]: 'true' } };
    await this.#site.create({ apiVersion: 'v1', kind: 'Namespace', metadata });
    await app.install();
    const bad = (await app.directories()).get(pick(app.claims));
    await this.#write((directory) => {
      fillVolume(directory, random);
      if (this.#story.isBad && directory === bad) writeFileSync(join(directory, BAD_FILE), '');
    });
    for (const [name, contents] of await this.#contents()) app.backedUp.set(name, contents);
    await this.#command('backup', {}, async ({ cluster, work }) => {
      this.#backup = (await backup(cluster, { to: this.#place, set: app.subject, ...work })).name;
    });
    await this.#write((directory) => {
      changeVolume(directory, random);
      rmSync(join(directory, BAD_FILE), { force: true });
    });
    const present = await this.#contents();

    for (const verification of this.#story.verifications) await this.#verify(verification);
    const previous = await this.#restoreOverPresent();
    await this.#stage.checkLedger();
    await this.#goBack(present, previous);
  }

  #write(change: (directory: string) => void): Promise<void> {
    return this.#app.write((directory) => {
      change(directory);
      writeFileSync(join(directory, 'table'), this.#stage.random.uuid().repeat(100));
    });
  }

  async #contents(): Promise<Map<string, string>> {
    const directories = [...(await this.#app.directories())];
    return new Map(directories.map(([name, directory]) => [name, contentsOf(directory)]));
  }

  async #verify({ trouble, runsCommand, interruption }: Verification): Promise<void> {
    const { time } = this.#stage;
    const run = trouble === 'dropped command' || runsCommand ? CHECK : undefined;
    const options = { from: this.#place, run, newNamespace: SCRATCH, withoutIsolation: true };
    const onScript = (script: string) => {
      if (script === CHECK && trouble === 'dropped command')
        throw new StreamFailure('the connection was reset');
    };
    const deletion = time.clock.schedule(15_000, () => {
      const isCopy = (name: string) => /^(db|web)-/.test(name);
      const pod = this.#site.pods.find(
        (candidate) => namespaceOf(candidate) === SCRATCH && isCopy(nameOf(candidate)),
      );
      if (pod && trouble === 'deleted pod') void this.#site.delete(pod);
    });
    this.#crashes.lack = trouble === 'memory' || trouble === 'peer' ? trouble : undefined;
    let reason = '';
    await this.#command(
      `verify (${trouble})`,
      { interruption, onScript },
      async ({ cluster, work }) => {
        await verifyBackup(cluster, { ...options, timeoutMs: TIMEOUT_MS, ...work }).catch(
          (error: unknown) => {
            if (!(error instanceof OrdinalError) || !error.code.startsWith('ORD_VERIFY'))
              throw error;
            work.warn((reason = errorMessage(error)));
          },
        );
      },
    );
    deletion.cancel();
    this.#crashes.lack = undefined;

    const { place } = await openLocation(this.#place, {});
    const stored = await readVerifications(place, this.#backup);
    const failure = stored.find((verification) => verification.failure)?.failure;
    if (failure && !this.#story.isBad) throw new Violated('intactBackupsNeverFail', failure);
    if (!failure && stored.length > 0 && this.#story.isBad)
      throw new Violated('successMeansWorking', 'a backup on which a server crashes has passed');
    if (!trouble && stored.length === 0 && !this.#stage.hadOutage)
      throw new Violated('verificationsConclude', reason);
  }

  /** Returns where the first message says that the present data is stored. */
  async #restoreOverPresent(): Promise<string | undefined> {
    const from = join(this.#place, this.#backup);
    const options = { from, set: this.#app.subject, inPlace: true, timeoutMs: TIMEOUT_MS };
    const commands: Command[] = [];
    for (const faults of this.#story.restores) {
      await this.#command('restore --in-place', faults, async (command) => {
        commands.push(command);
        await restore(command.cluster, { ...options, ...command.work });
        if (this.#story.isBad)
          throw new Violated('successMeansWorking', 'a restore succeeded, but a server crashes');
      }).catch((error: unknown) => {
        if (!this.#story.isBad || !(error instanceof OrdinalError)) throw error;
      });
    }
    // The schedule may fail now, but its retention must not take the way back.
    if (this.#story.thenRunsRetention) {
      await this.#command('backup --keep 1', {}, ({ cluster, work }) =>
        backup(cluster, { to: this.#place, set: this.#app.subject, keep: 1, ...work }),
      ).catch((error: unknown) => {
        if (!(error instanceof OrdinalError)) throw error;
      });
    }
    const printed = commands.flatMap(({ warnings }) => warnings).join('\n');
    return /^the previous data is stored as (.*)$/m.exec(printed)?.[1];
  }

  async #goBack(present: ReadonlyMap<string, string>, from: string | undefined): Promise<void> {
    const app = this.#app;
    const set = app.subject;
    for (const [name, contents] of present) app.backedUp.set(name, contents);
    const faults = this.#story.wayBack ?? {};
    await this.#command(from ? 'undo' : 'restore --abort', faults, async ({ cluster, work }) => {
      const options = { set, inPlace: true, timeoutMs: TIMEOUT_MS, ...work };
      if (from) return await restore(cluster, { ...options, from });
      return await abortRestores(withOutageRetries(cluster, work), set, work).catch(
        (error: unknown) => {
          if (!errorMessage(error).includes('there is no unfinished restore')) throw error;
        },
      );
    }).catch((error: unknown) => {
      if (!(error instanceof OrdinalError)) throw error;
      throw new Violated('previousDataComesBack', errorMessage(error));
    });
    await this.#stage.time.pass(LEASE_OVER_MS);
    const found = await this.#contents();
    const lost = [...present].find(([name, contents]) => found.get(name) !== contents);
    if (lost) throw new Violated('previousDataComesBack', `PVC ${lost[0]} has other data`);
    await app.heal();
    if (app.violation) throw app.violation;
  }

  async #command(
    title: string,
    { interruption, outage, onScript }: Faults & Pick<CommandOptions, 'onScript'>,
    call: (command: Command) => Promise<unknown>,
  ): Promise<void> {
    const options = { site: this.#site, namespace: NAMESPACE, unreadable: new Set<string>() };
    await this.#stage.command(
      `${title} ${this.#app.subject}`,
      { ...options, interruption, outage, admit: () => {}, ...(onScript && { onScript }) },
      call,
    );
  }
}
