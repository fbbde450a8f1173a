// The advice of `why` for a namespace and for an autoscaler.
import { expect } from 'vitest';
import type { Scenario } from '../scenario.ts';
import { paste, untilWhy, type Answer } from './user.ts';

const commandsOf = ({ reasons }: Answer) =>
  reasons.flatMap(({ opens }) => opens).flatMap(({ commands }) => commands);

const stuckNamespace: Scenario = {
  name: 'stuck-namespace',
  async run(stage) {
    const stuck = await stage.otherNamespace();
    const crd = 'ledgers.advice.example.com';
    await stuck.apply(`apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${crd}}
spec:
  group: advice.example.com
  scope: Namespaced
  names: {plural: ledgers, kind: Ledger}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`);
    await stuck.kubectl('wait', `crd/${crd}`, '--for=condition=Established');
    const metadata = { name: 'main', finalizers: ['example.com/cleanup'] };
    await stuck.apply([{ apiVersion: 'advice.example.com/v1', kind: 'Ledger', metadata }]);
    await stuck.kubectl('delete', 'namespace', stuck.name, '--wait=false');
    const answer = await untilWhy(stage, `ns/${stuck.name}`, [
      'why names the finalizer',
      ({ text }) => text.includes('example.com/cleanup'),
    ]);
    const aboutLedger = await paste(stage, commandsOf(answer));
    await paste(stage, aboutLedger.match(/^ +kubectl .* patch .*/gm) ?? []);
    await stuck.kubectl('wait', '--for=delete', `namespace/${stuck.name}`, '--timeout=180s');
  },
};

const autoscalerWithoutRequest: Scenario = {
  name: 'autoscaler-without-request',
  // The real cluster has no metrics API.
  needsEmbeddedCluster: true,
  async run(stage) {
    const { db, namespace } = stage;
    await db.start(1, { container: { resources: { requests: { memory: '16Mi' } } } });
    const { apiVersion, kind } = db.edit({});
    const spec = { maxReplicas: 1, scaleTargetRef: { apiVersion, kind, name: db.name } };
    await namespace.apply([
      {
        apiVersion: 'autoscaling/v2',
        kind: 'HorizontalPodAutoscaler',
        metadata: { name: 'db' },
        spec,
      },
    ]);
    const answer = await untilWhy(stage, 'hpa/db', [
      'why names the request',
      ({ text }) => text.includes('NoRequest'),
    ]);
    expect(
      await paste(stage, commandsOf(answer), 's/^( +)memory: 16Mi/&\\n\\1cpu: 100m/'),
    ).toContain('edited');
    await untilWhy(stage, 'hpa/db', [
      'the autoscaler has measured the idle member',
      ({ text }) => /ScaleDownStabilized/.test(text),
    ]);
  },
};

export const otherKinds = [stuckNamespace, autoscalerWithoutRequest];
