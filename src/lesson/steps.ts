// The lesson on StatefulSets: all that it says. What it does is in performances.ts.
import type { Experiment, LessonStep } from './experiment.ts';

export const WELCOME =
  'Some programs must remember things: databases, queues. This lesson shows how Kubernetes runs ' +
  'them, in seven steps and about fifteen minutes. Each time you guess first; then it is done for ' +
  'real, on a small Kubernetes of your own that is thrown away at the end. Nothing can break.';

export const FAREWELL =
  'A StatefulSet is a row of mailboxes: each has a fixed number and keeps its contents, whoever ' +
  'comes to empty it. It gives names, volumes and order. What is in the volumes is up to you.';

const podsComeAndGo = {
  id: 'pods-come-and-go',
  words: [
    { word: 'cluster', meaning: 'Computers that Kubernetes runs programs on. Yours has one.' },
    { word: 'node', meaning: 'One computer of a cluster.' },
    { word: 'container', meaning: 'A running program, kept apart from the others.' },
    {
      word: 'pod',
      meaning:
        'One or more containers with a name and a network address. It is "ready" when it can do its work.',
    },
    {
      word: 'Deployment',
      meaning:
        'Your wish to have a number of equal pods ("replicas"), made from one pattern (the "template").',
    },
    {
      word: 'controller',
      meaning:
        'A part of Kubernetes that compares such a wish with what is there, and makes up the difference.',
    },
    { word: 'volume', meaning: 'A folder or a disk that a pod keeps files in.' },
    { word: 'manifest', meaning: 'A file with wishes.' },
    {
      word: 'kubectl',
      meaning:
        'The command that talks to a cluster: "apply" hands in a manifest, "get" lists things, "exec" runs a command in a pod.',
    },
  ],
  intro:
    'The Deployment shop has one pod. We write a note into its folder /data, and delete the pod.',
  manifests: ['shop.yaml'],
  question: 'What is there afterwards?',
  choices: [
    'No pod: it was deleted.',
    'The same pod again, with the note.',
    'A pod of another name, without the note.',
  ],
  answer: 2,
  claims: {
    replaced: 'The controller made a new pod, with another name.',
    forgotten: 'The note went with the old pod.',
  },
  moral: 'Pods are not repaired but replaced. That suits programs that have nothing to remember.',
} as const satisfies Experiment;

const claimsStay = {
  id: 'claims-stay',
  words: [
    {
      word: 'claim',
      meaning:
        'A request for a volume that is a thing of its own, beside the pods. In full: PersistentVolumeClaim, or pvc.',
    },
  ],
  intro:
    'The Deployment notes has its /data from a claim. Again we write a note, and delete the pod.',
  manifests: ['notes.yaml'],
  question: 'Does the new pod have the note?',
  choices: ['Yes.', 'No.'],
  answer: 0,
  claims: { kept: 'A pod of another name read the note.' },
  moral: 'A claim outlives the pods that use it. What must be remembered belongs in one.',
} as const satisfies Experiment;

const deploymentForDatabase = {
  id: 'deployment-for-database',
  words: [{ word: 'scale', meaning: 'To change the number of replicas.' }],
  intro:
    'So a Deployment with a claim will do for a database? We scale notes to two pods, and each writes its own name into /data/note.',
  manifests: [],
  question: 'What does the first pod read there then?',
  choices: [
    'Its own name.',
    'The name of the second.',
    'There is no second pod: the claim is taken.',
  ],
  answer: 1,
  claims: {
    oneClaim: 'Two pods run, and there is one claim.',
    overwritten: 'The second pod overwrote what the first had written.',
  },
  mistake: { kind: 'habit', text: 'using a Deployment for a database' },
  moral:
    'All pods of a Deployment name the same claim. Two databases that write the same files ruin them. Each needs a volume of its own, and must find it again.',
} as const satisfies Experiment;

