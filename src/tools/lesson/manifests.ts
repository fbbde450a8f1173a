// The manifests of the lesson, as learners read them. They need no registry, and their pods run as
// plain processes, too.

const CLAIM_SIZE = '16Mi';
export const LARGER_SIZE = '32Mi';
const MEMBER_COUNT = 3;

/**
 * A selector and pod template that end inside the container, so that callers can append its fields.
 */
const template = (app: string) => `  selector: # it finds its pods by this label
    matchLabels: { app: ${app} }
  template: # what each pod looks like
    metadata:
      labels: { app: ${app} }
    spec:
      terminationGracePeriodSeconds: 2 # how long it may take to stop
      containers:
        - name: main
          image: host # programs of this machine, instead of an image such as postgres:18
          command: [sh, -c, 'trap exit TERM; sleep 86400 & wait'] # it only waits`;

const MOUNT = `          volumeMounts:
            - { name: data, mountPath: /data } # where the program sees its files`;

const deployment = (name: string, volume: string) => `apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: 1 # how many pods
${template(name)}
${MOUNT}
      volumes:
        - name: data
          ${volume}
`;

const service = (name: string) => `apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec:
  clusterIP: None # headless: a name for each pod
  publishNotReadyAddresses: true # also before it is ready
  selector: { app: ${name} }
---`;

const set = (name: string, policy = '') => `apiVersion: apps/v1
kind: StatefulSet
metadata: { name: ${name} }
spec:
  replicas: ${MEMBER_COUNT}
  serviceName: ${name}${policy}
${template(name)}`;

const db = (size: string) => `${service('db')}
${set('db')}
${MOUNT}
  volumeClaimTemplates: # each member gets a PVC like this
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: ${size} } }
`;

const peers = (policy?: string) => `${service('peers')}
${set('peers', policy)}
          readinessProbe: # ready when it finds the last member, by its full name
            exec: { command: [getent, hosts, peers-2.peers.default.svc.cluster.local.] }
            periodSeconds: 1
            timeoutSeconds: 10
`;

export const MANIFESTS = {
  'shop.yaml': deployment('shop', 'emptyDir: {} # a directory that is deleted with the pod'),
  'notes.yaml': `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes, labels: { app: notes } }
spec:
  accessModes: [ReadWriteOnce] # used on one node at a time
  resources: { requests: { storage: ${CLAIM_SIZE} } } # how large
---
${deployment('notes', 'persistentVolumeClaim: { claimName: notes } # the PVC above')}`,
  'db.yaml': db(CLAIM_SIZE),
  'db-larger.yaml': db(LARGER_SIZE),
  'pvc-larger.yaml': `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data-db-0 }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: ${LARGER_SIZE} } }
`,
  'peers.yaml': peers(),
  'peers-parallel.yaml': peers('\n  podManagementPolicy: Parallel # the only difference'),
} as const;

export type ManifestName = keyof typeof MANIFESTS;
