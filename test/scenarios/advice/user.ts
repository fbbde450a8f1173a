// A user who pastes printed commands into a shell, in a folder that has the files which they name.
// Their current context is a decoy.
import { writeFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pods } from 'ordinalset';
import { runCommand } from '../../e2e/support/kubectl.ts';
import { ordinal } from '../../e2e/support/server.ts';
import { until } from '../../e2e/support/until.ts';
import { withDecoy, type Decoy } from '../../support/decoy.ts';
import { outputOf } from '../cluster.ts';
import type { Stage } from '../scenario.ts';
import type { SetOptions } from '../test-set.ts';

const COMMAND_TIMEOUT_MS = 420_000;

export interface PrintedStep {
  readonly how: string;
  readonly commands: readonly string[];
}

export interface PrintedReason {
  readonly reason: string;
  readonly message: string;
  readonly opens: readonly PrintedStep[];
}

interface Explanation {
  readonly waits: readonly PrintedReason[];
  readonly members: readonly { readonly waits: readonly PrintedReason[] }[];
  readonly notes?: readonly string[];
}

export interface Answer {
  readonly reasons: readonly PrintedReason[];
  readonly notes: readonly string[];
  readonly text: string;
}

/** Like most manifests, it has no namespace. */
export function saveManifest({ db, directory }: Stage, changes: SetOptions): string {
  const file = join(directory, 'MANIFEST');
  writeFileSync(file, JSON.stringify(db.edit(changes)));
  return file;
}

const besideDecoy = <T>({ cluster, directory }: Stage, run: (decoy: Decoy) => Promise<T>) =>
  withDecoy({ kubeconfig: readFileSync(cluster.api.kubeconfig, 'utf8'), directory }, run);

/** What the user has done in one scenario. */
interface History {
  readonly pasted: Set<string>;
  readonly askedAbout: Set<string>;
  /** The arguments of the commands that have failed. */
  readonly failed: (readonly string[])[];
}

const histories = new WeakMap<Stage, History>();

export function historyOf(stage: Stage): History {
  const history = histories.get(stage) ?? { pasted: new Set(), askedAbout: new Set(), failed: [] };
  histories.set(stage, history);
  return history;
}

/** Runs `ordinal` with the options that choose the cluster and the namespace. */
export async function runOrdinal(stage: Stage, ...args: readonly string[]) {
  const result = await besideDecoy(stage, ({ options, env }) =>
    ordinal([...args, '-n', stage.namespace.name, ...options], {
      env,
      timeoutMs: COMMAND_TIMEOUT_MS,
    }),
  );
  if (result.code === 1 && args[0] !== 'why') historyOf(stage).failed.push(args);
  return result;
}

/**
 * kubectl 1.34 gets a deleted pod, and then lists it by name. If its successor appears in between,
 * it waits for that one's deletion without end. So the test waits in its place.
 */
async function uidsDeletedBy({ namespace }: Stage, line: string) {
  const deletion = /^kubectl [^&|;]*delete pod[/ ](\w[\w .-]*) -n (\S+)(?: --timeout=\S+)?$/;
  const [, names, place] = deletion.exec(line) ?? [];
  if (!names || place !== namespace.name) return [];
  const { items } = await namespace.client.resource(pods).list({ namespace: place });
  return items
    .filter(({ metadata }) => names.split(' ').includes(metadata.name ?? ''))
    .map(({ metadata }) => metadata.uid);
}

/** Runs each line unchanged, and returns the output if all succeed. `edit` is a script of sed. */
export function paste(stage: Stage, lines: readonly string[], edit = ''): Promise<string> {
  writeFileSync(join(stage.directory, 'edit.sed'), edit);
  return besideDecoy(stage, async (decoy) => {
    const env = { ...decoy.env, KUBE_EDITOR: 'sed -E -i -f edit.sed' };
    const options = { cwd: stage.directory, env, timeoutMs: COMMAND_TIMEOUT_MS };
    let output = '';
    for (const line of lines) {
      historyOf(stage).pasted.add(line);
      const deleted = await uidsDeletedBy(stage, line);
      // Where a mounted file system cannot grow, `expand` asks for a restart after two minutes.
      const isExpansion = / expand \w+\//.test(line);
      const option = deleted.length > 0 ? ' --wait=false' : isExpansion ? ' --timeout=20s' : '';
      const outcome = await runCommand(['bash', '-eo', 'pipefail', '-c', line + option], options);
      const needsRestart = isExpansion && outcome.stderr.includes('needs a new pod');
      output += needsRestart ? outcome.stdout : outputOf([line], outcome);
      await stage.namespace.until(`the pods of \`${line}\` are gone`, async () =>
        (await uidsDeletedBy(stage, line)).every((uid) => !deleted.includes(uid)),
      );
    }
    return output;
  });
}

/** The commands that a sentence has in backticks. */
export const quotedIn = (text: string): string[] =>
  Array.from(text.matchAll(/`([^`]+)`/g), ([, command = '']) => command);

export async function askWhy(stage: Stage, about: string): Promise<Answer> {
  historyOf(stage).askedAbout.add(about);
  const args = ['why', about, '--output=json'];
  const all = JSON.parse(outputOf(args, await runOrdinal(stage, ...args))) as Explanation[];
  const reasons = all.flatMap(({ waits, members }) => [
    ...waits,
    ...members.flatMap((member) => member.waits),
  ]);
  const notes = all.flatMap((explanation) => explanation.notes ?? []);
  const lines = reasons.flatMap(({ reason, message, opens }) => [
    `${reason}: ${message}`,
    ...opens.flatMap(({ how, commands }) => [
      `  ${how}`,
      ...commands.map((command) => `    ${command}`),
    ]),
  ]);
  return { reasons, notes, text: [...lines, ...notes].join('\n') };
}

/** Asks again and again, until `isEnough` accepts the answer. */
export function untilWhy(
  stage: Stage,
  about: string,
  [what, isEnough]: [string, (answer: Answer) => boolean | Promise<boolean>],
): Promise<Answer> {
  let last = '';
  const look = async () => {
    const answer = await askWhy(stage, about);
    last = answer.text;
    return (await isEnough(answer)) && answer;
  };
  return until(what, look, { seconds: 240, everyMs: 2000, show: () => last });
}
