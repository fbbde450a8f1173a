// The pods of shared-cluster.mjs, which have the size of ordinary ones.

const settings = (count) =>
  Array.from({ length: count }, (_, index) => ({
    name: `APPLICATION_SETTING_${index}`,
    value: `https://service-${index}.platform.svc.cluster.local:8443`,
  }));

function container(name, image, settingCount) {
  const probe = { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 5 };
  return {
    name,
    image,
    env: settings(settingCount),
    ports: [{ name: 'http', containerPort: 8080 }],
    resources: { requests: { cpu: '100m', memory: '256Mi' }, limits: { memory: '1Gi' } },
    readinessProbe: probe,
    livenessProbe: probe,
  };
}

/** The pod spec of a set's members. */
export const databaseSpec = (image) => ({ containers: [container('main', image, 8)] });

/** A pod of another team's Deployment. Its image digest has 16 consecutive digits. */
export function applicationPod(index) {
  const replicaSet = `app-${Math.floor(index / 20)}`;
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: replicaSet, uid: replicaSet };
  const image = `registry.example.com/app@sha256:ab${'0123456789'.repeat(6)}cd`;
  return {
    metadata: {
      name: `app-${index}`,
      labels: { app: replicaSet, 'pod-template-hash': '5f4b46c5cc' },
      ownerReferences: [{ ...owner, controller: true }],
    },
    spec: {
      nodeName: 'node',
      containers: [container('app', image, 44), container('proxy', image, 8)],
    },
  };
}
