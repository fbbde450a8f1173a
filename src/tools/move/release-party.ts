// What the movers of one release tell each other within a command. It only saves time and paces
// them: where members may run follows from the stored records.
import { nameOf } from '../../core/api/meta/object.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import {
  annotationOf,
  MOVE_OWNER_ANNOTATION,
  releaseRecordOf,
  type MoveRecord,
} from '../../core/api/ordinal/move-record.ts';
import type { SetName } from '../backup/objects/set-name.ts';
import type { ReleaseStep, ReleaseView, Stage } from './plan/release-step.ts';
import { readSet, type MoveCluster } from './site.ts';

export class ReleaseParty {
  readonly #mover: string;
  readonly #stages = new Map<string, Stage | undefined>();
  /** The sets whose mover has not ended, and does not wait for another set. */
  readonly #working: Set<string>;
  readonly #unprepared: Set<string>;
  readonly #down = new Set<string>();
  #news = new AbortController();

  constructor(sets: readonly SetName[], mover: string) {
    this.#mover = mover;
    this.#working = new Set(sets.map(({ name }) => name));
    this.#unprepared = new Set(this.#working);
  }

  /** Aborted as soon as a set has got further, so that no poll interval adds to the downtime. */
  get news(): AbortSignal {
    return this.#news.signal;
  }

  /** A set that works has its own timeout, so those that wait for it need none. */
  get isAnyWorking(): boolean {
    return this.#working.size > 0;
  }

  /** From then on no set repeats its copy while it waits, or they might never be ready together. */
  get wereAllPrepared(): boolean {
    return this.#unprepared.size === 0;
  }

  announce(): void {
    this.#news.abort();
    this.#news = new AbortController();
  }

  /** Without a step, the set's mover has ended. */
  report(name: string, { step, stage, isDown = false }: Partial<ReleaseStep> = {}): void {
    if (!step || (step.type === 'wait' && step.isForOtherSets)) this.#working.delete(name);
    else this.#working.add(name);
    if (stage === 'prepared') this.#unprepared.delete(name);
    const isNew = stage !== this.#stages.get(name) || !step || isDown !== this.#down.has(name);
    if (isDown) this.#down.add(name);
    else this.#down.delete(name);
    this.#stages.set(name, stage);
    if (isNew) this.announce();
  }

  /**
   * Reads the records on which the next step of `set` depends. Undefined while the first set is not
   * this command's, because whoever has that set has the release.
   */
  async read(home: MoveCluster, set: AnySet, record: MoveRecord): Promise<ReleaseView | undefined> {
    const { namespace = '' } = set.metadata;
    const [first, ...followers] = record.release!.sets;
    const read = async ({ kind, name }: Pick<SetName, 'kind' | 'name'>) => {
      const stage = this.#stages.get(name);
      const isDown = this.#down.has(name);
      const found = await readSet(home, { kind, namespace, name });
      const owner = annotationOf(found, MOVE_OWNER_ANNOTATION);
      return { name, stage, isDown, owner, record: releaseRecordOf(found, nameOf(set)) };
    };
    if (first!.name === nameOf(set)) return { followers: await Promise.all(followers.map(read)) };
    const leader = await read(first!);
    if (leader.record && leader.owner !== this.#mover) return undefined;
    const sentinels = followers.filter((one) => one.isSentinels).map(({ name }) => name);
    const running = sentinels.find((name) => !this.#down.has(name));
    return {
      first: leader,
      runningSentinels: sentinels.includes(nameOf(set)) ? undefined : running,
    };
  }
}
