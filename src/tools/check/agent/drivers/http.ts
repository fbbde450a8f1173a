// The driver for any HTTP server. The requests that store and list the IDs are passed in as data.
import { canBeHidden, redact } from '../../../catalog/plan/hide-secrets.ts';
import { secretsInRequests } from '../../../catalog/plan/http-secrets.ts';
import type { HttpStep, HttpWorkload } from '../../../catalog/plan/http-workload.ts';
import { DATA_NAME, Failure, type Driver, type ConnectionTarget } from '../driver.ts';
import { httpClient, type HttpAnswer } from '../http-client.ts';

const VARIABLE = /\$(?:(ID|USER|PASSWORD)\b|\{(ID|USER|PASSWORD)\})/g;
const PASSWORD = /\$\{?PASSWORD\b/;
const BAD_REQUEST = 400;
const NOT_FOUND = 404;
const CONFLICT = 409;
const DENIED = [401, 403];
const UNSUPPORTED = [NOT_FOUND, 405, 501];

function requester(target: ConnectionTarget, http: HttpWorkload) {
  const client = httpClient(target);
  const { user, password } = target.login;
  const usesBasic = password !== undefined && !PASSWORD.test(JSON.stringify(http));
  const basic = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
  return (step: HttpStep, id = 0): Promise<HttpAnswer> => {
    const values: Record<string, string> = { ID: String(id), USER: user, PASSWORD: password ?? '' };
    const fill = (text: string, escape: (value: string) => string = String) =>
      text.replaceAll(VARIABLE, (_, bare, braced) => escape(values[bare ?? braced] ?? ''));
    const [, method = '', path = ''] = /^(\S+) (.*)$/.exec(step.request) ?? [];
    const isJson = /^\s*[[{]/.test(step.body ?? '');
    const given = Object.entries({ ...http.headers, ...step.headers })
      .filter(([, value]) => password !== undefined || !PASSWORD.test(value))
      .map(([name, value]) => [name.toLowerCase(), fill(value)]);
    const headers = {
      ...(step.body !== undefined && {
        'content-type': isJson ? 'application/json' : 'text/plain',
      }),
      ...(usesBasic && { authorization: basic }),
      ...Object.fromEntries(given),
    };
    const inBody = isJson ? (value: string) => JSON.stringify(value).slice(1, -1) : String;
    const body = Buffer.from(fill(step.body ?? '', inBody));
    return client.send({
      method,
      url: client.urlOf(fill(path, encodeURIComponent)),
      headers,
      body,
    });
  };
}

/**
 * Describes a response for an error message. Credentials are redacted now, because a credential
 * would no longer be recognized once truncation has cut it.
 */
function answerText(
  { http, login }: ConnectionTarget,
  step: HttpStep,
  { status, body }: HttpAnswer,
): string {
  const { user, password } = login;
  const own = password === undefined ? [] : [`${user}:${password}`, password].filter(canBeHidden);
  const shown = redact(body, [...own, ...(http ? secretsInRequests(http) : [])]);
  return `${step.request.replace(/\?.*/, '')} got HTTP ${status}: ${shown}`;
}

/** Throws unless the answer is one that the step counts as success. */
function expectSuccess(target: ConnectionTarget, step: HttpStep, answer: HttpAnswer) {
  const { status, body } = answer;
  const denied = target.http?.denied;
  if (step.status?.includes(status) ?? (status >= 200 && status < 300)) return;
  const message = answerText(target, step, answer);
  if (DENIED.includes(status) || (denied !== undefined && new RegExp(denied).test(body)))
    throw new Failure('login', message);
  if (UNSUPPORTED.includes(status)) throw new Failure('unsupported', message);
  // After any other status, the server may have stored the write all the same.
  throw new Failure(status >= BAD_REQUEST && status < 500 ? 'refused' : undefined, message);
}

/** The path of the next page. Its host is ignored, because each member is read on its own. */
function nextPageOf({ headers }: HttpAnswer, path: string): string | undefined {
  const [, link] = /<([^>]*)>[^,]*\brel="?next\b/.exec(String(headers['link'])) ?? [];
  if (link === undefined) return undefined;
  const { pathname, search } = new URL(link, new URL(path, 'http://member'));
  return `${pathname.replace(/^\/+/, '/')}${search}`;
}

export const driver: Driver = {
  // The rate is low, because many HTTP servers create a file or a table part for each write.
  writesPerSecond: 25,
  concurrency: 1,
  async connect(target) {
    const { http } = target;
    if (!http) throw new Failure('unsupported', 'the workload has no requests');
    const send = requester(target, http);
    // Any answer shows that the server is there, except the complaint that TLS is missing.
    const probe = await send({ request: `GET /${DATA_NAME}-probe` });
    if (probe.status === BAD_REQUEST && !target.tls && /HTTPS|SSL/.test(probe.body))
      throw new Error('the server requires TLS');
    let firstPage: HttpAnswer | undefined;
    return {
      describeRead: () => firstPage && answerText(target, http.read, firstPage),
      role: async () => (http.isStandalone ? 'leader' : 'peer'),
      async prepare() {
        for (const step of http.prepare ?? []) expectSuccess(target, step, await send(step));
      },
      async write(id) {
        const answer = await send(http.write, id);
        // A conflict is expected for 0, because every login test writes 0 again.
        if (id !== 0 || answer.status !== CONFLICT) expectSuccess(target, http.write, answer);
      },
      async read(add) {
        if (http.refresh) await send(http.refresh);
        const pattern = new RegExp(http.ids ?? '\\d+', 'gm');
        const [, method, first] = /^(\S+) (.*)$/.exec(http.read.request) ?? [];
        for (let path = first; path !== undefined;) {
          const answer = await send({ ...http.read, request: `${method} ${path}` });
          if (path === first) firstPage = answer;
          if (answer.status === NOT_FOUND && path === first) return;
          expectSuccess(target, http.read, answer);
          for (const [whole, id = whole] of answer.body.matchAll(pattern)) add(Number(id));
          path = nextPageOf(answer, path);
        }
      },
    };
  },
};
