// A user who pastes printed commands into a shell, in a folder that has the files which they name.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../e2e/support/kubectl.ts';
import { until } from '../../e2e/support/until.ts';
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

/** Runs each line unchanged, and throws unless it succeeds. `edit` is a script of sed. */
export async function paste({ cluster, directory }: Stage, lines: readonly string[], edit = '') {
  writeFileSync(join(directory, 'edit.sed'), edit);
  const env = { KUBECONFIG: cluster.api.kubeconfig, KUBE_EDITOR: 'sed -E -i -f edit.sed' };
  for (const line of lines) {
    const options = { cwd: directory, env, timeoutMs: COMMAND_TIMEOUT_MS };
    outputOf([line], await runCommand(['bash', '-eo', 'pipefail', '-c', line], options));
  }
}

/** The commands that a sentence has in backticks. */
export const quotedIn = (text: string): string[] =>
  Array.from(text.matchAll(/`([^`]+)`/g), ([, command = '']) => command);

export async function askWhy({ namespace }: Stage, about: string): Promise<Answer> {
  const all = JSON.parse(await namespace.ordinal('why', about, '--output=json')) as Explanation[];
  const reasons = all.flatMap(({ waits, members }) => [
    ...waits,
    ...members.flatMap((member) => member.waits),
  ]);
  const notes = all.flatMap((one) => one.notes ?? []);
  const lines = reasons.flatMap(({ reason, message, opens }) => [
    `${reason}: ${message}`,
    ...opens.flatMap(({ how, commands }) => [`  ${how}`, ...commands.map((one) => `    ${one}`)]),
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
