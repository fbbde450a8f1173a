// `ordinal doctor`: probes this machine's capabilities, and prints the consequences and remedies.
import { tmpdir } from 'node:os';
import { findEngine } from '../cluster/host/container/engine.ts';
import { doctorFindings } from '../cluster/host/machine/doctor-findings.ts';
import { readMachineFacts } from '../cluster/host/machine/machine-facts.ts';
import { processAbilities } from '../cluster/node/runtime/process/process-runtime.ts';
import type { RuntimeAbilities } from '../cluster/node/runtime/runtime.ts';
import { probeSandbox } from '../cluster/node/runtime/sandbox/probe-sandbox.ts';
import { OrdinalError } from '../core/base/errors.ts';
import { withLocalInvocation } from '../core/shell/command-writer.ts';
import { isInPath } from '../core/shell/is-in-path.ts';
import { KUBECTL_MISSING_HINT } from './without-kubectl.ts';

const WORDS: readonly [keyof Omit<RuntimeAbilities, 'notes'>, string][] = [
  ['podAddress', 'every pod has its own IP address'],
  ['hostname', 'every pod has its own hostname, /etc/hosts and /etc/resolv.conf'],
  ['mounts', 'volumes are mounted at their mount paths'],
  ['volumeSizes', 'volumes are limited to the size of their PVCs'],
  ['pidNamespace', 'containers have their own PID namespace'],
  ['runAsUser', 'runAsUser and fsGroup'],
  ['memoryLimit', 'memory limits'],
  ['cpuLimit', 'CPU limits'],
  ['terminal', 'terminals for exec -it'],
];

const SYSTEM = `Node.js ${process.versions.node} on ${process.platform}/${process.arch}`;

const kubectlLines = () => (isInPath('kubectl') ? [] : ['', ...KUBECTL_MISSING_HINT]);

export async function doctor(): Promise<void> {
  if (process.platform !== 'linux') return await withoutLinux();
  const sandbox = await probeSandbox({ scratchDir: tmpdir() });
  const usable = sandbox.refusal === undefined;
  const abilities = usable ? sandbox.runtime : processAbilities();
  const who = sandbox.rootless ? 'as a non-root user' : 'as root';
  const lines = [
    SYSTEM,
    usable
      ? `runtime: sandbox (Linux namespaces, ${who}, root view: ${sandbox.rootLevel})`
      : `runtime: process (plain processes), because ${sandbox.refusal}`,
    ...WORDS.map(([ability, text]) => `  ${abilities[ability] ? 'yes' : 'no '}  ${text}`),
    ...abilities.notes.map((note) => `note: ${note}`),
    ...doctorFindings(readMachineFacts(sandbox)).flatMap(({ problem, remedies }) => [
      '',
      `${problem}:`,
      ...remedies.map((remedy) => `  ${remedy}`),
    ]),
    ...kubectlLines(),
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}

/** On other systems than Linux, only the container engine matters. */
async function withoutLinux(): Promise<void> {
  const found = await findEngine().catch((error: unknown) => {
    if (error instanceof OrdinalError) return error;
    throw error;
  });
  const pods =
    found instanceof OrdinalError
      ? ['  no   pods', '', `${found.message}:`, `  ${found.action}`]
      : [`  yes  pods: \`ordinal up\` runs the cluster in a container of ${found.command}`];
  const lines = [
    SYSTEM,
    '  yes  a cluster without pods: `ordinal up --nodes 0`, and ordinalset/testing',
    '  yes  why, plan, backup, restore, controller and operators, for any cluster',
    ...pods,
    ...kubectlLines(),
  ];
  process.stdout.write(`${withLocalInvocation(lines.join('\n'))}\n`);
}
