import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { withNamespaces } from '../../render/render-source.ts';
import { objectsIn } from '../manifest-index.ts';
import { chartAt, createRepositoryFixture } from '../repositories.fixture.ts';

const FILES = {
  ...chartAt('chart'),
  'chart/templates/values.yaml': `{apiVersion: v1, kind: ConfigMap, metadata: {name: {{ .Release.Name }} }, data: {all: {{ toJson .Values | quote }} }}`,
  'deploy/helmfile.yaml.gotmpl': `
bases: [environments.yaml]
---
helmfiles:
  - path: more/helmfile.yaml.gotmpl
    values: [{given: {{ .Values.size }} }]
templates:
  common:
    chart: ../chart
    namespace: shop
    values: ['{{\`{{ .Release.Name }}\`}}.yaml.gotmpl']
releases:
  - name: db
    inherit: [{template: common}]
    set: [{name: list, values: [a, b]}, {name: stage, value: {{ .Environment.Name }} }]
  - {name: unused, chart: ../chart, condition: unused.enabled}
`,
  'deploy/environments.yaml':
    'environments: {prod: {values: [all.yaml, prod.yaml]}, test: {values: [all.yaml]}}',
  'deploy/all.yaml': '{size: 5Gi, count: 1000000, unused: {enabled: false}}',
  'deploy/prod.yaml': 'size: 9Gi',
  'deploy/db.yaml.gotmpl': `
size: {{ .Values.size }}
count: "{{ .Values.count }}"
other: {{ .Values | get "a.b" "none" }}
{{ readFile (printf "%s.txt" .Release.Name) }}
{{ tpl (readFile "part.txt") . }}`,
  'deploy/db.txt': 'read: true',
  'deploy/part.txt': 'where: {{ .Release.Namespace }}',
  'deploy/more/helmfile.yaml.gotmpl':
    'releases: [{name: wiki, namespace: shop, chart: ../../chart, values: [{size: {{ .Values.given }} }]}]',
};

test('lint examines only the changed environment, and renders its releases as helmfile does', async (context) => {
  const { edit, lint, cwd, tools } = createRepositoryFixture(context, FILES, ['helmfile']);
  edit({ 'deploy/prod.yaml': 'size: 8Gi' });
  const { examined, errors, revisions } = await lint();
  expect(examined).toEqual(['shop/db (prod)', 'shop/wiki (prod)']);
  expect(errors).toHaveLength(2);
  const text = execFileSync(
    'helmfile',
    [
      '--file=deploy/helmfile.yaml.gotmpl',
      '--environment=prod',
      '--quiet',
      'template',
      '--skip-deps',
    ],
    {
      cwd,
      env: { ...tools.environment, HELMFILE_UPGRADE_NOTICE_DISABLED: 'true' },
      encoding: 'utf8',
    },
  );
  const expected = withNamespaces(objectsIn(text, 'helmfile'), 'shop');
  expect(new Set(revisions.current.flatMap(({ objects }) => objects))).toEqual(new Set(expected));
});
