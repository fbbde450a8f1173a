// The texts of the lesson on StatefulSets. Its actions are in experiment-scripts.ts.
import type { Experiment, LessonStep } from './experiment.ts';

export const WELCOME =
  'Databases and queues must keep their data. This lesson shows how Kubernetes runs them, in ' +
  'seven steps and about fifteen minutes. You guess first, and then each experiment runs on a ' +
  'temporary Kubernetes of your own. You cannot break anything: each one starts afresh, and ' +
  'deletes whatever you have changed there.';

export const FAREWELL =
  'A StatefulSet gives each of its pods a stable name and its own ' +
  'volume, and it scales and updates them in order. The data ' +
  'in the volumes remains your responsibility.';

const podsComeAndGo = {
  id: 'pods-come-and-go',
  words: [
    { word: 'container', meaning: 'A running program that is isolated from other programs.' },
    {
      word: 'pod',
      meaning:
        'One or more containers with a name and an IP address. A ' +
        'pod is "ready" when it can do its work.',
    },
    {
      word: 'Deployment',
      meaning:
        'A request for a number of identical pods ("replicas"), ' +
        'created from one description (the "template").',
    },
  ],
  laterWords: [
    {
      word: 'cluster',
      meaning:
        'A group of computers on which Kubernetes runs applications. Yours has one computer.',
    },
    { word: 'node', meaning: 'One computer of a cluster.' },
    {
      word: 'controller',
      meaning:
        'A part of Kubernetes that compares what you requested with ' +
        'what exists, and corrects the difference.',
    },
    { word: 'volume', meaning: 'A directory or disk in which a pod stores files.' },
    { word: 'manifest', meaning: 'A YAML file that describes what you want to run.' },
    {
      word: 'kubectl',
      meaning:
        'The command-line client for a cluster: "apply" submits a manifest, ' +
        '"get" lists objects, and "exec" runs a command in a pod. If you do not have it, the lesson shows commands that do the same.',
    },
  ],
  intro:
    'The Deployment shop has one pod. We write a note into its ' +
    'directory /data, and then delete the pod.',
  manifests: ['shop.yaml'],
  question: 'What exists afterwards?',
  choices: [
    'No pod: it was deleted.',
    'The same pod again, with the note.',
    'A pod with a different name, without the note.',
  ],
  answer: 2,
  claims: {
    replaced: 'The controller created a new pod with a different name.',
    forgotten: 'The note was deleted with the old pod.',
  },
  moral:
    'Pods are replaced, not repaired. That suits stateless ' +
    'applications, which have no data to keep.',
} as const satisfies Experiment;

const claimsStay = {
  id: 'claims-stay',
  words: [
    {
      word: 'PVC',
      meaning:
        'A PersistentVolumeClaim: a request for a volume ' +
        'that exists independently of any pod.',
    },
  ],
  intro:
    'The Deployment notes mounts a PVC at /data. Again we ' +
    'write a note, and then delete the pod.',
  manifests: ['notes.yaml'],
  question: 'Does the new pod have the note?',
  choices: ['Yes.', 'No.'],
  answer: 0,
  claims: { kept: 'A pod with a different name read the note.' },
  moral: 'A PVC outlives the pods that use it. Store data that must be kept in a PVC.',
} as const satisfies Experiment;

const deploymentForDatabase = {
  id: 'deployment-for-database',
  words: [{ word: 'scale', meaning: 'To change the number of replicas.' }],
  intro:
    'Is a Deployment with a PVC enough for a database? We scale notes to ' +
    'two pods on your one node, and each writes its own name into /data/note.',
  manifests: [],
  question: 'What does the first pod read from that file afterwards?',
  choices: [
    'Its own name.',
    'The name of the second pod.',
    'There is no second pod, because the PVC is in use.',
  ],
  answer: 1,
  claims: {
    oneClaim: 'Two pods are running, and there is one PVC.',
    overwritten: 'The second pod overwrote what the first had written.',
  },
  mistake: { kind: 'habit', text: 'using a Deployment for a database' },
  moral:
    'All pods of a Deployment use the same PVC. Two databases that ' +
    'write to the same files corrupt them. Each needs its own volume, ' +
    'and must get the same one after a restart. Here both pods run only because they share ' +
    'a node. On another node, the second pod usually cannot start, because most disks ' +
    'attach to one node at a time (ReadWriteOnce).',
} as const satisfies Experiment;

