import { expect, it } from 'vitest';
import { plainKubectl } from './plan/command.ts';
import { stepWriter } from './write-step.ts';

it('suggested kubectl and ordinal commands include the given --kubeconfig and --context', () => {
  const write = stepWriter({ kubeconfig: '/my clusters/a', context: 'b', output: 'json' });
  const step = {
    how: 'so:',
    commands: [
      plainKubectl('get', 'pv'),
      { ...plainKubectl('get', 'pod', 'web-$i'), ordinals: { first: 0, last: 1 } },
      { program: 'ordinal', args: ['mend', 'node/a'] } as const,
    ],
  };
  const cluster = "--kubeconfig '/my clusters/a' --context b";
  const [pv, loop, mend] = write(step).commands;
  expect(pv).toBe(`kubectl ${cluster} get pv`);
  expect(loop).toBe(`for i in $(seq 0 1); do kubectl ${cluster} get pod "web-$i"; done`);
  expect(mend).toMatch(new RegExp(` mend node/a ${cluster}$`));
});
