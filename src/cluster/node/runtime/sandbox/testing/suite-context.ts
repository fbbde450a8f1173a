// What the parts of the sandbox suite share.
import type { CommandRunner } from '../../command-runner.ts';
import type { ContainerConfig, ContainerRuntime, PodSandbox } from '../../runtime.ts';
import { runToEnd, shellContainer, type RuntimeHarness } from '../../testing/runtime-test-kit.ts';
import type { SandboxAbilities } from '../probe-sandbox.ts';

export interface SandboxHarness extends RuntimeHarness {
  readonly abilities: SandboxAbilities;
  readonly runner: CommandRunner;
  create(overrides?: Partial<SandboxAbilities>): ContainerRuntime;
}

/** What the tests of the suite share. */
export interface SandboxTestContext {
  harness: SandboxHarness;
  runtime: ContainerRuntime;
  pod: PodSandbox;
}

/** Runs `script` in a container of the pod; its output, with errors after it. */
export async function scriptOutput(
  { runtime, pod, harness }: SandboxTestContext,
  script: string,
  overrides: Partial<ContainerConfig> = {},
): Promise<string> {
  const config = shellContainer(harness.dir, script, overrides);
  const { stdout, stderr } = await runToEnd(runtime, pod, config);
  return stdout + stderr;
}
