// Finds out which value of a chart sets a key of a Secret, by rendering it with marked values.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isJsonObject, nameOf, namespaceOf, type Json } from '../../../core/api/meta/object.ts';
import { parseYaml } from '../../../core/api/meta/parse-yaml.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { isSecretPath } from '../../catalog/plan/secret-names.ts';
import { valuesOf } from '../plan/credentials.ts';
import type { ChartSource, ProcessContext } from './application-source.ts';
import { renderSource } from './render-source.ts';
import { runHelm } from './run-helm.ts';

/**
 * Matches the values that are not replaced by a marker, because a marker in place of a switch or a
 * certificate would break the chart.
 */
const NOT_MARKED = /(^|\.)(use|create|enable|allow)[A-Z]\w*$|tls/i;
/** Each attempt runs helm once. */
const SINGLE_ATTEMPTS_MAX = 8;

/** By `NAMESPACE/SECRET/KEY`. Keys that no value sets are missing. */
export async function valuePathsOf(source: ChartSource, tools: ProcessContext) {
  const candidates = await candidatesOf(source.chart, tools);
  const together = await pathsAmong(candidates, source, tools);
  if (together.size > 0 || candidates.length < 2) return together;
  // Try the candidates one at a time, because one of the marked values may have broken the chart or
  // disabled its Secret.
  const attempts = candidates.slice(0, SINGLE_ATTEMPTS_MAX);
  const found = await Promise.all(attempts.map((path) => pathsAmong([path], source, tools)));
  return new Map(found.flatMap((paths) => [...paths]));
}

async function pathsAmong(
  candidates: readonly string[],
  source: ChartSource,
  tools: ProcessContext,
) {
  const paths = new Map<string, string[]>();
  if (candidates.length === 0) return paths;
  const markOf = (index: number) => `OrdinalMark${String(index).padStart(21, '0')}`;
  const setString = [
    ...(source.setString ?? []),
    ...candidates.map((path, index) => `${path}=${markOf(index)}`),
  ];
  const objects = await renderSource({ ...source, setString }, tools).catch((error: unknown) => {
    if (error instanceof OrdinalError) return [];
    throw error;
  });
  const marked = new Map(candidates.map((path, index) => [btoa(markOf(index)), path.split('.')]));
  for (const secret of objects.filter(({ kind }) => kind === 'Secret')) {
    for (const [key, value] of valuesOf(secret)) {
      const path = marked.get(value);
      if (path) paths.set(`${namespaceOf(secret)}/${nameOf(secret)}/${key}`, path);
    }
  }
  return paths;
}

async function candidatesOf(chart: string, tools: ProcessContext): Promise<string[]> {
  const isFolder = statSync(chart).isDirectory();
  const paths = isFolder
    ? candidatesInFolder(chart)
    : pathsIn((await runHelm(['show', 'values', '--', chart], tools)).stdout).texts;
  const likely = [...new Set(paths)].filter(
    (path) => /^[\w.-]+$/.test(path) && isSecretPath(path.split('.')) && !NOT_MARKED.test(path),
  );
  return likely.filter((path) => !likely.some((other) => other.startsWith(`${path}.`)));
}

/** Passwords are often commented out in values.yaml, so the templates are searched too. */
function candidatesInFolder(chart: string): string[] {
  const files = readdirSync(chart, { recursive: true, encoding: 'utf8' })
    .filter((file) => file === 'values.yaml' || /^templates[\\/].*\.(ya?ml|tpl)$/.test(file))
    .map((file) => ({ name: basename(file), text: readFileSync(join(chart, file), 'utf8') }));
  const { texts, others } = pathsIn(files.find(({ name }) => name === 'values.yaml')?.text ?? '');
  const mentioned = files.flatMap(({ text }) =>
    Array.from(text.matchAll(/\.Values\.([\w.]+)/g), ([, path = '']) => path),
  );
  return [...texts, ...mentioned.filter((path) => !others.has(path))];
}

/** The paths of the values that are texts or null, and those of all other values. */
function pathsIn(yaml: string) {
  const texts = new Array<string>();
  const others = new Set<string>();
  const visit = (value: Json | undefined, path: string) => {
    if (value === null || typeof value === 'string') texts.push(path);
    else others.add(path);
    for (const [name, member] of Object.entries(isJsonObject(value) ? value : {})) {
      visit(member, path === '' ? name : `${path}.${name}`);
    }
  };
  try {
    visit(parseYaml(yaml).value, '');
  } catch {
    // Parse errors are ignored, because helm accepts files that our parser does not. The templates
    // still provide candidates.
  }
  return { texts, others };
}
