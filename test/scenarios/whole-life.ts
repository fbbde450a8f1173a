// A set from its first apply to the deletion of its PVCs, with Ordinal's commands alone. kubectl
// only says what they should print.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { follow, runCommand } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { inTerminal } from '../e2e/support/terminal.ts';
import type { Scenario, Stage } from './scenario.ts';
import { SLEEP, type SetOptions } from './test-set.ts';

function userOf({ cluster, namespace, directory }: Stage) {
  const env = { KUBECONFIG: cluster.api.kubeconfig };
  const argv = (words: string[]) => [...ordinalWords, '-n', namespace.name, ...words];
  return {
    run: (words: string[], stdin = '') => runCommand(argv(words), { env, stdin }),
    follow: (words: string[]) => follow(argv(words), env),
    inTerminal: (words: string[]) =>
      inTerminal(argv(words), { env, directory, rows: 31, cols: 97 }),
  };
}

async function compareOutput({ namespace, db }: Stage): Promise<void> {
  const withoutAges = (text: string) =>
    text.replaceAll(/ (\d+[ms])+\b/g, ' AGE').replaceAll(/ +/g, ' ');
  for (const line of [
    'get po,pvc -o wide',
    `get ${db.word}`,
    'get pvc -o json',
    'get pvc data-db-0 -o=yaml',
    'logs db-0 -c main --tail 1',
  ]) {
    const words = line.split(' ');
    expect(withoutAges(await namespace.ordinal(...words)), line).toBe(
      withoutAges(await namespace.kubectl(...words)),
    );
  }
}

async function runPrograms(stage: Stage): Promise<void> {
  const user = userOf(stage);
  const inPod = ['db-0', '-c', 'main', '--', 'sh', '-c'];
  const piped = await user.run(['exec', '-i', ...inPod, 'cat; echo fault >&2; exit 7'], 'rows\n');
  expect(piped).toEqual({ code: 7, stdout: 'rows\n', stderr: 'fault\n' });
  // The size arrives on a channel of its own, which the input may overtake.
  const awaitSize = `while stty size | grep -q '^0 0'; do sleep 0.1; done`;
  const script = `echo type; read a; ${awaitSize}; stty size; exit $a`;
  const terminal = user.inTerminal(['exec', '-it', ...inPod, script]);
  await terminal.shows('type');
  terminal.type('9\r');
  await terminal.shows('31 97');
  expect(await terminal.ended()).toBe(9);
}

export const wholeLifeScenario: Scenario = {
  name: 'whole-life',
  alsoWithoutController: true,
  async run(stage) {
    const { namespace, db, directory } = stage;
    const user = userOf(stage);
    const file = join(directory, 'db.json');
    const apply = (changes: SetOptions) => {
      writeFileSync(file, JSON.stringify(db.edit(changes)));
      return namespace.ordinal('apply', '-f', file, '--wait');
    };
    const container = { command: ['sh', '-c', `echo one; echo two; ${SLEEP}`] };
    await apply({ spec: { replicas: 2 }, container });
    await db.writeData([0, 1]);
    await apply({ pod: { volumes: [{ name: 'scratch', emptyDir: {} }] } });
    await db.settled([0, 1]);
    await compareOutput(stage);
    await runPrograms(stage);

    const watch = user.follow(['get', 'pods', '-w']);
    const log = user.follow(['logs', '-f', 'db-1', '-c', 'main']);
    await namespace.until(
      'both have begun',
      () => /db-1/.test(watch.output()) && /two/.test(log.output()),
    );
    await namespace.ordinal('delete', 'pod', 'db-1');
    await log.ended;
    await namespace.until('the watch shows the new pod', () =>
      /Terminating[^]*Pending/.test(watch.output()),
    );
    await watch.stop();
    await db.settled([0, 1]);

    expect((await user.run(['scale', db.word, '--replicas=1'])).stderr).toContain(
      'pvc data-db-1 -n',
    );
    await db.running([0]);
    const { stderr } = await user.run(['delete', '-f', file]);
    const advice = /delete pvc .*/.exec(stderr)![0].split(' ');
    expect((await user.run(advice)).stderr).toContain('[ORD_DATA_LOSS]');
    for (const [answer, code, left] of [
      ['n', 1, 2],
      ['y', 0, 0],
    ] as const) {
      const terminal = user.inTerminal(advice);
      await terminal.shows(/data-db-0[^]*data-db-1[^]*\[y\/N\]/);
      terminal.type(`${answer}\r`);
      expect(await terminal.ended()).toBe(code);
      expect(
        (await namespace.kubectl('get', 'pvc')).match(/Bound|Terminating/g) ?? [],
      ).toHaveLength(left);
    }
  },
};
