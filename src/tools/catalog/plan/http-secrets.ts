// Finds the credentials that are written into the requests of an HTTP workload.
import { canBeHidden, secretsInValues } from './hide-secrets.ts';
import type { HttpWorkload } from './http-workload.ts';
import { mentionsSecret } from './secret-names.ts';

const VARIABLE = /\$\{?(ID|USER|PASSWORD)\b/;
/**
 * Matches the values of cookies and parameters that have at least six characters. Shorter values
 * are settings, such as a language.
 */
const PARAMETER = /(?<==)"?([^\s";,]{6,})/g;

/**
 * Returns the secrets in a header, both whole and in parts, because a server may echo either the
 * whole value or only a part of it.
 */
function secretsInHeader([name, value]: readonly [string, string]): string[] {
  if (!mentionsSecret(name) && !/session|signature|jwt/i.test(name)) return [];
  const [, scheme = '', token = ''] = /^(\w+) +(.+)$/.exec(value.trim()) ?? [];
  const login = /^basic$/i.test(scheme) ? Buffer.from(token, 'base64').toString() : '';
  const parameters = Array.from(value.matchAll(PARAMETER), ([, text = '']) => text);
  return [token || value.trim(), login.slice(login.indexOf(':') + 1), ...parameters];
}

export function secretsInRequests(http: HttpWorkload): string[] {
  const steps = [...(http.prepare ?? []), http.write, http.read];
  const headers = [http, ...steps].flatMap((request) => Object.entries(request.headers ?? {}));
  const inQueries = steps.flatMap(({ request }) => secretsInValues(request));
  return [...headers.flatMap(secretsInHeader), ...inQueries].filter(
    (text) => canBeHidden(text) && !VARIABLE.test(text),
  );
}
