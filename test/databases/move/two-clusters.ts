// Two embedded clusters that are not linked, and a user who has both as contexts of one kubeconfig.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import { runCommand } from '../../e2e/support/kubectl.ts';
import { ordinalWords, TestServer } from '../../e2e/support/server.ts';

const COMMAND_MS_MAX = 900_000;

export function useTwoClusters() {
  const old = new TestServer('--detach', '--name', 'old');
  const two = new TestServer('--detach', '--name', 'two', '--pod-network', '10.245.0.0/16');
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-two-clusters-'));
  const kubeconfig = join(folder, 'kubeconfig');
  const env = { HOME: folder, KUBECONFIG: kubeconfig };

  beforeAll(async () => {
    await Promise.all([old.start(), two.start()]);
    const both = { KUBECONFIG: [old, two].map(({ ready }) => ready.kubeconfig).join(delimiter) };
    const merged = await old.run(['config', 'view', '--flatten'], { env: both });
    writeFileSync(kubeconfig, merged.stdout);
  });
  afterAll(async () => {
    await Promise.all([old.dispose(), two.dispose()]);
    rmSync(folder, { recursive: true });
  });

  /** Runs lines in a shell whose current context is `old`, up to the first that fails. */
  const run = (lines: string) => {
    const script = `ordinal() { ${ordinalWords.map((word) => `'${word}'`).join(' ')} "$@"; }\n${lines}`;
    return runCommand(['bash', '-eo', 'pipefail', '-c', script], {
      env,
      timeoutMs: COMMAND_MS_MAX,
    });
  };
  const exiting = (code: number) => async (lines: string) => {
    const result = await run(lines);
    const output = result.stdout + result.stderr;
    expect(result.code, `${lines}\n${output}`).toBe(code);
    return output;
  };
  return { old, two, folder, succeeds: exiting(0), fails: exiting(1) };
}

/** The commands that a message has on lines of their own. */
export const commandsIn = (output: string) =>
  output.split('\n').filter((line) => /^ {2}(kubectl|helm) /.test(line));
