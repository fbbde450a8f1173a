// Parses the YAML or JSON body of a server-side apply (API-601, API-606).
import { isUtf8 } from 'node:buffer';
import { jsonText, parseExact } from '../../../core/api/meta/exact-json.ts';
import { isJsonObject, type Json, type JsonObject } from '../../../core/api/meta/object.ts';
import {
  membersIfDuplicate,
  parseJson,
  JsonSyntaxError,
} from '../../../core/api/meta/parse-json.ts';
import { jsonKind } from '../../../core/api/meta/patch/patch-error.ts';
import { badRequest, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { ApiRequest } from '../api-request.ts';
import type { FieldValidation } from './write-options.ts';

export interface ApplyConfigurationBody {
  readonly config: JsonObject;
  /** Warnings about duplicate keys. */
  readonly warnings: readonly string[];
  /** Throws 400 for duplicate keys under strict field validation. Call it after the apply. */
  readonly checkStrictly: () => void;
}

const PREFIX = 'error converting YAML to JSON: ';

/** Throws 400 for a body that is no YAML or no object. */
export async function readApplyConfiguration(
  { body }: ApiRequest,
  fieldValidation: FieldValidation,
): Promise<ApplyConfigurationBody> {
  const { value, duplicates } = Buffer.isBuffer(body)
    ? await parseBytes(body)
    : // As over the network, members that are undefined are left out.
      { value: parseExact(jsonText(body ?? null)) as Json, duplicates: [] };
  if (value !== null && !isJsonObject(value)) {
    const target = 'Go value of type map[string]interface {}';
    const why = `json: cannot unmarshal ${jsonKind(value)} into ${target}`;
    throw badRequest(`error decoding YAML: error unmarshaling JSON: while decoding JSON: ${why}`);
  }
  return {
    config: value ?? {},
    warnings: fieldValidation === 'Warn' ? duplicates : [],
    checkStrictly: () => {
      if (fieldValidation === 'Strict' && duplicates.length > 0) throw twice(duplicates);
    },
  };
}

function twice(duplicates: readonly string[]): StatusError {
  const lines = duplicates.map((line) => `  ${line}`).join('\n');
  return badRequest(`error strict decoding YAML: ${PREFIX}yaml: unmarshal errors:\n${lines}`);
}

async function parseBytes(body: Buffer): Promise<{ value: Json; duplicates: readonly string[] }> {
  const text = isUtf8(body) ? body.toString() : '';
  const value = jsonOf(text);
  if (value !== undefined && membersIfDuplicate(text, value).length === 0) {
    return { value, duplicates: [] };
  }
  const { parseYaml, YamlSyntaxError } = await import('../../../core/api/meta/parse-yaml.ts');
  try {
    return parseYaml(body);
  } catch (error) {
    if (!(error instanceof YamlSyntaxError)) throw error;
    throw badRequest(`error decoding YAML: ${PREFIX}${error.message}`);
  }
}

function jsonOf(text: string): Json | undefined {
  if (!/^\s*\{/.test(text)) return undefined;
  try {
    return parseJson(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError) return undefined;
    throw error;
  }
}