const namesStay = {
  id: 'names-stay',
  words: [
    {
      word: 'StatefulSet',
      meaning: 'Like a Deployment, but its pods, the "members", are numbered. For short: a set.',
    },
    { word: 'ordinal', meaning: 'The number of a member: 0, 1, 2.' },
    {
      word: 'Service',
      meaning:
        'A name under which pods are found. A "headless" one gives each member its own, such as db-1.db; the command "getent hosts" looks it up.',
    },
  ],
  intro: 'The StatefulSet db has three members. We delete db-1.',
  manifests: ['db.yaml'],
  question: 'What is the pod called that replaces it?',
  choices: ['db-3', 'db-1', 'Something like db-7f9c4'],
  answer: 1,
  claims: {
    sameName: 'It is a new pod, and it is called db-1.',
    found: 'db-0 finds the new pod under the old name, db-1.db.',
  },
  mistake: { kind: 'belief', text: 'members get new names after a restart' },
  moral:
    'Think of a row of mailboxes: the numbers are fixed, whoever moves in. An address may change, so members call each other by name.',
} as const satisfies Experiment;

const volumeEach = {
  id: 'volume-each',
  words: [],
  intro: 'The manifest of db has one template for claims. We write a note in db-0.',
  manifests: [],
  question: 'Can db-1 read it?',
  choices: ['Yes, at once: they share the volume.', 'Yes, a little later: it is copied.', 'No.'],
  answer: 2,
  claims: {
    threeClaims: 'There are three claims, each named for its member and with a volume of its own.',
    apart: 'db-0 has the note, db-1 has not.',
  },
  mistake: { kind: 'belief', text: 'all members share one volume' },
  moral:
    'Each mailbox has its own contents. If members are to have the same data, their program has to copy it.',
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
    claimStays: 'While db-2 was away, its claim stayed.',
    kept: 'The new db-2 read the note.',
  },
  moral:
    'A volume belongs to the ordinal, not to the pod. It waits for whoever has that number next.',
} as const satisfies Experiment;

const inOrder = {
  id: 'in-order',
  words: [],
  intro: 'We scale db to no members at all, and then to three.',
  manifests: [],
  question: 'In which order do they stop, and start?',
  choices: [
    'In any order: whoever is fastest.',
    'They stop 2, 1, 0 and start 0, 1, 2.',
    'Both times 0, 1, 2.',
  ],
  answer: 1,
  claims: {
    down: 'They stopped from the highest ordinal down, each when the one above was gone.',
    up: 'They started from 0 up, each when the one below was ready.',
  },
  mistake: { kind: 'belief', text: 'members start and stop in any order' },
  moral:
    'So a program can count on it: the first member founds the group, the others join one by one.',
} as const satisfies Experiment;

const oneByOne = {
  id: 'one-by-one',
  words: [
    {
      word: 'rolling update',
      meaning:
        'Replacing pods by those of a changed template, such as for a new version of the program.',
    },
  ],
  intro: 'We change the template of db: its program gets a variable VERSION.',
  manifests: [],
  question: 'Which member is replaced first?',
  choices: ['db-0', 'db-2', 'All at once.'],
  answer: 1,
  claims: { order: 'They were replaced 2, 1, 0, each when the one before was ready again.' },
  moral: 'In a rolling update one member is away at a time, and the others go on working.',
} as const satisfies Experiment;

const allAtOnce = {
  id: 'all-at-once',
  words: [
    { word: 'probe', meaning: 'A test that is repeated to learn whether a pod is ready.' },
    { word: 'ordinal why', meaning: 'A command that says what something waits for.' },
  ],
  intro:
    'The members of the set peers want company: the probe of each succeeds only when it finds the last one, peers-2.',
  manifests: ['peers.yaml'],
  question: 'How many of the three get ready?',
  choices: ['All three.', 'Only peers-2.', 'None.'],
  answer: 2,
  claims: {
    stuck: 'Only peers-0 was made: it waited for peers-2, and peers-2 for it.',
    parallel: 'Made anew with podManagementPolicy: Parallel, all three got ready.',
  },
  mistake: { kind: 'habit', text: 'expecting all members at once' },
  moral:
    'One member that is not ready holds up all above it. Where members need each other to get ready, let them start in parallel.',
} as const satisfies Experiment;

