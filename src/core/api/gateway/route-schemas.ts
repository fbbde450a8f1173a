// The schemas of HTTPRoute and GRPCRoute.
import { flag, list, object, text, type Schema } from '../snapshot/definition-parts.ts';
import { GATEWAY_GROUP } from './gateway-resources.ts';
import {
  conditions,
  exactHostname,
  fullReference,
  hostname,
  keyedBy,
  name,
  oneOf,
  port,
  referenceTo,
  boundedList,
  int32Schema,
  withDefault,
  withRules,
} from './schema-parts.ts';

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'CONNECT', 'OPTIONS', 'TRACE', 'PATCH'];
const headerName: Schema = { ...text, maxLength: 256, pattern: "^[-A-Za-z0-9!#$%&'*+.^_`|~]+$" };
const value: Schema = { ...text, minLength: 1, maxLength: 4096 };
const path: Schema = { ...text, maxLength: 1024 };
const duration: Schema = { ...text, pattern: '^([0-9]{1,5}(h|m|s|ms)){1,4}$' };
const matchType = withDefault(oneOf('Exact', 'RegularExpression'), 'Exact');

const byName = (more: Readonly<Record<string, Schema>>) =>
  keyedBy('name', boundedList(16, object({ name: headerName, value, ...more }, 'name', 'value')));
const valueMatches = byName({ type: matchType });
const headerModifier = object({ set: byName({}), add: byName({}), remove: boundedList(16, text) });

/** A discriminated union: only the field that matches `type` is set. */
function union(fields: Readonly<Record<string, readonly [type: string, schema: Schema]>>): Schema {
  const entries = Object.entries(fields);
  const members = Object.fromEntries(entries.map(([field, [, schema]]) => [field, schema]));
  const rules = entries.map(([field, [type]]) => [
    `${field} must be set if and only if the type is ${type}`,
    `has(self.${field}) == (self.type == '${type}')`,
  ]);
  const type = oneOf(...entries.map(([, [word]]) => word));
  return withRules(object({ type, ...members }, 'type'), Object.fromEntries(rules));
}

const urlChange = {
  hostname: exactHostname,
  path: union({
    replaceFullPath: ['ReplaceFullPath', path],
    replacePrefixMatch: ['ReplacePrefixMatch', path],
  }),
};
const service = { ...referenceTo('Service'), port };
const mirror = object(
  {
    backendRef: object(service, 'name'),
    percent: int32Schema(0, 100),
    fraction: object(
      { numerator: int32Schema(0), denominator: withDefault(int32Schema(1), 100) },
      'numerator',
    ),
  },
  'backendRef',
);
const commonFilters = {
  requestHeaderModifier: ['RequestHeaderModifier', headerModifier],
  responseHeaderModifier: ['ResponseHeaderModifier', headerModifier],
  requestMirror: ['RequestMirror', mirror],
  extensionRef: ['ExtensionRef', fullReference()],
} as const;
const redirect = object({
  ...urlChange,
  scheme: oneOf('http', 'https'),
  port,
  statusCode: { type: 'integer', enum: [301, 302, 303, 307, 308], default: 302 },
});
const cors = object({
  allowOrigins: list(text),
  allowMethods: list(oneOf(...METHODS, '*')),
  allowHeaders: list(text),
  exposeHeaders: list(text),
  allowCredentials: flag,
  maxAge: withDefault(int32Schema(1), 5),
});
const httpFilter = union({
  ...commonFilters,
  requestRedirect: ['RequestRedirect', redirect],
  urlRewrite: ['URLRewrite', object(urlChange)],
  cors: ['CORS', cors],
});

const ANY_PATH = { type: 'PathPrefix', value: '/' };
const pathMatch = withRules(
  object({
    type: withDefault(oneOf('Exact', 'PathPrefix', 'RegularExpression'), ANY_PATH.type),
    value: withDefault(path, ANY_PATH.value),
  }),
  { 'value must start with /': "self.type == 'RegularExpression' || self.value.startsWith('/')" },
);
const httpMatch = object({
  path: withDefault(pathMatch, ANY_PATH),
  headers: valueMatches,
  queryParams: valueMatches,
  method: oneOf(...METHODS),
});
const grpcMatch = object({
  method: object({ type: matchType, service: path, method: path }),
  headers: valueMatches,
});

function rulesWith(filter: Schema, more: Readonly<Record<string, Schema>>): Schema {
  const filters = boundedList(16, filter);
  const weight = withDefault(int32Schema(0, 1_000_000), 1);
  const backend = withRules(object({ ...service, weight, filters }, 'name'), {
    'a Service needs a port': "self.group != '' || self.kind != 'Service' || has(self.port)",
  });
  return boundedList(16, object({ name, filters, backendRefs: boundedList(16, backend), ...more }));
}

const parentRef = object(
  { ...referenceTo('Gateway', GATEWAY_GROUP), sectionName: name, port },
  'name',
);
const parent = object(
  { parentRef, controllerName: name, conditions },
  'parentRef',
  'controllerName',
  'conditions',
);

const routeWith = (rules: Schema) =>
  object(
    {
      spec: object({
        parentRefs: boundedList(32, parentRef),
        hostnames: boundedList(16, hostname),
        rules,
      }),
      status: object({ parents: boundedList(32, parent) }, 'parents'),
    },
    'spec',
  );

const httpRules = rulesWith(httpFilter, {
  matches: withDefault(boundedList(64, httpMatch), [{ path: ANY_PATH }]),
  timeouts: object({ request: duration, backendRequest: duration }),
});

export const httpRouteSchema = routeWith(
  withDefault(httpRules, [{ matches: [{ path: ANY_PATH }] }]),
);
export const grpcRouteSchema = routeWith(
  rulesWith(union(commonFilters), { matches: boundedList(64, grpcMatch) }),
);
