// Finds code that writes a command for a cluster by hand. Such a command lacks the user's context,
// and acts on the current one when it is pasted. src/core/base/pure/command.ts has the right way.
import { expect, test } from 'vitest';
import { commandLine, commandOf, quoted, type Command } from '../../src/core/base/pure/command.ts';
import { commandWriter } from '../../src/core/shell/command-writer.ts';
import { sourceFiles } from '../support/source-files.ts';

const KUBECTL_VERBS =
  'annotate|apply|auth|cordon|cp|create|debug|delete|describe|drain|edit|events|exec|expose|get|label|logs|patch|port-forward|replace|rollout|run|scale|set|taint|top|uncordon|wait';
const HELM_VERBS = 'get|history|install|list|rollback|status|uninstall|upgrade';
const ORDINAL_VERBS =
  'adopt|apply|audit|backup(?! (?:list|files|extract|release|prune))|break|delete|df|exec|expand|get|heal|link|move|plan|reassign|restore|rollout|scale|uninstall|watch|why';
/** What tells a command from its mere name: a variable, an object, a placeholder or a namespace. */
const OPERAND = String.raw`(?: [\w=,.-]+){0,3}? (?:\S*\$\{|[\w.]+/|[A-Z]{4,}\b|-[nAfl]\b|--all)`;

const BY_HAND = [
  new RegExp(`\\b(?:kubectl (?:${KUBECTL_VERBS})|helm (?:${HELM_VERBS}))${OPERAND}`),
  new RegExp(`(?<![\\w-])ordinal (?:${ORDINAL_VERBS})${OPERAND}`),
  /\bkubectl (delete|scale|patch|annotate|label|drain|exec|get) [\w']/,
  /\bkubectl ?(\$\{|-n |--context)|`(ordinal|helm) \$\{.*\.join\(/,
  /\['(kubectl|helm|ordinal)', .*\.join\(/,
  new RegExp(`\\bordinalCommand\\('(?:${ORDINAL_VERBS})'`),
];

const isByHand = (line: string) =>
  !/^\s*(\/\/|\/?\*)/.test(line) && BY_HAND.some((pattern) => pattern.test(line));

/** Help, and the output of commands for which the user has chosen no context. */
const WITHOUT_CONTEXT = [
  'src/core/base/error-codes.ts',
  'src/cmd/examples-in-help.ts',
  'src/cmd/other-words.ts',
  'src/cmd/controller/install.ts',
  'src/cmd/operator/operator-program.ts',
  'src/cmd/status/status-lines.ts',
  'src/cmd/up/announce.ts',
];

/** They write conditions and alerts. Operators have only the public API, which has no writer. */
const IN_CLUSTER =
  /^operators\/|^src\/operator\/(framework\/trim-command|integrations\/prometheus)/;

const found = sourceFiles()
  .filter(({ path, isTest }) => /^(src|operators)\//.test(path) && !isTest)
  .flatMap(({ path, lines }) => lines.filter(isByHand).map((line) => ({ path, line })));

test('no command for a cluster is written by hand', () => {
  const outside = found.filter(({ path }) => !IN_CLUSTER.test(path));
  expect(outside.filter(({ path }) => !WITHOUT_CONTEXT.includes(path))).toEqual([]);
});

test('the commands in conditions and alerts name their namespace', () => {
  const inside = found.filter(({ path }) => IN_CLUSTER.test(path));
  // The writer recognizes the kubectl command at the end of a condition by this beginning.
  expect(inside.filter(({ line }) => !/kubectl (\w+ )?-n |ordinal .* -n /.test(line))).toEqual([]);
});

test.each([
  'const action = `run \\`kubectl delete pvc ${name} --wait=false\\``;',
  "const action = 'run kubectl delete pvc ' + name;",
  "const again = `ordinal ${args.map(shellWord).join(' ')}`;",
  'const list = `ordinal rollout history ${label}`;',
  "const action = 'name it: ordinal restore SOURCE sts/web';",
  'const action = `run helm uninstall ${release}`;',
  "return ['kubectl', ...args].join(' ');",
  "return ordinalCommand('heal', target);",
])('the check finds %s', (line) => {
  expect(isByHand(line)).toBe(true);
});

/** The arguments of each call, with `x` for every expression. */
function commandsIn(text: string): Command[] {
  const calls = text.matchAll(/\b(?:quotedCommand|commandOf)\(\s*'(kubectl|ordinal|helm)',/g);
  return Array.from(calls, ({ 0: start, 1: program, index }) => {
    const args = [''];
    let depth = 0;
    for (const [token] of text.slice(index + start.length).matchAll(/'[^']*'|`[^`]*`|[^]/g)) {
      if ('([{'.includes(token)) depth++;
      if (')]}'.includes(token) && depth-- === 0) break;
      if (token === ',' && depth === 0) args.push('');
      else args[args.length - 1] += token.trim();
    }
    const wordOf = (arg: string) =>
      /^['`]/.test(arg) ? arg.slice(1, -1).replaceAll(/\$\{[^}]*\}/g, 'x') : 'x';
    // A spread may hold the rest of any command, so those calls cannot be judged.
    const isKnown = !args.some((arg) => arg.startsWith('...')) && args[0]?.startsWith("'");
    const words = isKnown ? args.filter(Boolean).map(wordOf) : [];
    return commandOf(program as Command['program'], ...words);
  }).filter(({ args }) => args.length > 0);
}

function losesContext(command: Command): boolean {
  const write = commandWriter({ context: 'chosen', output: 'json' });
  const keeps = (text: string) => text.includes('chosen');
  return keeps(write.command(command)) && !keeps(write.message(quoted(command)));
}

test('no command loses the context when it is printed inside a message', () => {
  const all = sourceFiles()
    .filter(({ path, isTest }) => path.startsWith('src/') && !isTest)
    .flatMap(({ text }) => commandsIn(text));
  expect(all.length).toBeGreaterThan(40);
  expect(all.filter(losesContext).map(commandLine)).toEqual([]);
});

test('the check finds a command that the writer takes for a mere name', () => {
  expect(commandsIn("quotedCommand('kubectl', 'delete', f(a, b))").map(losesContext)).toEqual([
    true,
  ]);
});
