// The values of a HelmRelease, from `valuesFrom` and `values`.
import {
  isJsonObject,
  type JsonObject,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import type { UnknownValue, ValuesSource } from '../../plan/repository/rendered-application.ts';
import { buildError } from '../../render/application-source.ts';
import type { RenderScope } from '../application.ts';
import { jsonValueAt, mappingAt, mappingsAt, mergeHelmValues, textAt } from '../fields.ts';
import { readMapping } from '../render/assemble-chart.ts';
import {
  dataOf,
  isSopsEncrypted,
  placeholderFor,
  valuesSourceOf,
  withoutCiphertext,
} from '../unknown-values.ts';
import { referenceOf } from './flux-source.ts';

/** An argument of `--set` or `--set-string`. */
interface Setting {
  readonly text: string;
  readonly isString: boolean;
  readonly isKeptIn: (values: JsonObject) => boolean;
}

export async function valuesOf(declaration: KubernetesObject, scope: RenderScope) {
  const settings = new Array<Setting>();
  const unknown = new Array<UnknownValue>();
  const sources: ValuesSource[] = [];
  const given = mappingAt(declaration, 'spec', 'values');
  const inline = structuredClone(given);
  let values: JsonObject = {};
  for (const entry of mappingsAt(declaration, 'spec', 'valuesFrom')) {
    const reference = referenceOf(entry, declaration);
    const key = textAt(entry, 'valuesKey') ?? 'values.yaml';
    const path = textAt(entry, 'targetPath');
    const where = `${reference.kind.toLowerCase()}/${reference.name}`;
    const source = await scope.find(reference);
    const text = source && dataOf(source).get(key);
    const isOptional = jsonValueAt(entry, 'optional') === true;
    if (text === undefined && isOptional && (source || reference.kind === 'ConfigMap')) continue;
    if (source && text === undefined) throw buildError(`${where} has no key ${key}`);
    if (path !== undefined) {
      const value =
        text ?? placeholderFor(`${key} in ${where}`, `${where} ${key}`, scope.workspace);
      // As in Flux, the merge shares the mappings that only `inline` has, instead of copying them.
      // Only inside those can a `targetPath` setting override inline values.
      values = mergeHelmValues(values, inline);
      const isKeptIn = mark(values, path, `the value of targetPath ${settings.length}`);
      settings.push({ ...settingOf(path, value, entry['literal'] === true), isKeptIn });
      sources.push({ ...valuesSourceOf(where, [path, value]), isExternal: !source });
    } else if (text === undefined || /^unknown-\w+$/.test(text)) {
      unknown.push({ name: `the values in ${where}` });
      sources.push({ name: where, placeholders: [text ?? where], isExternal: !source });
    } else {
      const layer = readMapping(`${key} of ${where}`, text);
      const plain = isSopsEncrypted(layer)
        ? withoutCiphertext(layer, where, scope.workspace)
        : layer;
      values = mergeHelmValues(values, plain);
      sources.push(valuesSourceOf(where, plain));
    }
  }
  sources.push(valuesSourceOf('spec.values', given));
  values = mergeHelmValues(values, inline);
  const kept = settings.filter(({ isKeptIn }) => isKeptIn(values));
  const texts = (isString: boolean) =>
    kept.filter((setting) => setting.isString === isString).map(({ text }) => text);
  return { values, set: texts(false), setString: texts(true), unknown, sources };
}

/**
 * Converts a value with a `targetPath` into a `--set` argument. Unless `isLiteral` is set, commas,
 * braces and backslashes keep their special meaning.
 */
function settingOf(path: string, value: string, isLiteral: boolean) {
  if (isLiteral) return { text: `${path}=${value.replaceAll(/[\\,{]/g, '\\$&')}`, isString: true };
  const isString = /^["']/.test(value) && value.endsWith(value.charAt(0));
  const bare = isString ? (/[^"'](?:.*[^"'])?/s.exec(value)?.[0] ?? '') : value;
  return { text: `${path}=${bare}`, isString };
}

/**
 * Puts a marker at a setting's path, and returns a test for whether later values have left it
 * there. Helm applies `--set` last, whereas Flux lets later values replace the setting. A path into
 * a list is left to Helm.
 */
function mark(values: JsonObject, path: string, marker: string): Setting['isKeptIn'] {
  if (path.includes('[')) return () => true;
  const names = path.split(/(?<!\\)\./).map((name) => name.replaceAll('\\', ''));
  let parent = values;
  for (const name of names.slice(0, -1)) {
    const inner = jsonValueAt(parent, name) ?? {};
    // The setting is passed on to Helm, which rejects a path through a non-mapping just as Flux
    // does.
    if (!isJsonObject(inner)) return () => true;
    Object.assign(parent, { [name]: inner });
    parent = inner;
  }
  Object.assign(parent, { [names.at(-1) ?? '']: marker });
  return (final) => jsonValueAt(final, ...names) === marker;
}
