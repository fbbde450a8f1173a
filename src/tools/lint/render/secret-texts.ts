// Finds the passwords, tokens and keys among the values of a chart, so that reports can hide them.
import { splitDocuments } from '../../../core/api/meta/yaml-documents.ts';
import { readUserFile, readYamlMapping } from '../../../core/user-files/user-file.ts';
import { canBeHidden, secretsInValues } from '../../catalog/plan/hide-secrets.ts';
import type { ApplicationSource } from './application-source.ts';
import { isUrl, valuesFile } from './values-files.ts';

/**
 * Returns the secrets among a chart's values, the longest first, which is the order in which to
 * replace them.
 */
export function secretTextsOf(source: ApplicationSource): string[] {
  if (source.kind !== 'chart') return [];
  const inFiles = source.values
    .filter((path) => !isUrl(path))
    .map(valuesFile)
    .flatMap((file) =>
      splitDocuments(readUserFile(file)).flatMap((document) =>
        secretsInValues(readYamlMapping(file, document)),
      ),
    );
  const settings = [...source.set, ...(source.setString ?? [])];
  return [...new Set([...inFiles, ...secretsInSettings(settings)])]
    .filter(canBeHidden)
    .toSorted((left, right) => right.length - left.length);
}

export const hasSecretSetting = (set: readonly string[]) => secretsInSettings(set).length > 0;

const secretsInSettings = (set: readonly string[]) =>
  settingsIn(set).flatMap(({ path, texts }) => secretsInValues(texts, path));

/** Reads the syntax of `--set`: `a.b=1,c[0].d=2,e={3,4}`, where a backslash escapes. */
export function settingsIn(set: readonly string[]): { path: string[]; texts: string[] }[] {
  const settings = new Map(
    set.flatMap((text) =>
      Array.from(
        text.matchAll(/([^=,]+)=(\{[^}]*\}|(?:\\.|[^,\\])*)/gs),
        ([, key = '', value = '']) => [key, value] as const,
      ),
    ),
  );
  return [...settings].map(([key, value]) => {
    const variable = key.endsWith('.value') ? settings.get(key.replace(/value$/, 'name')) : '';
    const path = [...key.split(/[.[\]]+/), variable ?? ''];
    const items = value.startsWith('{') ? value.slice(1, -1).split(',') : [value];
    // Return both the escaped and the unescaped form. The escaped one appears wherever a report
    // quotes the command.
    return { path, texts: [...items, ...items.map((item) => item.replaceAll(/\\(.)/gs, '$1'))] };
  });
}
