import { expect, test } from 'vitest';
import { argo, OWN_URL, pvc, createRepositoryFixture } from '../repositories.fixture.ts';

const VAULT = 'kubectl kustomize . | argocd-vault-plugin generate -';
const running = (script: string) => ({ command: ['sh', '-c'], args: [script] });
const inValues = (script: string, more = {}) => ({
  configs: { cmp: { plugins: { avp: { generate: running(script), ...more } } } },
});
const plugin = {
  kind: 'ConfigManagementPlugin',
  metadata: { name: 'avp' },
  spec: { generate: running(VAULT) },
};
const filesWith = (definition: object) => ({
  'argocd/values.yaml': definition,
  'app.yaml': argo('db', { source: { repoURL: OWN_URL, path: 'db', plugin: { name: 'avp' } } }),
  'db/kustomization.yaml': { resources: ['pvc.yaml'] },
  'db/pvc.yaml': pvc('data', '<path:db#size>', { storageClassName: '<path:db#class>' }),
});

test.for([
  ['in a ConfigMap', { data: { 'plugin.yaml': JSON.stringify(plugin) } }],
  ["in the chart's values", inValues(VAULT)],
] as const)(
  'a PVC deletion is still found with a plugin %s that only fills in secrets',
  async ([, definition], context) => {
    const { edit, lint } = createRepositoryFixture(context, filesWith(definition));
    edit({ 'db/pvc.yaml': pvc('other') });
    expect(await lint()).toMatchObject({
      errors: [expect.stringContaining('pvc-deleted')],
      reasons: [],
    });
    // The secret may have had the same value.
    edit({ 'db/pvc.yaml': pvc('data', '<path:db#size>', { storageClassName: 'fast' }) });
    expect(await lint()).toMatchObject({
      errors: [],
      warnings: [expect.stringContaining('upgrade-rejected')],
    });
  },
);

test.for([
  inValues(`${VAULT} | sed s/a/b/`),
  inValues(`${VAULT}\ncat more.yaml`),
  inValues('kustomize build prod | argocd-vault-plugin generate -'),
  inValues(VAULT, { init: running('kustomize edit set nameprefix a-') }),
])(
  'an application whose plugin does more than fill in secrets is not examined: %#',
  async (definition, context) => {
    const { edit, lint } = createRepositoryFixture(context, filesWith(definition));
    edit({ 'db/pvc.yaml': pvc('other') });
    expect((await lint()).reasons).toEqual([expect.stringContaining('needs the plugin avp')]);
  },
);
