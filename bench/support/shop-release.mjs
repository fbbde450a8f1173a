// The Helm release `shop`, which the measurements of a move of an application share.

const namespace = 'default';
export const RELEASE_ANNOTATIONS = {
  'meta.helm.sh/release-name': 'shop',
  'meta.helm.sh/release-namespace': namespace,
};
const metadataOf = (name) => ({ namespace, name, annotations: RELEASE_ANNOTATIONS });

/** The Deployment `web`. Its pod has this `spec`, and the PVC `files` as the volume `data`. */
export function webDeployment(spec) {
  const data = { name: 'data', persistentVolumeClaim: { claimName: 'files' } };
  const labels = { name: 'web' };
  const template = {
    metadata: { labels },
    spec: { ...spec, hostname: 'web', volumes: [...(spec.volumes ?? []), data] },
  };
  const all = { selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: metadataOf('web'), spec: all };
}

/** Helm's record, the PVC and the Deployment. */
export function releaseObjects(spec) {
  const labels = { owner: 'helm', name: 'shop', version: '1', status: 'deployed' };
  const metadata = { namespace, name: 'sh.helm.release.v1.shop.v1', labels };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '2Gi' } } };
  return [
    { apiVersion: 'v1', kind: 'Secret', metadata },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: metadataOf('files'), spec: claim },
    webDeployment(spec),
  ];
}
