// `ordinal lint` without an input: the applications of the current git repository.
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { ProcessContextWithFolder } from '../../tools/lint/render/application-source.ts';
import type { LintReport } from '../../tools/lint/report/report.ts';
import { readRepository, renderRepository } from '../../tools/lint/repository/read-repository.ts';
import type { OptionsFile } from '../options-file.ts';
import type { RepositoryFlags } from '../repository-options.ts';
import { warn } from '../until-interrupted.ts';

export interface RepositoryInvocation {
  readonly flags: RepositoryFlags;
  readonly paths: readonly string[];
  readonly options: OptionsFile | undefined;
}

/** The most unread files to name in the warning, because a longer list would bury the report. */
const UNREAD_MAX = 5;

export async function lintRepository(
  { flags, paths, options }: RepositoryInvocation,
  tools: ProcessContextWithFolder,
): Promise<LintReport> {
  const cwd = process.cwd();
  // The rules load while git and kustomize run.
  const [repository, { lintApplications }] = await Promise.all([
    readRepository({ ...flags, cwd }, tools),
    import('../../tools/lint/lint-applications.ts'),
  ]);
  const { baseName, changedFiles } = repository;
  warn(
    terminalLine(
      changedFiles.length > 0
        ? `comparing the working tree with ${baseName}`
        : `${baseName === undefined ? 'there is no commit yet' : `the working tree is the same as ${baseName}`}, so no upgrade is examined`,
    ),
  );
  const { revisions, unread, unused } = await renderRepository(repository, { paths, cwd });
  if (unread.length > 0) {
    const rest = unread.length > UNREAD_MAX ? ` and ${unread.length - UNREAD_MAX} more` : '';
    const files = `${unread.slice(0, UNREAD_MAX).join(', ')}${rest}`;
    warn(terminalLine(`no application reads these changed files: ${files}`));
  }
  for (const folder of unused) {
    warn(terminalLine(`${folder} is left out, because nothing deploys it and it cannot be built`));
  }
  return lintApplications(revisions, { ...options, isNarrowed: paths.length > 0 });
}
