// `ordinal lint` and `ordinal plan --release` on a chart, with the real helm.
import { expect, test } from 'vitest';
import { startControlPlane } from '../../../src/testing.ts';
import { createChartFixture } from '../../../src/tools/lint/render/charts.fixture.ts';
import { runCommand } from '../support/kubectl.ts';
import { ordinal } from '../support/server.ts';

const TEMPLATE = `
{{- $old := (lookup "v1" "Secret" .Release.Namespace "db").data }}
apiVersion: v1
kind: Secret
metadata: {name: db}
data:
  password: {{ if $old }}{{ $old.password }}{{ else }}{{ randAlphaNum 16 | b64enc }}{{ end }}
  encryptionKey: {{ .Values.encryptionKey | b64enc }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - {name: db, image: db, envFrom: [{secretRef: {name: db}}], volumeMounts: [{name: data, mountPath: /data}]}
{{- if not .Values.persistence }}
      volumes: [{name: data, emptyDir: {}}]
{{- else }}
      volumes: [{name: data, persistentVolumeClaim: {claimName: db}}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
{{- end }}
`;

test('lint fails a chart whose new version switches persistence off by default', async (context) => {
  const { chart, write, tools, root } = createChartFixture(context);
  const old = chart('old', TEMPLATE);
  const next = chart('new', TEMPLATE);
  write('old/values.yaml', 'persistence: true');
  const plane = await startControlPlane({ controllers: '' });
  context.onTestFinished(() => plane.stop());
  const env = { HOME: tools.environment.HOME, KUBECONFIG: write('kubeconfig', plane.kubeconfig) };
  const run = (...args: string[]) => ordinal(args, { env, cwd: root });
  const key = '--set=encryptionKey=hidden-key';

  const linted = await run('lint', '--chart', next, '--previous', old, key, '-o', 'json');
  expect(linted.code, linted.stderr).toBe(1);
  expect(JSON.parse(linted.stdout).findings).toMatchObject([
    { rule: 'pvc-deleted', severity: 'error', object: 'persistentvolumeclaim/db' },
    { rule: 'data-left-behind', severity: 'error' },
  ]);
  expect(linted.stdout).not.toContain('hidden-key');

  const sarif = await run('lint', '--chart', old, key, '-o', 'sarif');
  expect(sarif.code).toBe(0);
  expect(JSON.parse(sarif.stdout).runs[0].results).toMatchObject([
    {
      ruleId: 'secret-needs-lookup',
      message: { text: expect.stringContaining('reinstall,gitops') },
    },
    { ruleId: 'pvc-deleted-on-uninstall', level: 'warning' },
  ]);
  const markdown = await run('lint', '--chart', next, key, '-o', 'markdown');
  expect(markdown.stdout).toContain('Found no errors and no warnings.');
  expect((await run('lint', '--chart', './absent')).code).toBe(2);

  expect(await runCommand(['helm', 'install', 'db', old, key], { env })).toMatchObject({ code: 0 });
  const planned = await run('plan', '--release', 'db', '--chart', next);
  expect(planned.code, planned.stderr).toBe(2);
  expect(planned.stdout).toContain('secret/db in default is unchanged');
  expect(planned.stdout).toContain(
    'persistentvolumeclaim/db in default leaves the release, and will be deleted',
  );
  expect(planned.stdout).toContain('error: persistentvolumeclaim/db [pvc-deleted]');
  expect((await run('plan', '--release', 'db', '--chart', old)).code).toBe(0);
});

test('lint reports that each upgrade deletes a PVC with a timestamp in its name', async (context) => {
  const { chart, tools, root } = createChartFixture(context);
  const template = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-{{ now | unixEpoch }} }
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
`;
  const path = chart('timed', template);
  const options = { env: { HOME: tools.environment.HOME }, cwd: root };
  const { stdout } = await ordinal(['lint', '--chart', path, '--previous', path], options);
  expect(stdout).toMatch(/^error: persistentvolumeclaim\/data-\d+ \[pvc-deleted\]/);
});
