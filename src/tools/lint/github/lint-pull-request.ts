// Lints the checkout of a GitHub workflow, and reports in annotations, a summary and one comment.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { RULE_TRAITS } from '../plan/rule-traits.ts';
import { failureMarkdown, lintMarkdown } from '../report/markdown.ts';
import type { LintReport } from '../report/report.ts';
import { lintText } from '../report/text.ts';
import { baseRevision, fetchHistory, type WorkflowEvent } from './base-revision.ts';
import { GitHubError, updateComment } from './pull-request-comment.ts';
import { annotationsOf, asPlainText, workflowCommand } from './workflow-commands.ts';

interface Step {
  readonly environment: NodeJS.ProcessEnv;
  /** The path of the `ordinal` program. */
  readonly ordinal: string;
  readonly print: (text: string) => void;
}

const VIEW = { folds: true };
const REPORT_BYTES_MAX = 256 * 1024 * 1024;

/** Returns the exit code of `ordinal lint`. */
export async function lintPullRequest(step: Step): Promise<number> {
  const { environment, print } = step;
  const { GITHUB_EVENT_PATH: eventFile, GITHUB_STEP_SUMMARY: summaryFile } = environment;
  const event: WorkflowEvent = eventFile ? JSON.parse(readFileSync(eventFile, 'utf8')) : {};
  const { code, report, messages } = runLint(step, event);
  print(asPlainText(`${messages}${report ? lintText(report, VIEW) : ''}`));
  const news = report && {
    ...report,
    findings: report.findings.filter(
      ({ severity, rule, unchanged }) =>
        severity === 'error' || !(unchanged || RULE_TRAITS[rule].isCommon),
    ),
  };
  print(news ? annotationsOf(news) : workflowCommand('error', messages.trim()));
  const text = report ? lintMarkdown(report, VIEW) : failureMarkdown(messages);
  if (summaryFile) appendFileSync(summaryFile, text);
  const creates = code !== 0 || (news?.findings.length ?? 0) > 0;
  if (event.pull_request && environment['INPUT_COMMENT'] !== 'false') {
    await comment(step, event.pull_request.number, { text, creates });
  }
  return code;
}

function runLint({ environment, ordinal }: Step, event: WorkflowEvent) {
  // The templates of a pull request must not see the token.
  const { INPUT_TOKEN: _token, ...env } = environment;
  const options = env['INPUT_OPTIONS']?.match(/\S+/g) ?? [];
  const namesInput = options.some((option) =>
    /^(--(since|chart|filename|kustomize)(=|$)|-[fk])/.test(option),
  );
  const base = namesInput ? undefined : baseRevision(event);
  const args = ['lint', ...(base ? ['--since', base] : []), '--output', 'json', ...options];
  const result = run([ordinal, ...args], env);
  const lacksHistory = result.report?.applications?.some(({ brokenBase }) => brokenBase);
  return base && lacksHistory && fetchHistory(base) ? run([ordinal, ...args], env) : result;
}

function run(args: readonly string[], env: NodeJS.ProcessEnv) {
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, {
    env,
    encoding: 'utf8',
    maxBuffer: REPORT_BYTES_MAX,
  });
  const messages = `${stderr}${error ? `${error.message}\n` : ''}`;
  try {
    return { code: status ?? 2, report: JSON.parse(stdout) as LintReport, messages };
  } catch {
    return { code: 2, messages: messages || 'ordinal lint printed no report.\n' };
  }
}

/**
 * Creates or updates the pull request comment. A failure to write it does not change the lint
 * result.
 */
async function comment(
  { environment, print }: Step,
  number: number,
  content: Parameters<typeof updateComment>[1],
): Promise<void> {
  const { GITHUB_API_URL: api, GITHUB_REPOSITORY: repository, INPUT_TOKEN: token } = environment;
  if (!api || !repository || !token) return;
  const names = ['GITHUB_WORKFLOW', 'GITHUB_JOB', 'INPUT_OPTIONS'].map((name) => environment[name]);
  const key = createHash('sha256').update(JSON.stringify(names)).digest('hex').slice(0, 12);
  try {
    await updateComment({ api, repository, number, token, key }, content);
  } catch (error) {
    const isRefused = error instanceof GitHubError && [403, 404].includes(error.status);
    const why = isRefused
      ? 'The token needs the permission pull-requests: write, which a pull request from a fork does not get.'
      : `${error instanceof Error ? error.message : String(error)}.`;
    const message = `The comment was not written. ${why} The report is in the summary of the job.`;
    print(content.creates ? workflowCommand('notice', message) : `${message}\n`);
  }
}
