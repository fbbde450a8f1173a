import { expect, test } from 'vitest';
import {
  isInSecretOf,
  redact,
  redactLabelledSecrets,
  secretsInContainer,
  secretsInSecrets,
  secretsInValues,
  showsSecret,
} from './hide-secrets.ts';

const secret = (stringData: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {},
  stringData,
});

test('the longest secret is hidden first, and in base64 too', () => {
  expect(redact('hunter22, hunter2 or aHVudGVyMg==', ['hunter2', 'hunter22'])).toBe(
    '***, *** or ***',
  );
});

test.each([
  ['postgres://app:s3cret@db/shop', 'postgres://app:***@db/shop'],
  [
    'jdbc:postgresql://db/shop?user=app&password=s3cret&ssl=true',
    'jdbc:postgresql://db/shop?user=app&password=***&ssl=true',
  ],
  [
    '--api-token="s3cret" --password-file=/run/p usePassword=true',
    '--api-token="***" --password-file=/run/p usePassword=true',
  ],
  ['password authentication failed for key=user', 'password authentication failed for key=user'],
])('redactNamed() turns the text %s into %s', (text, shown) => {
  expect(redactLabelledSecrets(text)).toBe(shown);
});

test('secrets are found in values, containers and Secrets', () => {
  const values = { secrets: { db: 'first', name: 'auth' }, url: 'db?password=second' };
  expect(secretsInValues(values)).toEqual(['first', 'second']);
  const env = [
    { name: 'DB_PASSWORD', value: 'third' },
    { name: 'API_KEY', value: '$(OTHER)' },
  ];
  expect(secretsInContainer({ name: 'app', env, args: ['--token=fourth'] })).toEqual([
    'third',
    'fourth',
  ]);
  expect(
    secretsInSecrets([secret({ user: 'app', pwd: 'fifth', conf: 'requirepass sixth6' })]),
  ).toEqual(['fifth', 'requirepass sixth6', 'sixth6']);
});

test("isInSecretOf() finds a text that is a Secret's whole value, a part of it, or URL-encoded in it", () => {
  const isInSecret = isInSecretOf([
    secret({ a: 'ab', b: 'port: 5432\nurl: db/x%26y%26z-1\nowner: someone', c: 'true' }),
  ]);
  expect(['ab', 'someone', 'x&y&z-1'].filter(isInSecret)).toHaveLength(3);
  expect(['5432', 'true', 'another'].filter(isInSecret)).toEqual([]);
});

test.each([
  ['containers[a].env[DB_PASSWORD].value', 'new', true],
  ['containers[a].env[DB_PASSWORD]', { name: 'DB_PASSWORD', value: 'new' }, true],
  ['data.url', 'postgres://app:new@db', true],
  [
    'containers[a].env[DB_PASSWORD]',
    { valueFrom: { secretKeyRef: { name: 'a', key: 'b' } } },
    false,
  ],
  ['volumes[auth].secret.secretName', 'new', false],
])(
  'showsSecret() detects whether printing a change of the field %s to %j would reveal a secret',
  (field, to, expected) => {
    expect(showsSecret({ field: `spec.${field}`, to })).toBe(expected);
  },
);
