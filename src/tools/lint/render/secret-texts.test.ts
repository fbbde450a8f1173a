import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { redact } from '../../catalog/plan/hide-secrets.ts';
import { secretTextsOf } from './secret-texts.ts';
import { saveValues } from './values-files.ts';

function secretsOf(yaml: string, set: string[] = []) {
  const folder = mkdtempSync(join(tmpdir(), 'ordinal-secrets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const values = [saveValues(yaml, folder)];
  return secretTextsOf({ kind: 'chart', chart: '', release: '', namespace: '', values, set });
}

test.each([
  ['auth: { rootPassword: hunter2, username: admin, enabled: true }', ['hunter2']],
  ['superuserPassword: { value: 123456 }', ['123456']],
  ['encryptionKey: abcd\n---\napi_token: longer', ['longer', 'abcd']],
  ['env: [{ name: DB_PASSWORD, value: hunter2 }, { name: MODE, value: fast }]', ['hunter2']],
  ['url: postgres://app:hunter2@db/app', ['hunter2']],
  ['existingSecret: db-auth\nsecretKeys: { adminPasswordKey: admin }', []],
  ['topologyKey: zone\ntolerations: [{ key: dedicated }]\nusePassword: true\npassword: x', []],
])('in the Helm values %j, the secrets found are %j', (yaml, expected) => {
  expect(secretsOf(yaml)).toEqual(expected);
});

test.each([
  ['image.tag=7.2,auth.password=a=b!', ['a=b!']],
  ['password=one\\,two,size=1Gi', ['one\\,two', 'one,two']],
  ['tokens={first,other}', ['first', 'other']],
  ['env[0].name=DB_PASSWORD,env[0].value=hunter2', ['hunter2']],
])('in --set %s, the secrets found are %j', (setting, expected) => {
  expect(secretsOf('', [setting])).toEqual(expected);
});

test('a secret is hidden in base64 too', () => {
  expect(redact('hunter2 or aHVudGVyMg==', ['hunter2'])).toBe('*** or ***');
});
