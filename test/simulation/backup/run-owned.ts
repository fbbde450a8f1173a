// One seed: an application loses its data and is restored, while a GitOps tool applies, recreates,
// scales and prunes it between any two requests. The user does what the messages say.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from '../../../src/core/api/generated/types.ts';
import { nameOf } from '../../../src/core/api/meta/object.ts';
import { errorMessage, OrdinalError } from '../../../src/core/base/errors.ts';
import { backup, restore } from '../../../src/tools/backup/from-programs.ts';
import type { Interruption, Command } from './command.ts';
import type { Outage } from './network.ts';
import {
  contentsOf,
  NAMESPACE,
  OwnedApplication,
  type Action,
  addressOf,
} from './owned-application.ts';
import type { Site } from './site.ts';
import { LEASE_OVER_MS, Stage, Violated, type BackupRun, type Dice } from './stage.ts';
import { changeVolume, fillVolume } from './volume-files.ts';

const HEALING: readonly Action[] = ['apply', 'recreate', 'scale'];
/** After these, nothing is killed or pruned any more, so the restore has to succeed. */
const DISTURBED_ATTEMPTS = 3;
const ATTEMPTS_MAX = 7;

interface Disturbance {
  readonly actions: readonly Action[];
  readonly interruption?: Interruption | undefined;
  /** Only in scripts, like `prunes`. */
  readonly outage?: Outage;
  readonly prunes?: { readonly claim: string; readonly step: RegExp };
}

/** One run of `restore`, and what happens after it unless it succeeds. */
interface Attempt extends Disturbance {
  readonly thenApplies?: boolean;
  readonly thenBacksUp?: boolean;
}

export interface OwnedStory {
  readonly withoutSnapshots?: boolean;
  readonly loss: 'everything' | 'volumes' | 'files';
  /** How often the schedule backs up the application after it has come back empty. */
  readonly emptyBackups?: number;
  /** Later attempts are not killed, and nothing is pruned during them. */
  readonly attempts: readonly Attempt[];
}

function drawStory({ oneIn, pick, random }: Dice, claims: number): OwnedStory {
  const loss = pick(['everything', 'everything', 'volumes', 'files'] as const);
  const attempt = (_: unknown, index: number): Attempt => {
    const isDisturbed = index < DISTURBED_ATTEMPTS;
    const interruption = {
      type: oneIn(4) ? 'interrupt' : 'kill',
      step: 1 + random.integer(17 * claims),
    } as const;
    return {
      interruption: isDisturbed && oneIn(2) ? interruption : undefined,
      actions: isDisturbed && oneIn(3) ? [...HEALING, 'prune'] : HEALING,
      thenApplies: oneIn(2),
      thenBacksUp: oneIn(2),
    };
  };
  const emptyBackups = loss !== 'files' && oneIn(3) ? 1 + random.integer(2) : 0;
  return {
    loss,
    emptyBackups,
    withoutSnapshots: oneIn(3),
    attempts: Array.from({ length: ATTEMPTS_MAX }, attempt),
  };
}

/** A script is played on a set of two members. */
export async function runOwned(seed: number, script?: OwnedStory): Promise<BackupRun> {
  const stage = new Stage(seed, { isScripted: !!script });
  const run = new Run(stage, await stage.startSite('source', 0x5a5a5a), script);
  return await stage.play(() => run.play());
}

class Run {
  readonly #stage: Stage;
  readonly #site: Site;
  readonly #app: OwnedApplication;
  readonly #story: OwnedStory;
  readonly #place: string;
  /** By directory: the history of the copy that the last backup took. */
  readonly #copiedTerms = new Map<string, number | undefined>();

  constructor(stage: Stage, site: Site, script: OwnedStory | undefined) {
    [this.#stage, this.#site, this.#app] = [
      stage,
      site,
      new OwnedApplication(stage, site, script && 2),
    ];
    this.#story = script ?? drawStory(stage, this.#app.claims.length);
    this.#place = join(stage.directory, 'backups');
  }

