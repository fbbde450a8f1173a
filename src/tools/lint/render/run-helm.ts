// Runs helm for work that must not reach a cluster of the user.
import { devNull } from 'node:os';
import { runTool, type ToolOutcome } from '../../../core/shell/run-tool.ts';
import {
  HelmMissing,
  inputError,
  type ChartSource,
  type ProcessContext,
} from './application-source.ts';

/** Enough to download a large index and a chart over a slow connection. */
const HELM_MINUTES_MAX = 5;
const LEADS_TO_A_CLUSTER = /^(HELM_(KUBE|NAMESPACE|DRIVER)|KUBERNETES_)/;

export async function runHelm(
  args: readonly string[],
  tools: ProcessContext,
  { cwd, variables }: { cwd?: string; variables?: Readonly<Record<string, string>> } = {},
): Promise<ToolOutcome> {
  const own = Object.entries(tools.environment).filter(([name]) => !LEADS_TO_A_CLUSTER.test(name));
  const environment = { ...Object.fromEntries(own), KUBECONFIG: devNull, ...variables };
  const deadline = AbortSignal.timeout(HELM_MINUTES_MAX * 60_000);
  const signal = AbortSignal.any([tools.signal, deadline]);
  const outcome = await runTool(['helm', ...args], { environment, signal, cwd }).catch(
    (error: unknown) => {
      if (!deadline.aborted) throw error;
      throw inputError(`helm ${args[0]} did not finish within ${HELM_MINUTES_MAX} minutes`);
    },
  );
  if (!outcome) throw new HelmMissing();
  return outcome;
}

/**
 * Runs helm, and retries with `--plain-http` if a registry on this machine has no TLS. By default,
 * helm requires TLS for every registry.
 */
export async function runHelmWithRegistry(
  [...args]: readonly string[],
  tools: ProcessContext,
): Promise<ToolOutcome & { usesPlainHttp?: true }> {
  const outcome = await runHelm(args, tools);
  const isLocalAndPlain =
    /"https:\/\/(localhost|127(\.\d+){3}|\[::1\])[:/][^"]*": .*HTTP response to HTTPS client/;
  if (outcome.exitCode === 0 || !isLocalAndPlain.test(outcome.stderr)) return outcome;
  args.splice(args.indexOf('--'), 0, '--plain-http');
  return { ...(await runHelm(args, tools)), usesPlainHttp: true };
}

/** The end of a `helm template`, `install` or `upgrade` command. */
export function chartArguments(source: ChartSource): string[] {
  const { chart, release, namespace, values, set, setString = [], setFile = [] } = source;
  return [
    `--namespace=${namespace}`,
    ...values.map((file) => `--values=${csvField(file)}`),
    ...set.map((setting) => `--set=${setting}`),
    ...setString.map((setting) => `--set-string=${setting}`),
    ...setFile.map((setting) => `--set-file=${setting}`),
    '--',
    release,
    chart,
  ];
}

/** helm splits `--values` at commas, as a line of CSV. */
export const csvField = (text: string) =>
  /[,"]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;

/** The error that helm printed, without its warnings and its advice about its own flags. */
export function helmProblem({ stderr, exitCode }: ToolOutcome): string {
  const start = stderr.search(/^Error: /m);
  const problem = start < 0 ? stderr : stderr.slice(start + 'Error: '.length);
  return (
    problem
      .replace(/^(INSTALLATION|UPGRADE) FAILED: /, '')
      .replace(/\s*Use --debug flag.*/s, '')
      .trim() || `exit code ${exitCode}`
  );
}
