// Request bodies as JSON values: JSON, YAML and protobuf off the wire, or values of in-process
// callers (API-103).
import type { Json } from '../../../core/api/meta/object.ts';
import { JsonSyntaxError, parseJson } from '../../../core/api/meta/parse-json.ts';
import { statusError, type StatusError } from '../../../core/api/meta/status-error.ts';
import type { ApiRequest } from '../api-request.ts';
import { BodySyntaxError, type KindName } from './body-error.ts';

export interface ParsedBody {
  readonly value: Json;
  /**
   * The JSON text that `value` was parsed from. Undefined if the body was not sent as JSON text.
   */
  readonly text: string | undefined;
  /** Messages about duplicate YAML keys. */
  readonly duplicates: readonly string[];
}

/** Content type of bodies in protobuf. */
export const PROTOBUF = 'application/vnd.kubernetes.protobuf';
/** The content types accepted for custom resources, which cannot use protobuf. */
const CUSTOM_TYPES = ['application/json', 'application/yaml'];

/**
 * Parses a JSON, YAML or protobuf body. `expected` is the kind to assume if a protobuf body names
 * none. Throws BodySyntaxError and BodyContentError, and 415 for other content types.
 */
export async function parseBody(
  { body, contentType }: ApiRequest,
  expected: KindName,
): Promise<ParsedBody> {
  if (body !== undefined && !Buffer.isBuffer(body)) return plain(body as Json);
  if (contentType === PROTOBUF) {
    const { parseProtobuf } = await import('./protobuf-body.ts');
    return plain(parseProtobuf(body ?? Buffer.alloc(0), expected));
  }
  if (contentType === '' || contentType === 'application/json') {
    return parseText(body?.toString() ?? '');
  }
  if (contentType !== 'application/yaml') throw unsupportedBody(BODY_TYPES);
  const { parseYaml, YamlSyntaxError } = await import('../../../core/api/meta/parse-yaml.ts');
  try {
    return { ...parseYaml(body ?? ''), text: undefined };
  } catch (error) {
    if (error instanceof YamlSyntaxError) throw new BodySyntaxError(error.message, '');
    throw error;
  }
}

/** Reads a body in JSON, whatever its content type says. Throws BodySyntaxError. */
export function parseJsonBody({ body }: ApiRequest): ParsedBody {
  if (body !== undefined && !Buffer.isBuffer(body)) return plain(body as Json);
  return parseText(body?.toString() ?? '');
}

/** Parses any body, including patches; undefined if it is missing or malformed. */
export async function bodyValue(request: ApiRequest): Promise<Json | undefined> {
  const { body, contentType } = request;
  if (body === undefined) return undefined;
  const isYaml = contentType.endsWith('+yaml');
  const isPatch = isYaml || contentType.endsWith('+json');
  const type = isYaml ? 'application/yaml' : isPatch ? 'application/json' : contentType;
  try {
    const none = { apiVersion: '', kind: '' };
    return (await parseBody({ ...request, contentType: type }, none)).value;
  } catch {
    return undefined;
  }
}

function plain(value: Json): ParsedBody {
  return { value, text: undefined, duplicates: [] };
}

function parseText(text: string): ParsedBody {
  try {
    return { value: parseJson(text), text, duplicates: [] };
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw new BodySyntaxError(error.message);
    throw error;
  }
}

const BODY_TYPES = ['application/json', 'application/yaml', PROTOBUF];

/** API-1202: the refusal of a custom resource in protobuf. */
export const customProtobufError = (): StatusError => unsupportedBody(CUSTOM_TYPES);

/** API-323: 415 lists what is accepted. */
export function unsupportedBody(accepted: readonly string[]): StatusError {
  const types = accepted.join(', ');
  return statusError(
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${types}`,
  );
}
