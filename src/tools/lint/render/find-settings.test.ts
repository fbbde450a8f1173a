import { expect, test, type TestContext } from 'vitest';
import type { WantedChange } from '../../catalog/plan/wanted-change.ts';
import { createChartFixture } from './charts.fixture.ts';
import { findSettings } from './find-settings.ts';
import { lintSources } from './lint-sources.ts';

const TEMPLATE = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  strategy: {{ toJson .Values.web.rollout.updateStrategy }}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: web, volumeMounts: [{name: data, mountPath: /data}]}]
      volumes:
        - name: data
          {{ if .Values.web.storage.enabled }}
          persistentVolumeClaim: {claimName: data}
          {{ else }}
          emptyDir: {}
          {{ end }}
{{ if .Values.web.storage.enabled }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{ end }}
`;

/** The values with the likeliest names do nothing. */
const VALUES = {
  persistence: { enabled: false },
  strategy: {},
  replicaCount: 1,
  web: {
    persistence: { enabled: false },
    storage: { enabled: false },
    rollout: { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } } },
  },
};

function workshop(context: TestContext, set: string[] = []) {
  const { chart, write, tools } = createChartFixture(context);
  write('web/values.yaml', JSON.stringify(VALUES));
  const names = { release: 'check', namespace: 'default' };
  const source = {
    kind: 'chart',
    chart: chart('web', TEMPLATE),
    ...names,
    values: [],
    set,
  } as const;
  return { source, tools };
}

const object = 'deployment/web';

test.for<[WantedChange, string[][]]>([
  [{ object, change: 'persistence' }, [['web.storage.enabled=true']]],
  [{ object, change: 'persistence', path: '/elsewhere/rows' }, []],
  [{ object, change: 'replicas', value: 3 }, []],
])(
  'for the wanted change %j, findSettings() returns the chart values %j',
  async ([wanted, settings], context) => {
    const { source, tools } = workshop(context);
    expect(Object.values(await findSettings(source, [wanted], tools))).toEqual(settings);
  },
);

test('lint suggests chart values that switch to the Recreate strategy and also clear rollingUpdate', async (context) => {
  const { source, tools } = workshop(context, ['web.storage.enabled=true']);
  const { findings } = await lintSources({ current: source }, tools);
  expect(findings.find(({ rule }) => rule === 'rolling-update-on-rwo')?.steps[0]?.how).toMatch(
    /--set web.rollout.updateStrategy.type=Recreate --set web.rollout.updateStrategy.rollingUpdate=null$/,
  );
});