const namesStay = {
  id: 'names-stay',
  words: [
    {
      word: 'StatefulSet',
      meaning:
        'Like a Deployment, but its pods (the "members") are ' +
        'numbered. This lesson also calls it a set.',
    },
    { word: 'ordinal', meaning: 'The number of a member: 0, 1, 2.' },
    {
      word: 'Service',
      meaning:
        'A stable name for reaching pods. A "headless" Service gives each member its own ' +
        'hostname, such as db-1.db, which the command "getent hosts" looks up.',
    },
  ],
  intro: 'The StatefulSet db has three members. We delete db-1.',
  manifests: ['db.yaml'],
  question: 'What is the name of the pod that replaces it?',
  choices: ['db-3', 'db-1', 'Something like db-7f9c4'],
  answer: 1,
  claims: {
    sameName: 'It is a new pod, and it is called db-1.',
    found: 'db-0 finds the new pod under the old name, db-1.db.',
  },
  mistake: { kind: 'belief', text: 'members get new names after a restart' },
  moral:
    'A member keeps its name when its pod is replaced. Its IP address may ' +
    'change, so members should reach each other by name.',
} as const satisfies Experiment;

const volumeEach = {
  id: 'volume-each',
  words: [],
  intro:
    'The manifest of db has one template for PVCs ' +
    '(volumeClaimTemplates). We write a note in db-0.',
  manifests: [],
  question: 'Can db-1 read it?',
  choices: ['Yes, at once: they share the volume.', 'Yes, a little later: it is copied.', 'No.'],
  answer: 2,
  claims: {
    threeClaims: 'There are three PVCs, each named after its member and with its own volume.',
    apart: 'db-0 has the note, and db-1 does not.',
  },
  mistake: { kind: 'belief', text: 'all members share one volume' },
  moral:
    'Each member has its own volume. If members need the same ' +
    'data, the application has to replicate it.',
} as const satisfies Experiment;

const volumeWaits = {
  id: 'volume-waits',
  words: [],
  intro: 'We write a note in db-2, scale the set to two members, and then to three again.',
  manifests: [],
  question: 'What does the new db-2 find?',
  choices: ['The note.', 'An empty volume.'],
  answer: 0,
  claims: {
    claimStays: 'While db-2 did not exist, its PVC was retained.',
    kept: 'The new db-2 read the note.',
  },
  moral:
    'A volume belongs to the ordinal, not to the pod. The next ' +
    'pod with that ordinal gets the same volume.',
} as const satisfies Experiment;

const inOrder = {
  id: 'in-order',
  words: [],
  intro: 'We scale db down to zero members, and then up to three.',
  manifests: [],
  question: 'In which order do they stop and start?',
  choices: [
    'In no particular order.',
    'They stop 2, 1, 0 and start 0, 1, 2.',
    'Both times 0, 1, 2.',
  ],
  answer: 1,
  claims: {
    down: 'They stopped from the highest ordinal down, each after the previous one was gone.',
    up: 'They started from ordinal 0 up, each after the previous one was ready.',
  },
  mistake: { kind: 'belief', text: 'a set is scaled in no particular order' },
  moral:
    'By default, a set keeps this order when it is scaled, so the first member can initialize ' +
    'the group, and the others join one at a time. There is no such order when members fail, ' +
    'or when the set is deleted.',
} as const satisfies Experiment;

const oneByOne = {
  id: 'one-by-one',
  words: [
    {
      word: 'rolling update',
      meaning:
        'Replacing pods one after another when the template changes, for ' +
        'example for a new version of the application.',
    },
  ],
  intro: 'We change the template of db by adding the environment variable VERSION.',
  manifests: [],
  question: 'Which member is replaced first?',
  choices: ['db-0', 'db-2', 'All at once.'],
  answer: 1,
  claims: {
    order: 'They were replaced in the order 2, 1, 0, each after the previous one was ready again.',
  },
  moral: 'During a rolling update, only one member is down at a time, and the others keep working.',
} as const satisfies Experiment;

const allAtOnce = {
  id: 'all-at-once',
  words: [
    { word: 'probe', meaning: 'A check that runs repeatedly to find out whether a pod is ready.' },
    { word: 'ordinal why', meaning: 'A command that explains what an object is waiting for.' },
  ],
  intro:
    'The members of the set peers depend on each other: the probe of each ' +
    'succeeds only when it can find the last member, peers-2.',
  manifests: ['peers.yaml'],
  question: 'How many of the three become ready?',
  choices: ['All three.', 'Only peers-2.', 'None.'],
  answer: 2,
  claims: {
    stuck: 'Only peers-0 was created: it waited for peers-2, and peers-2 waited for it.',
  },
  mistake: { kind: 'habit', text: 'expecting all members to start at once' },
  moral: 'A member that is not ready blocks all higher ordinals.',
} as const satisfies Experiment;