const dataIsYours = {
  id: 'data-is-yours',
  words: [],
  intro:
    'All members of db have the same note. We ruin that of db-1, and delete the pod to get a fresh one.',
  manifests: [],
  question: 'What does the new db-1 read?',
  choices: [
    'The good note: the controller takes it from the others.',
    'Nothing: it starts empty.',
    'The ruined note.',
  ],
  answer: 2,
  claims: { ruined: 'The new db-1 has the ruined note, though db-0 has the good one.' },
  mistake: { kind: 'belief', text: 'the controller mends the data' },
  moral:
    'The controller replaces pods and never looks into a volume. Repairs and backups are the work of the program, or yours.',
} as const satisfies Experiment;

const neverTwice = {
  id: 'never-twice',
  words: [
    {
      word: 'ordinal break',
      meaning: 'A command that breaks something on purpose, until "ordinal mend" undoes it.',
    },
    { word: 'Terminating', meaning: 'Said of a pod that is told to stop, and is not gone yet.' },
  ],
  intro:
    'We turn the node off, and delete db-1. The controller only notices silence: for all it knows a cable is loose, and db-1 still runs.',
  manifests: [],
  question: 'When is a new db-1 made?',
  choices: [
    'At once.',
    'When its two seconds to stop are over.',
    'When the node has said that the old one is gone.',
  ],
  answer: 2,
  claims: {
    waits: 'After its time to stop the old db-1 was still Terminating, and no new one was made.',
    replaced: 'When the node was back, the new db-1 came.',
  },
  moral:
    'Two pods that both take themselves for db-1 could ruin its data. A set would rather have none than two. The other members lost power with the node, and started again.',
} as const satisfies Experiment;

const fixedFields = {
  id: 'fixed-fields',
  words: [{ word: 'patch', meaning: 'A change of a single field.' }],
  intro:
    'The volumes of db get too small. We patch the size in its template for claims, from 16Mi to 32Mi (mebibytes).',
  manifests: [],
  question: 'What happens?',
  choices: [
    'All three volumes grow.',
    'Only new members get larger ones.',
    'The change is refused.',
  ],
  answer: 2,
  claims: {
    refused: 'The cluster refused to change the template for claims.',
    claimAsks: 'It took the same change for a single claim.',
  },
  moral: 'Parts of a StatefulSet are fixed when it is made. For more room, change each claim.',
} as const satisfies Experiment;

const claimsRemain = {
  id: 'claims-remain',
  words: [],
  intro: 'We are done with db, and delete the set.',
  manifests: [],
  question: 'What is left of its pods and claims?',
  choices: ['Nothing.', 'The claims.', 'Both.'],
  answer: 1,
  claims: {
    podsGo: 'The pods went with the set.',
    claimsStay: 'The three claims stayed.',
    inherited: 'A new set of the same name found the old note.',
    cleared: 'The claims went when they were deleted themselves.',
  },
  mistake: { kind: 'habit', text: 'deleting a set and expecting everything to go' },
  moral:
    'That saves your data from a slip of the hand. But volumes that nobody uses take room, and a fresh start is not fresh until you delete the claims.',
} as const satisfies Experiment;

const OUTLINE = [
  { title: 'Pods and Deployments', experiments: [podsComeAndGo] },
  { title: 'Claims', experiments: [claimsStay, deploymentForDatabase] },
  { title: 'Identity', experiments: [namesStay] },
  { title: 'A volume each', experiments: [volumeEach, volumeWaits] },
  { title: 'Order', experiments: [inOrder, oneByOne, allAtOnce] },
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
