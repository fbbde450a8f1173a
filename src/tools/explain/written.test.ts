import { expect, it } from 'vitest';
import { plainKubectl, patchCommand } from './plan/command.ts';
import { commandText } from './written.ts';

const set = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'web', namespace: 's' },
};

it('printed commands quote only the arguments that a shell would interpret', () => {
  expect(commandText(patchCommand(set, { spec: { note: "it's" } }))).toBe(
    `kubectl patch statefulset/web -n s --type=merge -p '{"spec":{"note":"it'\\''s"}}'`,
  );
});

it('a command for several ordinals is printed as a shell loop', () => {
  const command = plainKubectl('patch', 'pvc', 'data-web-$i', '-p', '{"a":1}');
  expect(commandText({ ...command, ordinals: { first: 1, last: 3 } })).toBe(
    `for i in $(seq 1 3); do kubectl patch pvc "data-web-$i" -p '{"a":1}'; done`,
  );
});
