// Draws schedules of overlapping faults. A schedule depends only on the numbers that are drawn.
import { isReplicated, type ApplicationLayout } from '../layout.ts';
import type { FaultName, Injection, FaultTarget } from './schedule.ts';

/** Returns a whole number from 0 to `bound - 1`. */
type Draw = (bound: number) => number;

type Role = Extract<FaultTarget, { role: unknown }>['role'];

const TICK_MS = 100;
const LEAD_MS = 1500;

class Dice {
  readonly #draw: Draw;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  pick<T>(items: readonly [T, ...T[]]): T {
    return items[this.#draw(items.length)] ?? items[0];
  }

  ms(least: number, most: number): number {
    return least + TICK_MS * this.#draw((most - least) / TICK_MS + 1);
  }
}

interface TimedFault {
  readonly fault: FaultName;
  readonly role: Role;
  readonly atMs: number;
  readonly forMs: number;
}

export function randomSchedule({ databases }: ApplicationLayout, draw: Draw): Injection[] {
  const dice = new Dice(draw);
  const replicated = databases.filter(isReplicated);
  const database = replicated.length > 1 ? replicated[draw(replicated.length)] : replicated[0];
  const strikes = database && dice.pick([true, false]) ? relay(dice) : scattered(dice);
  return strikes
    .toSorted((left, right) => left.atMs - right.atMs)
    .map(({ fault, role, atMs, forMs }) => ({
      do: 'inject',
      fault,
      target: { role, ...(database && databases.length > 1 && { database: database.name }) },
      atMs,
      ...(!['crash', 'restart', 'rolling-restart'].includes(fault) && { forMs }),
    }));
}

/**
 * Builds a three-step pattern: one member falls behind, and as it returns, a second restarts and a
 * third becomes unreachable. The first two must then agree on what was written. Independently drawn
 * times would rarely line up like that.
 */
function relay(dice: Dice): TimedFault[] {
  const [first, second, third] = dice.pick<readonly [Role, Role, Role]>([
    ['follower', 'follower', 'leader'],
    ['follower', 'leader', 'follower'],
  ]);
  const behindMs = dice.ms(2000, 6000);
  const turnMs = LEAD_MS + behindMs - dice.ms(200, 1000);
  // Partitions are preferred. A paused member hardly falls behind, because the kernel keeps
  // handling its network traffic.
  const away = dice.pick<FaultName>(['partition', 'partition', 'partition', 'pause']);
  const restart = dice.pick<FaultName>(['power-loss', 'power-loss', 'crash']);
  return [
    { fault: 'partition', role: first, atMs: LEAD_MS, forMs: behindMs },
    { fault: restart, role: second, atMs: turnMs, forMs: dice.ms(100, 1500) },
    { fault: away, role: third, atMs: turnMs, forMs: dice.ms(12_000, 20_000) },
  ];
}

function scattered(dice: Dice): TimedFault[] {
  const strike = (fault: FaultName, role: Role) => {
    return { fault, role, atMs: LEAD_MS + dice.ms(0, 8000), forMs: dice.ms(500, 10_000) };
  };
  const strikes = Array.from({ length: dice.pick([2, 3, 4]) }, () =>
    strike(
      dice.pick<FaultName>(['crash', 'restart', 'pause', 'partition']),
      dice.pick<Role>(['leader', 'leader', 'follower', 'minority', 'all']),
    ),
  );
  // Only a minority of the members loses power. The scenario `power-loss` covers the loss of all,
  // and in an application that fails that scenario, a search would keep finding the same failure.
  const more = dice.pick<FaultName | undefined>([
    'power-loss',
    'power-loss',
    'rolling-restart',
    'scale-down',
    undefined,
  ]);
  if (more === undefined) return strikes;
  return [
    ...strikes,
    strike(more, more === 'power-loss' ? dice.pick<Role>(['leader', 'minority']) : 'all'),
  ];
}
