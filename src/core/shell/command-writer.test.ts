import { afterEach, expect, test, vi } from 'vitest';
import { commandLines, commandOf, quoted, type Command } from '../base/pure/command.ts';
import { commandWriter } from './command-writer.ts';
import { ordinalCommand } from './printed-commands.ts';

afterEach(() => void vi.unstubAllEnvs());

const write = commandWriter({ context: 'b', namespace: 'shop', output: 'json' });
const short = (text: string) => text.replaceAll(ordinalCommand(), 'ordinal');

test.each([
  [
    'run `kubectl scale sts/db -n a && ordinal restore x sts/db -n a`.',
    'run `kubectl --context b scale sts/db -n a && ordinal restore x sts/db -n a --context b`.',
  ],
  ['run `helm rollback db 1 -n a`', 'run `helm rollback db 1 -n a --kube-context b`'],
  ['run `kubectl drain node-1`', 'run `kubectl --context b drain node-1`'],
  ['run `kubectl delete pv/x`', 'run `kubectl --context b delete pv/x`'],
  ['run `ordinal uninstall --crds`', 'run `ordinal uninstall --crds --context b`'],
  ['run `helm uninstall db`', 'run `helm uninstall db --kube-context b`'],
  ['see `ordinal why`', 'see `ordinal why -n shop --context b`'],
  ['run\n  kubectl delete node a\nthen', 'run\n  kubectl --context b delete node a\nthen'],
  [
    'Recreate it: `kubectl -n a get secret s | base64 -d | kubectl -n a create -f -`',
    'Recreate it: `kubectl --context b -n a get secret s | base64 -d | kubectl --context b -n a create -f -`',
  ],
])('the commands of a message get the context once: %j', (given, written) => {
  expect(short(write.message(given))).toBe(written);
  expect(short(write.message(written))).toBe(written);
});

test.each([
  '`helm uninstall` deletes it, and `ordinal restore --in-place` does not',
  'see `ordinal backup list SOURCE` or `ordinal doctor`',
  'run `kubectl delete pvc a -n a --context other`',
  'the hook failed: kubectl get pods was refused',
])('a message is left as it is: %s', (text) => {
  expect(short(write.message(text))).toBe(text);
});

test.each(["it's", '', 'a && kubectl get b', '`kubectl get pv`', '$(id)\n  b', '--context', '|'])(
  'the argument %j passes through a message unchanged',
  (word) => {
    const command = commandOf('kubectl', 'exec', 'db-0', '--', 'echo', word);
    const line = write.command(command);
    expect(line).toMatch(/^kubectl --context b exec/);
    expect(write.message(`it's ${quoted(command)}, isn't it`)).toBe(`it's \`${line}\`, isn't it`);
    expect(write.message(`run${commandLines([command])}`)).toBe(`run\n  ${line}`);
  },
);

test('the content of a kubeconfig is never printed', () => {
  const { command } = commandWriter({ kubeconfig: '{"users":[]}' });
  expect(command(commandOf('helm', 'list'))).toBe('helm list --kubeconfig KUBECONFIG');
});

function withoutKubectl(command: Command, output = 'text') {
  vi.stubEnv('PATH', '');
  return short(commandWriter({ context: 'b', output }).command(command));
}

test.each([
  ['delete sts/db -n a --cascade=orphan', 'ordinal'],
  ['delete pod/db-0 --force', 'kubectl'],
  ['get pods -o yaml', 'ordinal'],
  ['get pods -o jsonpath=x', 'kubectl'],
  ['scale sts/db --replicas 2', 'ordinal'],
  ['logs pod/db-0 -c main --previous', 'ordinal'],
  ['logs job/backup', 'kubectl'],
  ['apply -f db.yaml -n a', 'ordinal'],
  ['apply -k db', 'kubectl'],
  ['rollout undo statefulset/db', 'ordinal'],
  ['rollout undo deployment/api', 'kubectl'],
  ['patch sts/db -p x', 'kubectl'],
])('without kubectl, `kubectl %s` is printed for %s, except in JSON', (words, program) => {
  const command = commandOf('kubectl', ...words.split(' '));
  const asGiven = `kubectl --context b ${words}`;
  expect(withoutKubectl(command)).toBe(
    program === 'kubectl' ? asGiven : `ordinal ${words} --context b`,
  );
  expect(withoutKubectl(command, 'json')).toBe(asGiven);
});

test("the context comes before the pod's command, and is inside a loop", () => {
  const command = commandOf('kubectl', 'exec', 'db-$i', '--', 'ls', '-R');
  expect(withoutKubectl({ ...command, ordinals: { first: 0, last: 1 } })).toBe(
    'for i in $(seq 0 1); do ordinal exec "db-$i" --context b -- ls -R; done',
  );
});

test('without kubectl, a command that has a manifest is printed as an apply', () => {
  const command = { ...commandOf('kubectl', 'create', 'ns', 'a'), manifest: { kind: "it's" } };
  expect(withoutKubectl(command)).toBe(
    `echo '{"kind":"it'\\''s"}' | ordinal apply -f - --context b`,
  );
  expect(withoutKubectl(command, 'json')).toBe('kubectl --context b create ns a');
});

test('a context that is named ordinal stays, and only marked commands become the program', () => {
  vi.stubEnv('PATH', '/nowhere');
  const { remedy } = commandWriter({ context: 'ordinal', output: 'json' });
  const deletion = quoted(commandOf('kubectl', 'delete', 'pvc', 'data', '-n', 'a'));
  const written = remedy(`run ${deletion} and \`ordinal doctor\`, or let the highest ordinal run`);
  expect(written).toBe(
    `run \`kubectl --context ordinal delete pvc data -n a\` and \`${ordinalCommand('doctor')}\`, or let the highest ordinal run`,
  );
  expect(ordinalCommand()).not.toBe('ordinal');
  expect(remedy(written)).toBe(written);
});