  async play(): Promise<void> {
    const { random, time, trace } = this.#stage;
    const app = this.#app;
    await app.install();
    await app.write((directory) => {
      fillVolume(directory, random);
      writeFileSync(join(directory, 'table'), random.uuid().repeat(100));
    });
    for (const [name, directory] of await app.directories())
      app.backedUp.set(name, contentsOf(directory));
    const good = await this.#takeGoodBackup();

    const { loss, emptyBackups } = this.#story;
    trace.push(`lost: ${loss}`);
    if (loss !== 'files') await app.lose({ keepsWorkloads: loss === 'volumes' });
    else {
      await app.write((directory) => {
        changeVolume(directory, random);
        writeFileSync(join(directory, 'table'), random.uuid().repeat(100));
      });
    }
    if (emptyBackups) await this.#backUpEmpty(good);
    await this.#recover({ good, inPlace: loss === 'files' });

    await time.pass(LEASE_OVER_MS);
    await app.heal();
    await this.#checkData('at the end');
    const jobs = await this.#site.list('batch/v1', 'Job');
    const left = [...jobs, ...this.#site.pods]
      .map(nameOf)
      .filter((name) => name.startsWith('ordinal-'));
    if (left.length > 0) throw new Violated('leavesNothingBehind', left.join(', '));
  }

  /**
   * A backup that stops members may fail or be partial if the leader changes, but must not mix
   * histories.
   */
  async #takeGoodBackup(): Promise<string> {
    const { withoutSnapshots = false } = this.#story;
    const actions: Action[] = withoutSnapshots ? ['apply', 'switch leader'] : ['apply'];
    const mustRepeat = await this.#backUp({ actions, withoutSnapshots }).then(
      (leftOut) => leftOut.some(({ reason }) => reason.includes('when the leader is stable')),
      (error: unknown) => {
        if (!withoutSnapshots || !(error instanceof OrdinalError)) throw error;
        return true;
      },
    );
    if (mustRepeat) {
      await this.#app.heal();
      await this.#backUp({ actions: ['apply'], withoutSnapshots });
    }
    const terms = new Set([...this.#copiedTerms.values()].filter((term) => term !== undefined));
    if (terms.size > 1)
      throw new Violated(
        'membersAgree',
        `the copies are of the histories ${[...terms].join(', ')}`,
      );
    await this.#app.heal();
    return readdirSync(this.#place).at(-1)!;
  }

  /** The owner brings the application back, empty, and the schedule runs. */
  async #backUpEmpty(good: string): Promise<void> {
    await this.#app.heal();
    for (let left = this.#story.emptyBackups ?? 0; left > 0; left--)
      await this.#backUp({ actions: ['apply'] });
    if (readdirSync(this.#place).includes(good)) return;
    throw new Violated(
      'keepsLastGoodBackup',
      `retention has deleted ${good}, the only backup with the data`,
    );
  }

  async #backUp({
    actions,
    withoutSnapshots = false,
  }: Disturbance & { withoutSnapshots?: boolean }) {
    const options = { to: this.#place, set: this.#app.subject, keep: 1, withoutSnapshots };
    this.#copiedTerms.clear();
    const leftOut: { reason: string }[] = [];
    await this.#command(
      `backup${withoutSnapshots ? ' --without-snapshots' : ''}`,
      { actions },
      async ({ cluster, work }) => {
        const done = await backup(cluster, { ...options, ...work });
        leftOut.push(...done.leftOut);
        return done;
      },
    );
    return leftOut;
  }

  async #recover({ good, inPlace: isInPlace }: { good: string; inPlace: boolean }): Promise<void> {
    const { time } = this.#stage;
    let from = this.#place;
    let inPlace = isInPlace;
    let last = '';
    for (let index = 0; index < ATTEMPTS_MAX; index++) {
      const attempt = this.#story.attempts[index] ?? { actions: [] };
      const options = { from, set: this.#app.subject, inPlace, timeoutMs: 120_000 };
      try {
        const title = `restore${inPlace ? ' --in-place' : ''}`;
        const warnings = await this.#command(title, attempt, async ({ cluster, work }) => {
          await restore(cluster, { ...options, ...work });
          await this.#checkData('after a restore that succeeded');
        });
        if (warnings) return;
      } catch (error) {
        if (!(error instanceof OrdinalError)) throw error;
        last = errorMessage(error);
        if (last.includes(good) && error.code === 'ORD_BACKUP_BREAK')
          from = join(this.#place, good);
        if (error.action?.includes('--in-place')) inPlace = error.action !== 'omit --in-place';
      }
      if (attempt.thenApplies) await this.#app.act('apply');
      if (attempt.thenBacksUp && this.#isKeptDown()) await this.#backUpMeanwhile();
      await time.pass(2000);
    }
    throw new Violated('restores', last);
  }

  /** An unfinished restore keeps the whole application from running. */
  #isKeptDown(): boolean {
    const { pods } = this.#site;
    const isMarked = ({ metadata }: Pod) => !!metadata.annotations?.['ordinal.dev/restoring'];
    const runs = (pod: Pod) =>
      !nameOf(pod).startsWith('ordinal-') && pod.status?.phase === 'Running';
    return pods.some(isMarked) && !pods.some(runs);
  }

  /** The schedule may fail then, but must not change what the repeated restore writes. */
  async #backUpMeanwhile(): Promise<void> {
    await this.#backUp({ actions: ['apply'] }).catch((error: unknown) => {
      if (!(error instanceof OrdinalError)) throw error;
    });
  }

  async #checkData(when: string): Promise<void> {
    const { violation, backedUp } = this.#app;
    if (violation) throw violation;
    const directories = await this.#app.directories();
    for (const [name, wanted] of backedUp) {
      const directory = directories.get(name);
      if (directory && contentsOf(directory) === wanted) continue;
      this.#app.violation = new Violated(
        'restoredMeansWritten',
        `${when}, PVC ${name} ${directory ? 'has other data' : 'is missing'}`,
      );
      throw this.#app.violation;
    }
  }

  async #command(
    title: string,
    { actions, interruption, outage, prunes }: Disturbance,
    call: (command: Command) => Promise<unknown>,
  ) {
    const { time } = this.#stage;
    const app = this.#app;
    const dice = this.#stage.diceFor('interference');
    const rarity = dice.pick([6, 20, 60]);
    let pruning = prunes;
    const interfere = async (step: string) => {
      if (pruning?.step.test(step)) {
        const claim = addressOf('PersistentVolumeClaim', pruning.claim);
        pruning = undefined;
        await app.prune(claim);
      } else if (actions.length > 0 && dice.oneIn(rarity)) await app.act(dice.pick(actions), dice);
      else return;
      // The cluster reacts while the command is slow.
      await time.settle();
    };
    const onScript = (script: string, directory: string) => {
      app.checkScript(script, directory);
      if (script.includes('-printf')) this.#copiedTerms.set(directory, app.terms.get(directory));
    };
    const options = {
      site: this.#site,
      namespace: NAMESPACE,
      interruption,
      outage,
      admit: () => {},
      unreadable: new Set<string>(),
    };
    try {
      return await this.#stage.command(
        `${title} ${app.subject}`,
        { ...options, interfere, onScript },
        call,
      );
    } finally {
      this.#throwViolation();
    }
  }

  #throwViolation(): void {
    if (this.#app.violation) throw this.#app.violation;
  }
}
