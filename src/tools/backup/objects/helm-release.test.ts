import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { renderedKinds } from './helm-release.ts';

test.each([
  'apiVersion: apps/v1\nkind: Deployment',
  '{"apiVersion":"apps/v1","kind":"Deployment"}',
  '{kind: Deployment, apiVersion: apps/v1}',
])('the kinds of a release are found in the manifest %j', (manifest) => {
  const data = { release: gzipSync(JSON.stringify({ manifest })).toString('base64') };
  const record = { apiVersion: 'v1', kind: 'ConfigMap', metadata: {}, data };
  expect(renderedKinds([record])).toEqual(new Set(['Deployment']));
});
