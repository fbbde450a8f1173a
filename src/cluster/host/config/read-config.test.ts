import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { readConfig } from './read-config.ts';

const read = (text: string) =>
  readConfig(text, 'c.yaml', {
    env: { NAME: 'lab' },
    readFile: (path) => `mirrors: { ${path}: {} }`,
  });
const CONTROL_PLANE = 'node-role.kubernetes.io/control-plane';

const OF_KIND = `kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: shop
featureGates: { MaxUnavailableStatefulSet: true, Unheard: true }
networking: { apiServerPort: 7443, podSubnet: 10.250.0.0/16, disableDefaultCNI: true }
nodes:
- role: worker
  labels: { tier: 1 }
  extraMounts: [{ hostPath: ./data, containerPath: /data/, readOnly: true }]
- role: control-plane
  image: kindest/node:v1.37.0@sha256:00
  kubeadmConfigPatches:
  - |
    kind: InitConfiguration
    nodeRegistration:
      kubeletExtraArgs: { node-labels: "ingress-ready=true" }
  - |
    kind: ClusterConfiguration
    apiServer:
      extraArgs: [{ name: enable-admission-plugins, value: "NodeRestriction,AlwaysPullImages" }]
  extraPortMappings: [{ containerPort: 80, hostPort: 8080, protocol: TCP }, { containerPort: 81 }]
`;

test('a kind configuration file is read unchanged, with notes about the fields that have no effect', () => {
  const { options, notes } = read(OF_KIND.replaceAll('\n', '\r\n'));
  expect(options).toEqual({
    name: 'shop',
    nodes: 2,
    port: 7443,
    podNetwork: '10.250.0.0/16',
    emulatedVersion: '1.37',
    featureGates: { MaxUnavailableStatefulSet: true },
    layout: {
      nodes: [
        {
          labels: { [CONTROL_PLANE]: '', 'ingress-ready': 'true' },
          taints: [{ key: CONTROL_PLANE, effect: 'NoSchedule' }],
          mounts: [],
        },
        {
          labels: { tier: '1' },
          taints: [],
          mounts: [{ hostPath: resolve('data'), nodePath: '/data', readOnly: true }],
        },
      ],
      ports: [{ protocol: 'tcp', nodePort: 80, at: { address: '127.0.0.1', port: 8080 } }],
      admission: { plugins: { AlwaysPullImages: true } },
    },
  });
  expect(notes).toEqual([
    expect.stringContaining('line 4: featureGates.Unheard has no effect'),
    expect.stringContaining('line 5: networking.disableDefaultCNI has no effect'),
  ]);
});

test('the nodes, ports, mounts and registries of a k3d configuration file are read', () => {
  const { options, registries } = read(`
servers: 1
agents: 2
ports: [{ port: '127.0.0.2:53:30053/udp', nodeFilters: [loadbalancer] }]
volumes: [{ volume: '/a:/b:ro' }]
registries: { create: { hostPort: '5000' }, mirrors: { docker.io: { endpoint: [https://m.example] } } }`);
  expect(options).toMatchObject({ nodes: 3, registryPort: 5000 });
  expect(options.layout?.ports).toEqual([
    { protocol: 'udp', nodePort: 30_053, at: { address: '127.0.0.2', port: 53 } },
  ]);
  expect(options.layout?.nodes[2]?.mounts).toEqual([
    { hostPath: resolve('/a'), nodePath: '/b', readOnly: true },
  ]);
  expect(registries).toContain('https://m.example');
});

test('examples/cluster.yaml is read without a note about ignored fields', () => {
  const { options, notes } = read(
    readFileSync(new URL('../../../../examples/cluster.yaml', import.meta.url), 'utf8'),
  );
  expect([options.nodes, notes]).toEqual([3, []]);
});

test.each([
  [
    'nodes:\n- lables: {a: b}',
    'c.yaml, line 2: nodes[0].lables is an unknown field (known fields: role, labels',
  ],
  ['nodes: [{role: master}]', 'nodes[0].role must be one of control-plane, worker'],
  ['nodes: [{labels: {a: "b c"}}]', 'nodes[0].labels.a is not a valid label'],
  ['nodes: [{taints: [a=b]}]', 'nodes[0].taints[0] needs an effect'],
  ['nodes: [{extraMounts: [{hostPath: /a}]}]', 'extraMounts[0].containerPath is missing'],
  ['nodes: 65', 'nodes must be an integer from 0 to 64'],
  ['ports: ["99999:80"]', 'ports[0] must be an integer'],
  ['name: ../up', 'name must consist of lower-case'],
  ['admission: {disable: [Priority]}', 'admission.disable[0] is Priority; only these'],
  ['admission: {podSecurity: {defaults: {enforce: strict}}}', 'enforce must be one of'],
  [
    'registries: {mirrors: {a: {endpoints: []}}}',
    'registries.mirrors.a.endpoints is an unknown field',
  ],
  ['apiVersion: apps/v1\nkind: Deployment', 'apiVersion must be one of'],
  ['- a', 'the file must be a map'],
  ['a: [', 'not valid YAML'],
])('the invalid configuration file %j is refused with the reason', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

const k3d = (text: string) => read(`apiVersion: k3d.io/v1alpha3\nkind: Simple\n${text}`);

test('environment variables are expanded only in k3d configuration files', () => {
  const { name, layout } = k3d('name: ${NAME}\nvolumes: ["/$NAME${UNSET}:/data"]').options;
  expect([name, layout?.nodes[0]?.mounts[0]?.hostPath]).toEqual(['lab', resolve('/lab')]);
  expect(() => read('name: ${NAME}')).toThrow('must consist of lower-case letters');
});

test('k3d port ranges are mapped port by port, and an identical node port range needs no mapping', () => {
  const portsOf = (port: string) => k3d(`ports: [{ port: "${port}" }]`).options.layout?.ports;
  expect(portsOf('8000-8001:30000-30001')).toMatchObject([
    { nodePort: 30_000, at: { port: 8000 } },
    { nodePort: 30_001, at: { port: 8001 } },
  ]);
  expect(portsOf('30000-32767:30000-32767')).toEqual([]);
  expect(() => portsOf('8000-8002:30000-30001')).toThrow('ranges of the same length');
});

test("k3d registries are read from their config file, and the created registry's name is a local mirror", () => {
  const { registries } = k3d(
    'registries: { config: my.yaml, create: { name: reg, hostPort: 5111 } }',
  );
  expect(registries).toMatch(/k3d-reg:5000:\s+endpoint:\s+- http:\/\/localhost:5111\s+my.yaml:/);
});

test('k3d options that only concern containers are ignored with a note', () => {
  expect(k3d('subnet: 172.28.0.0/16\ntoken: a\nfiles: []\nhostAliases: []').notes).toHaveLength(4);
});

test.each([
  'kind: Simple\nvolumes: [{ volume: "/kept:/var/lib/rancher/k3s/storage/" }]',
  'kind: Simple\nvolumes: [{ volume: "/kept:/var/lib/rancher" }]',
  'kind: Cluster\nnodes: [{ extraMounts: [{ hostPath: /kept, containerPath: /var/local-path-provisioner }] }]',
])(
  'mounting the storage folder of kind or k3d gives a warning that PVC data is stored elsewhere: %j',
  (text) => {
    const apiVersion = text.includes('Simple') ? 'k3d.io/v1alpha5' : 'kind.x-k8s.io/v1alpha4';
    expect(read(`apiVersion: ${apiVersion}\n${text}`).notes).toEqual([
      expect.stringContaining('the data of PVCs is not stored in /kept'),
    ]);
  },
);