const inParallel = {
  id: 'in-parallel',
  words: [],
  intro: 'We create the set peers anew, with one more line: podManagementPolicy: Parallel.',
  manifests: ['peers-parallel.yaml'],
  question: 'How many of the three become ready now?',
  choices: ['All three.', 'Only peers-2.', 'None.'],
  answer: 0,
  claims: { parallel: 'No member waited for the one before it, and all three became ready.' },
  moral: 'If members need each other to become ready, start them in parallel.',
} as const satisfies Experiment;

const dataIsYours = {
  id: 'data-is-yours',
  words: [],
  intro:
    'All members of db have the same note. We ruin the note of ' +
    'db-1, and then delete its pod to get a new one.',
  manifests: [],
  question: 'What does the new db-1 read?',
  choices: [
    'The good note: the controller copies it from the others.',
    'Nothing: it starts empty.',
    'The ruined note.',
  ],
  answer: 2,
  claims: { ruined: 'The new db-1 has the ruined note, though db-0 has the good one.' },
  mistake: { kind: 'belief', text: 'the controller repairs the data' },
  moral:
    'The controller replaces pods, but never looks inside a volume. ' +
    'Repairs and backups are up to you or the application.',
} as const satisfies Experiment;

const neverTwice = {
  id: 'never-twice',
  words: [
    {
      word: 'ordinal break',
      meaning: 'A command that injects a fault, which lasts until "ordinal heal" undoes it.',
    },
    {
      word: 'Terminating',
      meaning: 'The state of a pod that has been asked to stop but still exists.',
    },
  ],
  intro:
    'We turn the node off and delete db-1. The controller only sees that the node does ' +
    'not respond: the network might be down, with db-1 still running.',
  manifests: [],
  question: 'When is a new db-1 created?',
  choices: [
    'Immediately.',
    'When its grace period of two seconds is over.',
    'When the node confirms that the old pod has stopped.',
  ],
  answer: 2,
  claims: {
    waits: 'After its grace period the old db-1 was still Terminating, and no new pod was created.',
    replaced: 'When the node returned, the new db-1 was created.',
  },
  moral:
    'Two pods that both act as db-1 could corrupt its data, so a set ' +
    'runs at most one pod for each ordinal. The other members lost ' +
    'power with the node, and restarted in no particular order.',
} as const satisfies Experiment;

const fixedFields = {
  id: 'fixed-fields',
  words: [{ word: 'patch', meaning: 'A change to individual fields of an object.' }],
  intro:
    'The volumes of db are getting too small. We patch the size in its ' +
    'volumeClaimTemplates from 16Mi to 32Mi (mebibytes).',
  manifests: [],
  question: 'What happens?',
  choices: [
    'All three volumes grow.',
    'Only new members get larger ones.',
    'The change is rejected.',
  ],
  answer: 2,
  claims: {
    refused: 'The cluster rejected the change to volumeClaimTemplates.',
    claimAsks: 'It accepted the same change for a single PVC.',
  },
  moral: 'Some fields of a StatefulSet are immutable. To get more space, use `ordinal expand`.',
} as const satisfies Experiment;

const claimsRemain = {
  id: 'claims-remain',
  words: [],
  intro: 'We no longer need db, so we delete the set.',
  manifests: [],
  question: 'What is left of its pods and PVCs?',
  choices: ['Nothing.', 'The PVCs.', 'Both.'],
  answer: 1,
  claims: {
    podsGo: 'The pods were deleted with the set.',
    claimsStay: 'The three PVCs were retained.',
    inherited: 'A new set with the same name found the old note.',
    cleared: 'The PVCs were removed only when we deleted them explicitly.',
  },
  mistake: { kind: 'habit', text: 'expecting that deleting a set also deletes its data' },
  moral:
    'The pods stop in no particular order, and the PVCs stay. ' +
    'This protects your data from accidental deletion. But unused volumes take up space, ' +
    'and a new set with the same name gets the old data unless you delete the PVCs.',
} as const satisfies Experiment;

const OUTLINE = [
  { title: 'Pods and Deployments', experiments: [podsComeAndGo] },
  { title: 'Persistent volumes', experiments: [claimsStay, deploymentForDatabase] },
  { title: 'Identity', experiments: [namesStay] },
  { title: 'One volume per pod', experiments: [volumeEach, volumeWaits] },
  { title: 'Order', experiments: [inOrder, oneByOne, allAtOnce, inParallel] },
  { title: 'Failures', experiments: [dataIsYours, neverTwice] },
  { title: 'Limits', experiments: [fixedFields, claimsRemain] },
] as const;

export const STEPS: readonly LessonStep[] = OUTLINE;

/** For each experiment, by its id, whether each of its claims holds. */
export type Verdicts = {
  readonly [One in (typeof OUTLINE)[number]['experiments'][number] as One['id']]: Readonly<
    Record<keyof One['claims'], boolean>
  >;
};
