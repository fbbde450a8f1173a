// What `ordinal doctor` prints for a shell.
import { expect, test } from 'vitest';
import { runCommand } from '../support/kubectl.ts';
import { ordinal } from '../support/server.ts';

test('`doctor --apparmor` prints a valid shell script and exits', async () => {
  const script = await ordinal(['doctor', '--apparmor'], { timeoutMs: 20_000 });
  expect(script).toMatchObject({ code: 0, stderr: '' });
  expect(script.stdout).toContain('profile ordinal /usr/local/libexec/ordinal/{unshare,nsenter}');
  expect(await runCommand(['sh', '-n'], { stdin: script.stdout })).toMatchObject({ code: 0 });
});
