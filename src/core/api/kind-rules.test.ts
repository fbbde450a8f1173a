import { describe, expect, test } from 'vitest';
import { servedKinds } from '../../cluster/apiserver/served-kinds.ts';
import { create, decoded, ruleContext, rulesOf, rulesByName } from './kind-rules.fixture.ts';
import { builtinResources } from './resources.ts';

const names = [...rulesByName.keys()];

describe('the rules of kinds', () => {
  test('every served resource has rules, and nothing else has', () => {
    expect(new Set(servedKinds.map(({ resource }) => resource))).toEqual(new Set(builtinResources));
    expect(servedKinds.length).toBe(builtinResources.length);
  });

  test('API-301: PUT creates a missing object only for the kinds that allow create-on-update', () => {
    const creating = names.filter((name) => rulesOf(name).createOnUpdate);
    expect(creating.sort()).toEqual([
      'clusterrolebindings.rbac.authorization.k8s.io',
      'clusterroles.rbac.authorization.k8s.io',
      'endpoints',
      'events',
      'events.events.k8s.io',
      'leases.coordination.k8s.io',
      'limitranges',
      'rolebindings.rbac.authorization.k8s.io',
      'roles.rbac.authorization.k8s.io',
      'runtimeclasses.node.k8s.io',
      'services',
    ]);
  });

  test('API-304: PUT requires a resourceVersion only for the kinds that forbid unconditional updates', () => {
    const strict = names.filter((name) => !rulesOf(name).unconditionalUpdate);
    expect(strict.sort()).toEqual([
      'apiservices.apiregistration.k8s.io',
      'csidrivers.storage.k8s.io',
      'csinodes.storage.k8s.io',
      'csistoragecapacities.storage.k8s.io',
      'customresourcedefinitions.apiextensions.k8s.io',
      'leases.coordination.k8s.io',
      'mutatingadmissionpolicies.admissionregistration.k8s.io',
      'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
      'mutatingwebhookconfigurations.admissionregistration.k8s.io',
      'poddisruptionbudgets.policy',
      'runtimeclasses.node.k8s.io',
      'validatingadmissionpolicies.admissionregistration.k8s.io',
      'validatingadmissionpolicybindings.admissionregistration.k8s.io',
      'validatingwebhookconfigurations.admissionregistration.k8s.io',
      'volumeattachments.storage.k8s.io',
    ]);
  });

  test('API-404: kinds with a generation start at 1, whatever the client sent', () => {
    const metadata = { generation: 9 };
    const withGeneration = names.filter((name) => rulesOf(name).generation);
    expect(withGeneration.sort()).toEqual([
      'cronjobs.batch',
      'customresourcedefinitions.apiextensions.k8s.io',
      'daemonsets.apps',
      'deployments.apps',
      'deviceclasses.resource.k8s.io',
      'endpointslices.discovery.k8s.io',
      'flowschemas.flowcontrol.apiserver.k8s.io',
      'ingressclasses.networking.k8s.io',
      'ingresses.networking.k8s.io',
      'jobs.batch',
      'mutatingadmissionpolicies.admissionregistration.k8s.io',
      'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
      'mutatingwebhookconfigurations.admissionregistration.k8s.io',
      'networkpolicies.networking.k8s.io',
      'poddisruptionbudgets.policy',
      'pods',
      'podtemplates',
      'priorityclasses.scheduling.k8s.io',
      'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io',
      'replicasets.apps',
      'replicationcontrollers',
      'resourceslices.resource.k8s.io',
      'statefulsets.apps',
      'validatingadmissionpolicies.admissionregistration.k8s.io',
      'validatingadmissionpolicybindings.admissionregistration.k8s.io',
      'validatingwebhookconfigurations.admissionregistration.k8s.io',
    ]);
    for (const name of withGeneration) {
      expect(create(name, { metadata }).object.metadata.generation).toBe(1);
    }
  });

  test.each(names)(
    'the rules of %s do not throw for an empty object, and return its selectable fields as strings',
    (name) => {
      const rules = rulesOf(name);
      const { object } = create(name, {});
      const old = decoded(name, {});
      rules.applyDefaults(old, ruleContext());
      for (const update of ['prepareForUpdate', 'prepareForStatusUpdate'] as const) {
        rules[update](object, old, ruleContext());
      }
      expect(rules.validateUpdate(object, old, ruleContext()).length).toBeGreaterThan(0);
      expect(rules.validateStatusUpdate(object, old, ruleContext()).length).toBeGreaterThan(0);
      for (const get of Object.values(rules.fieldSelectors))
        expect(get(object)).toBeTypeOf('string');
    },
  );
});
