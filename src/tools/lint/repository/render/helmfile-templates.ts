// Uses helmfile to evaluate templates. helmfile has no option to disable hooks, `ref+` values or
// paths outside the repository, so it never gets one of the repository's state files. It gets only
// single templates whose functions we have checked, and returns their results encoded.
import { chmodSync, writeFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { join, posix } from 'node:path';
import type { JsonObject } from '../../../../core/api/meta/object.ts';
import { errorMessage } from '../../../../core/base/errors.ts';
import { runTool } from '../../../../core/shell/run-tool.ts';
import { inputError } from '../../render/application-source.ts';
import { digestOf, jsonText } from '../fields.ts';
import { pathFrom } from '../git/file-tree.ts';
import type { Revision } from '../revision.ts';
import { placeholderFor } from '../unknown-values.ts';
import {
  execNotAllowedError,
  programEnvironment,
  computeOnce,
  writeFolder,
  type Workspace,
} from '../workspace.ts';
import { mapActions, mapCode } from './go-templates.ts';

export interface HelmfileTemplate {
  readonly text: string;
  /** Relative paths in it start at the folder of this file. */
  readonly file: string;
  readonly context: JsonObject;
}

const HELMFILE_SECONDS_MAX = 60;
/**
 * The maximum number of files that a template may read in turn. One that reads more is assumed to
 * be in an endless loop.
 */
const READS_MAX = 20;
const FORBIDDEN = /(?<![\w.$])(exec|envExec|tpl|readDir\w*|isFile|isDir|getHostByName)\b/;

const encoded = (text: string) => `(b64dec "${Buffer.from(text).toString('base64')}")`;

/** Evaluates the templates that are asked for in the same turn of the event loop with one run. */
export async function evaluateHelmfileTemplate(template: HelmfileTemplate, revision: Revision) {
  const { tree, workspace } = revision;
  if (!template.text.includes('{{')) return template.text;
  const folder = posix.dirname(template.file);
  const text = helpersFor(template, revision) + template.text;
  if (workspace.allowExec) return (await run([{ ...template, text }], revision))[0] ?? '';
  const safe = checked(text, { file: template.file, revision, depth: 0 });
  const files: Record<string, string> = {};
  for (;;) {
    try {
      return await batched({ ...template, text: readerOf(files, safe) + safe }, revision);
    } catch (error) {
      const wanted = /READ<([\w+/=]*)>/.exec(errorMessage(error))?.[1];
      if (wanted === undefined || Object.keys(files).length > READS_MAX) throw error;
      const path = Buffer.from(wanted, 'base64').toString();
      files[path] = tree.text(pathFrom(folder, path));
    }
  }
}

/** helmfile loads the files `_*.tpl` beside a template. */
function helpersFor({ text, file }: HelmfileTemplate, { tree }: Revision): string {
  if (!/\b(include|template) +"/.test(text)) return '';
  const files = tree.list(posix.dirname(file)).filter((path) => /(^|\/)_[^/]*\.tpl$/.test(path));
  return files.map((one) => `${tree.text(one)}\n`).join('');
}

/**
 * Defines the template that replaces `readFile`. If a file is not in `files`, the template fails
 * with the name of that file.
 */
const readerOf = (files: Readonly<Record<string, string>>, template: string) =>
  template.includes('include "read"')
    ? `{{ define "read" }}{{ $all := fromYaml ${encoded(jsonText(files))} }}{{ if hasKey $all . }}` +
      '{{ index $all . }}{{ else }}{{ fail (printf "READ<%s>" (b64enc .)) }}{{ end }}{{ end }}'
    : '';

function checked(text: string, place: { file: string; revision: Revision; depth: number }): string {
  const { file, revision, depth } = place;
  const { tree, workspace } = revision;
  const pathOf = (path: string) => pathFrom(posix.dirname(file), path);
  const unknown = (name: string) => placeholderFor(name, name, workspace);
  const CALL =
    /tpl +\( *readFile +"([^"\\]+)" *\)|(isFile|isDir|requiredEnv) +"([^"\\]+)"|"(?:\\.|[^"\\])*"|`[^`]*`|'(?:\\.|[^'\\])*'/gs;
  return mapActions(text, (action) => {
    const inlined: string[] = [];
    const withLiterals = action.replaceAll(
      CALL,
      (all, included?: string, call?: string, name = '') => {
        if (call === 'requiredEnv') return `"${unknown(`the environment variable ${name}`)}"`;
        if (call !== undefined)
          return `${tree[call === 'isDir' ? 'isFolder' : 'isFile'](pathOf(name as string))}`;
        if (included === undefined || depth > READS_MAX) return all;
        inlined.push(checked(tree.text(pathOf(included)), { ...place, depth: depth + 1 }));
        return `\0${inlined.length - 1}\0`;
      },
    );
    return mapCode(withLiterals, (code) => {
      const forbidden = FORBIDDEN.exec(code)?.[1];
      if (forbidden !== undefined)
        throw execNotAllowedError(`${file} calls the function ${forbidden}`);
      return code
        .replaceAll(/(?<![\w.$])readFile\b/g, 'include "read"')
        .replaceAll(/(?<![\w.$])expandSecretRefs\b/g, 'deepCopy')
        .replaceAll(
          /(?<![\w.$])fetchSecretValue\b/g,
          () => `printf "${unknown(`a secret in ${file}`)}%.0s"`,
        )
        .split('\0')
        .map((part, index) =>
          index % 2 === 0 ? part : `tpl ${encoded(inlined[Number(part)] ?? '')}`,
        )
        .join('');
    });
  });
}

interface Batch {
  readonly templates: HelmfileTemplate[];
  readonly results: Promise<string[] | undefined>;
}

const BATCHES = new WeakMap<Workspace, Batch>();

function batched(template: HelmfileTemplate, revision: Revision): Promise<string> {
  const { workspace } = revision;
  return computeOnce(workspace, `helmfile ${digestOf(jsonText(template))}`, async () => {
    const batch = BATCHES.get(workspace) ?? newBatch(revision);
    const index = batch.templates.push(template) - 1;
    // After a failure, each template runs alone, which shows which one failed.
    const result = (await batch.results)?.[index];
    return result ?? (await inTurn(workspace, () => run([template], revision)))[0] ?? '';
  });
}

function newBatch(revision: Revision): Batch {
  const templates: HelmfileTemplate[] = [];
  const results = new Promise((resolve) => setImmediate(resolve))
    .then(() =>
      inTurn(revision.workspace, async () => {
        BATCHES.delete(revision.workspace);
        return templates.length > 1 ? await run(templates, revision) : undefined;
      }),
    )
    .catch(() => undefined);
  BATCHES.set(revision.workspace, { templates, results });
  return { templates, results };
}

/** One run at a time, because each takes 100 MB. */
function inTurn<T>(workspace: Workspace, work: () => Promise<T>): Promise<T> {
  const queue = computeOnce(workspace, 'helmfile', () => ({
    last: Promise.resolve<unknown>(undefined),
  }));
  const result = queue.last.then(work);
  queue.last = result.catch(() => undefined);
  return result;
}

/**
 * Copies the whole revision into a folder, because a command that a template runs may need any
 * file.
 */
function copyOf({ tree, workspace }: Revision): string {
  const files = [...tree.entries.keys()].filter((file) => tree.isFile(file));
  return computeOnce(
    workspace,
    `copy ${digestOf(files.map((file) => file + tree.idOf(file)).join())}`,
    () => {
      const folder = writeFolder(new Map(files.map((file) => [file, tree.read(file)])), workspace);
      for (const file of files) chmodSync(join(folder, file), 0o700);
      return folder;
    },
  );
}

async function run(templates: readonly HelmfileTemplate[], revision: Revision): Promise<string[]> {
  const { workspace } = revision;
  const file = templates[0]?.file ?? '';
  const labels = templates.map(({ text, context }, index) => {
    const call = `tpl ${encoded(text)} (fromYaml ${encoded(jsonText(context))})`;
    return `    t${index}: "R{{ ${call} | b64enc }}"\n`;
  });
  const state = `releases:\n- name: results\n  chart: none/none\n  labels:\n${labels.join('')}`;
  const folder = workspace.allowExec
    ? join(copyOf(revision), posix.dirname(file))
    : writeFolder(new Map(), workspace);
  const path = join(folder, `${digestOf(state)}.yaml.gotmpl`);
  writeFileSync(path, state);
  const environment = {
    ...(workspace.allowExec
      ? workspace.environment
      : { ...programEnvironment(workspace), HELMFILE_DISABLE_INSECURE_FEATURES: 'true' }),
    HELMFILE_UPGRADE_NOTICE_DISABLED: 'true',
    KUBECONFIG: devNull,
  };
  const args = [
    'helmfile',
    '--file',
    path,
    '--environment=default',
    'list',
    '--skip-charts',
    '--output=json',
  ];
  const deadline = AbortSignal.timeout(HELMFILE_SECONDS_MAX * 1000);
  const signal = AbortSignal.any([workspace.signal, deadline]);
  const outcome = await runTool(args, { environment, signal }).catch((error: unknown) => {
    if (!deadline.aborted) throw error;
    throw inputError(`helmfile did not render ${file} within ${HELMFILE_SECONDS_MAX} seconds`);
  });
  if (!outcome)
    throw inputError(`the templates of ${file} need helmfile, which is not on the PATH`);
  if (outcome.exitCode !== 0) {
    const problem = outcome.stderr
      .replace(/^.*error calling (tpl|include): /s, '')
      .replaceAll('stringTemplate', file);
    throw inputError(`helmfile cannot render ${file}: ${problem}`);
  }
  const results = new Map(
    Array.from(outcome.stdout.matchAll(/\bt(\d+):R([\w+/=]*)/g), ([, n, text]) => [n, text]),
  );
  return templates.map((_, index) => {
    const result = results.get(`${index}`);
    if (result === undefined) throw inputError(`helmfile has printed no result for ${file}`);
    return Buffer.from(result, 'base64').toString();
  });
}
