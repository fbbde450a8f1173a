import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createChartFixture } from './charts.fixture.ts';
import { findingLocationsOf } from './finding-places.ts';
import { lintSources } from './lint-sources.ts';
import { resolveSources, type ApplicationFlags } from './resolve-sources.ts';

type Tools = ReturnType<typeof createChartFixture>['tools'];

const lint = async (flags: ApplicationFlags, tools: Tools) =>
  await lintSources(await resolveSources(flags, { ...tools, allowsNoPods: true }), tools);

const FACTS = `
apiVersion: v1
kind: ConfigMap
metadata: {name: facts}
data:
  release: {{ list .Release.IsInstall .Release.Revision | toJson | quote }}
  version: {{ .Capabilities.KubeVersion.Version }}
  apis: "{{ range list "policy/v1/PodDisruptionBudget" "policy/v1beta1" "a.io/v1" "b.io/v1/B" }}{{ $.Capabilities.APIVersions.Has . }} {{ end }}"
  found: "{{ not (empty (lookup "v1" "ConfigMap" "default" "facts")) }} {{ len (lookup "c.io/v1" "C" "default" "c") }}"
  values: {{ toJson .Values | quote }}
`;

test('each chart version is rendered with its own values, and both with the same cluster capabilities', async (context) => {
  const { chart, write, tools } = createChartFixture(context);
  const factsOf = async (flags: ApplicationFlags) => {
    const { change } = await lint({ chart: chart('db', FACTS), ...flags }, tools);
    return [change.before, change.after].map(({ objects }) => [...objects.values()][0]);
  };
  const setFile = [`text=${write('text', 'a\nb')}`];
  expect(await factsOf({ setString: ['tag=1'], setFile, previousSet: ['tag=0'] })).toMatchObject([
    {
      data: {
        release: '[true,1]',
        apis: 'true false false false ',
        found: 'false 0',
        values: '{"tag":0}',
      },
    },
    { data: { release: '[false,2]', found: 'true 0', values: '{"tag":"1","text":"a\\nb"}' } },
  ]);
  const data = { version: 'v1.20.0', apis: 'false true true true ' };
  const flags = { kubeVersion: '1.20', apiVersions: ['a.io/v1,b.io/v1/B'], previousSet: ['a=1'] };
  expect(await factsOf(flags)).toMatchObject([{ data }, { data }]);
  await expect(factsOf({ kubeVersion: 'new' })).rejects.toThrow('no version of Kubernetes');
  await expect(factsOf({ setFile: ['a=absent'] })).rejects.toThrow('cannot read absent');
});

test('values that a subchart has renamed are detected when the previous chart is a packaged archive', async (context) => {
  const { chart, write, helm, root, tools } = createChartFixture(context);
  for (const [side, values] of [
    ['old', 'persistent: false'],
    ['new', 'durable: {enabled: false}'],
  ]) {
    chart(`${side}/charts/store`, '', { name: 'store' });
    write(`${side}/charts/store/values.yaml`, `${values}\nlabels: {}`);
    chart(`${side}`, FACTS, { dependencies: [{ name: 'store', alias: 'db', version: '1.0.0' }] });
  }
  await helm('package', join(root, 'old'), '--destination', join(root, 'packed'));
  const previous = join(root, 'packed', readdirSync(join(root, 'packed'))[0] ?? '');
  const set = ['db.persistent=true,db.durable.enabled=true,db.labels.a=b,unknown=1'];
  const { change } = await lint({ chart: join(root, 'new'), previous, set }, tools);
  expect(change.renders.unreadValues).toEqual({
    byPrevious: ['db.durable.enabled'],
    byCurrent: ['db.persistent'],
  });
  // Nothing was renamed in a chart that only gains a value.
  const plain = chart('plain', FACTS);
  const richer = chart('richer', `# {{ .Values.extra }}${FACTS}`);
  const gained = await lint({ chart: richer, previous: plain, set: ['extra=1'] }, tools);
  expect(gained.findings).toEqual([]);
});

test('a finding points at its object in the template, or in the manifests', async (context) => {
  const { chart, write, tools } = createChartFixture(context);
  const claim = (name: string) =>
    `apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata:\n  name: ${name}\n`;
  const linesOf = async (flags: ApplicationFlags) =>
    findingLocationsOf(await lint(flags, tools), flags).map(
      ({ file, line }) => `${file.split('/').slice(-2).join('/')}:${line}`,
    );
  const template = ['{{ .Release.Name }}-data', '{{ .Release.Name }}-logs']
    .map(claim)
    .join('---\n');
  expect(await linesOf({ chart: chart('db', template) })).toEqual([
    'templates/all.yaml:2',
    'templates/all.yaml:7',
  ]);
  const previous = write('old/claims.yaml', ['kept', 'gone'].map(claim).join('---\n'));
  const filename = [write('new/other.yaml', claim('kept'))];
  expect(await linesOf({ filename, previous })).toEqual(['old/claims.yaml:7']);
});
